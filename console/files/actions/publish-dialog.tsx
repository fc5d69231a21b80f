/**
 * The form that makes a folder public, and its dialog. The form also shows the public URL, edits the listing and website
 * settings, and makes the folder private again.
 */

import { useLayoutEffect, useState } from "preact/hooks";
import { suggestPublicName } from "../../../client/base/bucket-names.ts";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { isAnyPartPublic, publicPartOf } from "../../../client/display/public-parts.ts";
import { DepositoProblem, type PublicFolderJson, type PublishOptions } from "../../../client/index.ts";
import { useAction, useQuery } from "../../components/async-hooks.ts";
import { Button } from "../../components/button.tsx";
import { CopyButton } from "../../components/copy-button.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { ErrorMessage } from "../../components/error-message.tsx";
import { Choice, Field, fieldValue } from "../../components/form-fields.tsx";
import { S3AddressField } from "../../components/s3-address-field.tsx";
import {
  folderLinkOf,
  publicFolders,
  publicUrlOf,
  publish,
  readPublicFolders,
  unpublish,
} from "../../state/files/public-folders.ts";
import { client } from "../../state/session.ts";
import { text } from "../../text/text.ts";

interface PublishProps {
  /** Ends with `/`. */
  readonly folder: string;
  readonly onClose: () => void;
}

export function PublishDialog({ folder, onClose }: PublishProps) {
  const [isBusy, setBusy] = useState(false);
  return (
    <Dialog title={text.value.publish.title(escapeUnprintable(folder.slice(0, -1)))} isBusy={isBusy} onClose={onClose}>
      <PublishForm folder={folder} onClose={onClose} onBusy={setBusy} />
    </Dialog>
  );
}

interface PublishFormProps extends PublishProps {
  /** Reports whether a change is in flight. */
  readonly onBusy?: (isBusy: boolean) => void;
}

/** Loads its own data. It stays open after publishing, to show the link. */
export function PublishForm({ folder, onClose, onBusy }: PublishFormProps) {
  const { key: loadedKey, error: loadError } = useQuery(folder, (signal) => readPublicFolders([folder], signal));
  const { isBusy, error, run, submit } = useAction();
  useLayoutEffect(() => onBusy?.(isBusy), [isBusy]);
  const { publish: strings, loading, close } = text.value;
  const existing = publicFolders.value?.find((publication) => publication.folder === folder);
  const isPublic = existing !== undefined && isAnyPartPublic(existing);
  const isLoaded = loadedKey === folder && loadError === undefined;
  const parent = publicFolders.value?.find(
    (publication) => publication.folder !== folder && publicPartOf(publication, folder) === "all",
  );
  const makePrivate = async () => {
    await unpublish(folder);
    onClose();
  };
  return (
    <form class="fields" onSubmit={submit((form) => publish(folder, readPublishForm(form)))}>
      {loadedKey !== folder && <p role="status">{loading}</p>}
      <PublishingProblem error={loadError} />
      {isLoaded && (
        <>
          <div class="fields" role="status">
            {isPublic && <PublicAddress publication={existing} />}
            {isPublic && existing.files !== "all" && <p>{strings.some}</p>}
            {existing?.files !== "all" && <Exposure folder={folder} />}
            {parent !== undefined && <p>{strings.inherited(escapeUnprintable(parent.folder))}</p>}
          </div>
          <S3AddressField />
          <PublishFields folder={folder} />
        </>
      )}
      <ErrorMessage error={error} />
      <div class="dialog-actions">
        {existing !== undefined && (
          <Button class="grave" disabled={isBusy} onClick={() => void run(makePrivate)}>
            {strings.unpublish}
          </Button>
        )}
        <Button disabled={isBusy} onClick={onClose}>
          {close}
        </Button>
        {isLoaded && (
          <Button type="submit" class="primary" disabled={isBusy}>
            {isPublic ? strings.change : strings.open}
          </Button>
        )}
      </div>
    </form>
  );
}

/** Says how many files publishing would expose. Counting a huge folder is slow, so the form does not wait for it. */
function Exposure({ folder }: { readonly folder: string }) {
  const { data: usage } = useQuery(folder, async (signal) => await client.peek()?.usage({ prefix: folder, signal }));
  const { publish: strings, access } = text.value;
  return <p>{usage === undefined ? strings.detail : access.publishing.willExpose(usage.files, usage.bytes)}</p>;
}

/** Explains why the public folders could not be loaded. A restricted key is not allowed to read them. */
export function PublishingProblem({ error }: { readonly error: unknown }) {
  const isLimited = error instanceof DepositoProblem && error.slug === "forbidden";
  return <ErrorMessage error={error} message={isLimited ? text.value.publish.limited : undefined} />;
}

function PublicAddress({ publication }: { readonly publication: PublicFolderJson }) {
  const { publish: strings, share, access } = text.value;
  const { url, frontPage, indexPage } = publication;
  if (url === null) return <p>{strings.noAddress}</p>;
  if (publicUrlOf(publication) === undefined) return <p>{access.publishing.awaitsS3Address}</p>;
  const link = folderLinkOf(publication);
  return (
    <>
      <div>
        <p>{link === undefined ? access.publishing.filesAt : strings.availableAt}</p>
        <p class="public-address">
          <FolderAddress publication={publication} />
          {link !== undefined && <CopyButton value={link} label={share.address} />}
        </p>
      </div>
      {indexPage !== null && frontPage !== "index-page" && (
        <p>
          <em>{access.publishing.noIndexPage(escapeUnprintable(indexPage))}</em>
        </p>
      )}
      {link === undefined && indexPage === null && <p>{access.publishing.noFrontPage}</p>}
    </>
  );
}

/** A link to the folder if a browser gets a page there, and otherwise the pattern of its files' addresses. */
export function FolderAddress({ publication }: { readonly publication: PublicFolderJson }) {
  const link = folderLinkOf(publication);
  const url = publicUrlOf(publication);
  if (url === undefined) return <>{publication.name}</>;
  return link === undefined ? (
    <span class="mono">
      {url}
      <var class="dim">{text.value.access.publishing.fileName}</var>
    </span>
  ) : (
    <a class="mono" href={link} target="_blank" rel="noreferrer">
      {link}
    </a>
  );
}

function PublishFields({ folder }: { readonly folder: string }) {
  const { publish: strings } = text.value;
  const existing = publicFolders.value?.find((publication) => publication.folder === folder);
  const inputProps = { spellcheck: false, autocapitalize: "none" } as const;
  return (
    <>
      <Field
        label={strings.name}
        {...inputProps}
        name="name"
        required
        minLength={3}
        maxLength={63}
        defaultValue={existing?.name ?? suggestPublicName(folder)}
        aria-describedby="public-name-help"
      />
      <p id="public-name-help" class="dim">
        {strings.nameHelp}
      </p>
      <Choice label={strings.list} name="list" defaultChecked={existing?.list} aria-describedby="public-list-help" />
      <p id="public-list-help" class="dim">
        {text.value.access.publishing.listHelp}
      </p>
      <Field
        label={strings.indexPage}
        {...inputProps}
        name="index"
        defaultValue={existing?.indexPage ?? ""}
        aria-describedby="website-help"
      />
      <Field
        label={strings.errorPage}
        {...inputProps}
        name="error"
        defaultValue={existing?.errorPage ?? ""}
        aria-describedby="website-help"
      />
      <p id="website-help" class="dim">
        {strings.websiteHelp}
      </p>
    </>
  );
}

function readPublishForm(form: HTMLFormElement): PublishOptions {
  const [name, index, error] = [fieldValue(form, "name"), fieldValue(form, "index"), fieldValue(form, "error")];
  return {
    name,
    list: fieldValue(form, "list") !== "",
    ...(index !== "" && { indexPage: index }),
    ...(error !== "" && { errorPage: error }),
  };
}
