/**
 * The dialog that makes a folder public. It also shows the public URL, edits the listing and website settings, and
 * makes the folder private again.
 */

import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { isAnyPartPublic, publicPartOf } from "../../../client/display/public-parts.ts";
import { DepositoProblem, type PublishOptions } from "../../../client/index.ts";
import { useAction, useQuery } from "../../components/async-hooks.ts";
import { CopyButton } from "../../components/copy-button.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { ErrorMessage } from "../../components/error-message.tsx";
import { fieldValue } from "../../components/form-fields.ts";
import {
  publicFolders,
  publish,
  readPublicFolders,
  suggestedName,
  unpublish,
} from "../../state/files/public-folders.ts";
import { text } from "../../text/text.ts";

interface PublishProps {
  /** Ends with `/`. */
  readonly folder: string;
  readonly onClose: () => void;
}

export function PublishDialog({ folder, onClose }: PublishProps) {
  const { key: loadedKey, error: loadError } = useQuery(folder, readPublicFolders);
  const { isBusy, error, run, submit } = useAction();
  const { publish: strings, loading, close } = text.value;
  const existing = publicFolders.value?.find((publication) => publication.folder === folder);
  const isPublic = existing !== undefined && isAnyPartPublic(existing);
  const parent = publicFolders.value?.find(
    (publication) => publication.folder !== folder && publicPartOf(publication, folder) === "all",
  );
  const makePrivate = async () => {
    await unpublish(folder);
    onClose();
  };
  return (
    <Dialog title={strings.title(escapeUnprintable(folder.slice(0, -1)))} isBusy={isBusy} onClose={onClose}>
      <form class="fields" onSubmit={submit((form) => publish(folder, readPublishForm(form)))}>
        {loadedKey === undefined && <p role="status">{loading}</p>}
        <PublishingProblem error={loadError} />
        {loadedKey !== undefined && loadError === undefined && (
          <>
            <div class="fields" role="status">
              {isPublic ? <PublicUrl url={existing.url} /> : <p>{strings.detail}</p>}
              {isPublic && existing.files !== "all" && <p>{strings.some}</p>}
              {parent !== undefined && <p>{strings.inherited(escapeUnprintable(parent.folder))}</p>}
            </div>
            <PublishFields folder={folder} />
          </>
        )}
        <ErrorMessage error={error} />
        <div class="dialog-actions">
          {existing !== undefined && (
            <button type="button" class="button grave" disabled={isBusy} onClick={() => void run(makePrivate)}>
              {strings.unpublish}
            </button>
          )}
          <button type="button" class="button" disabled={isBusy} onClick={onClose}>
            {close}
          </button>
          {loadedKey !== undefined && loadError === undefined && (
            <button type="submit" class="button primary" disabled={isBusy}>
              {isPublic ? strings.change : strings.open}
            </button>
          )}
        </div>
      </form>
    </Dialog>
  );
}

/** Explains why the public folders could not be loaded. A restricted key is not allowed to read them. */
export function PublishingProblem({ error }: { readonly error: unknown }) {
  const isLimited = error instanceof DepositoProblem && error.slug === "forbidden";
  return <ErrorMessage error={error} message={isLimited ? text.value.publish.limited : undefined} />;
}

function PublicUrl({ url }: { readonly url: string | null }) {
  const { publish: strings, share } = text.value;
  if (url === null) return <p>{strings.noAddress}</p>;
  return (
    <div>
      <p>{strings.availableAt}</p>
      <p class="public-address">
        <a class="mono" href={url} target="_blank" rel="noreferrer">
          {url}
        </a>
        <CopyButton value={url} label={share.address} />
      </p>
    </div>
  );
}

function PublishFields({ folder }: { readonly folder: string }) {
  const { publish: strings } = text.value;
  const existing = publicFolders.value?.find((publication) => publication.folder === folder);
  const inputProps = { spellcheck: false, autocapitalize: "none" } as const;
  return (
    <>
      <label>
        <span>{strings.name}</span>
        <input
          {...inputProps}
          name="name"
          required
          minLength={3}
          maxLength={63}
          defaultValue={existing?.name ?? suggestedName(folder)}
          aria-describedby="public-name-help"
        />
      </label>
      <p id="public-name-help" class="dim">
        {strings.nameHelp}
      </p>
      <label class="choice">
        <input type="checkbox" name="list" defaultChecked={existing?.list} />
        <span>{strings.list}</span>
      </label>
      <label>
        <span>{strings.indexPage}</span>
        <input {...inputProps} name="index" defaultValue={existing?.indexPage ?? ""} aria-describedby="website-help" />
      </label>
      <label>
        <span>{strings.errorPage}</span>
        <input {...inputProps} name="error" defaultValue={existing?.errorPage ?? ""} aria-describedby="website-help" />
      </label>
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
