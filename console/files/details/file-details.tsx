/** The side panel for one file on the Files page: actions, preview, replicas, version history and metadata. */

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { holderText } from "../../../client/display/remote-status.ts";
import { fileLabelKey, remedyKey } from "../../../client/display/state-labels.ts";
import { DepositoProblem, type FileRecordJson } from "../../../client/index.ts";
import { Author } from "../../components/author.tsx";
import { Button } from "../../components/button.tsx";
import { CopyButton } from "../../components/copy-button.tsx";
import { ErrorMessage } from "../../components/error-message.tsx";
import { placementOf, ReplicaMark, replicaStateLabels } from "../../components/replica-map.tsx";
import { Time } from "../../components/time.tsx";
import { ago, bytes, dateTime } from "../../format.ts";
import { may } from "../../state/access/own-key.ts";
import { isSingleServer } from "../../state/cluster.ts";
import { lockEndMs } from "../../state/files/lock-end.ts";
import { isViewing } from "../../state/files/viewer.ts";
import { filesLink, listLink, navigate, search } from "../../state/route.ts";
import { text } from "../../text/text.ts";
import { ConfirmRemove } from "../actions/batch-dialogs.tsx";
import { DownloadButton } from "../actions/download-button.tsx";
import { ShareDialog } from "../actions/share-dialog.tsx";
import { consumeKeyboardOpen } from "../list/keyboard.ts";
import { LockNote } from "../lock-note.tsx";
import { Preview } from "./preview.tsx";
import { previewKindOf } from "./preview-kind.ts";
import { ReplicaCountEditor } from "./replica-count-editor.tsx";
import { useRecord } from "./use-record.ts";
import { VersionHistory } from "./version-history.tsx";

export function FileDetails({ name }: { readonly name: string }) {
  const { record, error } = useRecord(name);
  const { file: strings, close, loading } = text.value;
  const folder = name.slice(0, name.lastIndexOf("/") + 1);
  const element = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    const details = element.current;
    // Focus the panel if it was opened with the keyboard. Otherwise it could be hundreds of tab stops away.
    if (consumeKeyboardOpen(name)) details?.focus();
    return () => {
      // The focus is on the body if the viewer went on to this file from another one.
      const focused = document.activeElement;
      if (focused === document.body || details?.contains(focused) === true) focusInList(name);
    };
  }, [name]);
  const isGone = error instanceof DepositoProblem && error.slug === "file-not-found";
  return (
    <aside ref={element} class="details" tabIndex={-1} aria-label={escapeUnprintable(name)}>
      <header>
        <h2>{escapeUnprintable(name.slice(folder.length))}</h2>
        <a class="button quiet" data-key="Escape" href={listLink(undefined)} aria-label={close}>
          <span aria-hidden="true">✕</span>
        </a>
      </header>
      {isGone ? (
        <>
          <p>{strings.missing}</p>
          <VersionHistory name={name} version={undefined} />
        </>
      ) : (
        <ErrorMessage error={error} />
      )}
      {record === undefined && error === undefined && <p class="loading">{loading}</p>}
      {record !== undefined && !isGone && <RecordDetails record={record} />}
    </aside>
  );
}

/** Returns the focus to the file's row in the list, for keyboard users. */
function focusInList(name: string): void {
  const links = [...document.querySelectorAll<HTMLElement>("a.name")];
  const link = links.find((element) => element.getAttribute("href") === listLink(name));
  (link ?? document.getElementById("content"))?.focus({ preventScroll: true });
}

function RecordDetails({ record }: { readonly record: FileRecordJson }) {
  const { file: strings, fileStates } = text.value;
  return (
    <>
      <FileActions record={record} />
      {search.value !== "" && (
        <p class="in-folder">
          <a href={filesLink(record.name)}>{text.value.actions.showInFolder}</a>
        </p>
      )}
      <LockNote endMs={lockEndMs(record)} />
      {may("get", record.name) && <Preview key={record.etag} record={record} />}
      <section>
        <h3>{strings.placement}</h3>
        {record.remedy !== undefined && (
          <p class={`file-state ${record.state}`}>
            <strong>{fileStates[fileLabelKey(record)]}:</strong> {strings.remedies[remedyKey(record) ?? record.remedy]}
          </p>
        )}
        <p class="dim count-origin">{record.explicitReplicas ? strings.explicit : strings.followed}</p>
        {may("put", record.name) && (
          <ReplicaCountEditor key={`${record.replicas} ${record.explicitReplicas}`} record={record} />
        )}
        <Placement record={record} />
      </section>
      <VersionHistory name={record.name} version={record.version} />
      <section>
        <h3>{strings.details}</h3>
        {record.description !== undefined && <p>{escapeUnprintable(record.description)}</p>}
        <dl class="facts">
          <Fact name={strings.size}>{bytes(record.size)}</Fact>
          <Fact name={strings.type}>{record.contentType}</Fact>
          <Fact name={strings.changed}>
            <Time at={record.modifiedAt ?? record.updatedAt} />
          </Fact>
          {record.author !== undefined && (
            <Fact name={strings.madeBy}>
              <Author author={record.author} />
            </Fact>
          )}
          <Fact name={strings.created}>
            <Time at={record.createdAt} />
          </Fact>
          {record.encryption !== undefined && (
            <Fact name={strings.encrypted}>
              {record.encryption === "sse-c" ? strings.withCustomerKey : strings.withClusterKey}
            </Fact>
          )}
          {!record.masked && (
            <div class="digest">
              <dt>
                sha256 <CopyButton value={record.sha256} label="sha256" />
              </dt>
              <dd>
                <code>{record.sha256}</code>
              </dd>
            </div>
          )}
        </dl>
      </section>
    </>
  );
}

function Fact({ name, children }: { readonly name: string; readonly children: ComponentChildren }) {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}

/** Lists each replica of a file with its node, its state and the time of its last verification. */
export function Placement({ record }: { readonly record: FileRecordJson }) {
  const { file: strings } = text.value;
  const states = replicaStateLabels(record, text.value);
  return (
    <ul class="placement">
      {placementOf(record).map(({ node, remote, state, verifiedAt }) => (
        <li key={node} data-node={node} data-state={state}>
          <ReplicaMark state={state} isRemote={remote === true} />
          {!isSingleServer.value && <strong>{holderText({ node, remote }, text.value.remoteStatus)}</strong>}
          <span>{states[state]}</span>
          {state === "present" && (
            <span class="dim" title={verifiedAt === undefined ? undefined : dateTime(verifiedAt)}>
              {verifiedAt === undefined ? strings.notVerified : strings.verified(ago(verifiedAt))}
            </span>
          )}
        </li>
      ))}
    </ul>
  );
}

/** The action buttons in the file details panel: download, view, share and delete. */
function FileActions({ record }: { readonly record: FileRecordJson }) {
  const { name, size, contentType } = record;
  /** The record at the time the confirmation opened, so that a newer version is not deleted by mistake. */
  const [toDelete, setToDelete] = useState<FileRecordJson>();
  const [isSharing, setSharing] = useState(false);
  const { file: strings } = text.value;
  return (
    <div class="details-actions">
      {may("get", name) && <DownloadButton name={name} isPrimary />}
      {may("get", name) && size > 0 && previewKindOf(contentType) !== undefined && (
        <Button
          data-key="v"
          onClick={() => {
            isViewing.value = true;
          }}
        >
          {strings.view}
        </Button>
      )}
      {may("get", name) && <Button onClick={() => setSharing(true)}>{strings.share}</Button>}
      {may("delete", name) && <Button onClick={() => setToDelete(record)}>{strings.delete}</Button>}
      {isSharing && <ShareDialog name={name} onClose={() => setSharing(false)} />}
      {toDelete !== undefined && (
        <ConfirmRemove
          entries={[toDelete]}
          sum={{ files: 1, size }}
          title={strings.deleteTitle(escapeUnprintable(name))}
          onClose={() => setToDelete(undefined)}
          onRemove={() => navigate(listLink(undefined))}
        />
      )}
    </div>
  );
}
