/** The action buttons in the file details panel: download, view, share and delete. */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import type { FileRecordJson } from "../../../client/index.ts";
import { ErrorMessage } from "../../components/error-message.tsx";
import { mayChange } from "../../state/access/own-key.ts";
import { isViewing } from "../../state/files/viewer.ts";
import { listLink, navigate } from "../../state/route.ts";
import { downloads } from "../../state/transfers/downloads.ts";
import { text } from "../../text/text.ts";
import { ConfirmRemove } from "../actions/batch-dialogs.tsx";
import { DownloadButton } from "../actions/download-button.tsx";
import { ShareDialog } from "../actions/share-dialog.tsx";
import { previewKindOf } from "./preview-kind.ts";

export function FileActions({ record }: { readonly record: FileRecordJson }) {
  const { name, size, contentType } = record;
  /** The record at the time the confirmation opened, so that a newer version is not deleted by mistake. */
  const [toDelete, setToDelete] = useState<FileRecordJson>();
  const [isSharing, setSharing] = useState(false);
  const { file: strings } = text.value;
  const failed = downloads.value.get(name);
  return (
    <div class="details-actions">
      <DownloadButton name={name} isPrimary />
      {size > 0 && previewKindOf(contentType) !== undefined && (
        <button
          type="button"
          class="button"
          data-key="v"
          onClick={() => {
            isViewing.value = true;
          }}
        >
          {strings.view}
        </button>
      )}
      <button type="button" class="button" onClick={() => setSharing(true)}>
        {strings.share}
      </button>
      {mayChange.value && (
        <button type="button" class="button" onClick={() => setToDelete(record)}>
          {strings.delete}
        </button>
      )}
      {failed !== undefined && "error" in failed && <ErrorMessage error={failed.error} />}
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
