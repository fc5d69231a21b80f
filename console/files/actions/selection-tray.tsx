/** The action bar for the files and folders selected in the list: rename, download, move, set replicas and delete. */

import { useLayoutEffect, useState } from "preact/hooks";
import { ErrorMessage } from "../../components/error-message.tsx";
import { bytes } from "../../format.ts";
import { isBatchRunning } from "../../state/files/batch.ts";
import type { Entry } from "../../state/files/entries.ts";
import { folderUsage } from "../../state/files/folder-usage.ts";
import { selectedEntries, setSelection } from "../../state/files/selection.ts";
import { folder } from "../../state/route.ts";
import { downloads, downloadZip, zipKey } from "../../state/transfers/downloads.ts";
import { text } from "../../text/text.ts";
import {
  ConfirmMove,
  ConfirmRemove,
  ConfirmRename,
  ConfirmReplicaCount,
  type SelectionTotals,
} from "./batch-dialogs.tsx";
import { DownloadButton } from "./download-button.tsx";

type Action = "remove" | "keep" | "move" | "rename";

export function SelectionTray() {
  const [pending, setPending] = useState<{ readonly action: Action; readonly entries: readonly Entry[] }>();
  const isBusy = isBatchRunning.value;
  // The bar is hidden while a batch runs, which removes the focused button.
  useLayoutEffect(() => {
    if (isBusy && document.activeElement === document.body) document.getElementById("content")?.focus();
  }, [isBusy]);
  const entries = selectedEntries.value;
  const { file: strings, selection } = text.value;
  if (isBusy || folder.value === undefined || (entries.length === 0 && pending === undefined)) return null;
  const { files, size } = totalsOf(entries);
  const failed = downloads.value.get(zipKey);
  const openDialog = (action: Action) => () => setPending({ action, entries });
  const dialogProps = pending && {
    entries: pending.entries,
    sum: totalsOf(pending.entries),
    onClose: () => setPending(undefined),
  };
  return (
    <section class="tray" aria-labelledby="chosen-title">
      <header>
        <h2 id="chosen-title">
          <span role="status">{selection.selected(files, bytes(size))}</span>
        </h2>
        <button type="button" class="button quiet" data-key="Escape" onClick={() => setSelection(entries, false)}>
          {selection.none}
        </button>
        {entries.length === 1 && (
          <button type="button" class="button" data-key="F2" onClick={openDialog("rename")}>
            {selection.rename}
          </button>
        )}
        {entries.length === 1 && entries[0]?.type === "file" ? (
          <DownloadButton name={entries[0].name} />
        ) : (
          <DownloadButton name={zipKey} fetch={() => downloadZip(entries, folder.value ?? "", size)} />
        )}
        <button type="button" class="button" data-key="m" onClick={openDialog("move")}>
          {selection.move}
        </button>
        <button type="button" class="button" onClick={openDialog("keep")}>
          {selection.keep}
        </button>
        <button type="button" class="button" data-key="Delete" onClick={openDialog("remove")}>
          {strings.delete}
        </button>
      </header>
      {failed !== undefined && "error" in failed && (
        <ErrorMessage
          error={failed.error}
          message={failed.error instanceof RangeError ? failed.error.message : undefined}
        />
      )}
      {dialogProps && pending.action === "remove" && <ConfirmRemove {...dialogProps} />}
      {dialogProps && pending.action === "keep" && <ConfirmReplicaCount {...dialogProps} />}
      {dialogProps && pending.action === "move" && <ConfirmMove {...dialogProps} />}
      {dialogProps && pending.action === "rename" && <ConfirmRename {...dialogProps} />}
    </section>
  );
}

function totalsOf(entries: readonly Entry[]): SelectionTotals {
  let [files, size, stored] = [0, 0, 0];
  for (const entry of entries) {
    const sum = entry.type === "folder" ? folderUsage.value.get(entry.name) : undefined;
    files += entry.type === "file" ? 1 : (sum?.files ?? 0);
    size += entry.type === "file" ? entry.size : (sum?.bytes ?? 0);
    stored += entry.type === "file" ? entry.size * entry.health.replicas : (sum?.replicaBytes ?? 0);
  }
  return { files, size, stored };
}
