/** The action bar for the files and folders selected in the list. It has a button for each command that applies. */

import { useLayoutEffect } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { bytes } from "../../format.ts";
import { isBatchRunning } from "../../state/files/batch.ts";
import type { Entry } from "../../state/files/entries.ts";
import { selectedEntries, setSelection } from "../../state/files/selection.ts";
import { totalsOf } from "../../state/files/totals.ts";
import { folder } from "../../state/route.ts";
import { text } from "../../text/text.ts";
import { CommandDialog } from "./command-dialog.tsx";
import { commandsFor, downloadKeyOf } from "./commands.ts";
import { DownloadButton } from "./download-button.tsx";

export function SelectionTray() {
  const isBusy = isBatchRunning.value;
  // The bar is hidden while a batch runs, which removes the focused button.
  useLayoutEffect(() => {
    if (isBusy && document.activeElement === document.body) document.getElementById("content")?.focus();
  }, [isBusy]);
  const entries = selectedEntries.value;
  return (
    <>
      {!isBusy && folder.value !== undefined && entries.length > 0 && <SelectionBar entries={entries} />}
      <CommandDialog />
    </>
  );
}

function SelectionBar({ entries }: { readonly entries: readonly Entry[] }) {
  const { selection, actions } = text.value;
  const { files, size } = totalsOf(entries);
  const downloadKey = downloadKeyOf(entries);
  return (
    <section class="tray" aria-labelledby="chosen-title">
      <header>
        <h2 id="chosen-title">
          <span role="status">
            {files === 0 ? actions.onlyFolders.selected(entries.length) : selection.selected(files, bytes(size))}
          </span>
        </h2>
        <Button class="quiet" data-key="Escape" onClick={() => setSelection(entries, false)}>
          {selection.none}
        </Button>
        {commandsFor(entries).map(({ id, key, label, run }) =>
          id === "download" ? (
            <DownloadButton key={id} name={downloadKey} fetch={async () => run(entries)} />
          ) : (
            <Button key={id} data-key={key} onClick={() => run(entries)}>
              {label(text.value)}
            </Button>
          ),
        )}
      </header>
    </section>
  );
}
