/** The dialog that copies files and folders into a folder that the user picks. */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { topsOf } from "../../../client/operations/lists.ts";
import { useQuery } from "../../components/async-hooks.ts";
import { Confirm } from "../../components/dialog.tsx";
import { ErrorMessage } from "../../components/error-message.tsx";
import { bytes } from "../../format.ts";
import { foldersOf } from "../../state/files/batch.ts";
import { canCopyTo, copyNames, startCopy } from "../../state/files/copy.ts";
import type { Entry } from "../../state/files/entries.ts";
import { warningsOf } from "../../state/files/move.ts";
import { baseNameOf, isTopFolder, parentOf } from "../../state/files/names.ts";
import { mayAddTo } from "../../state/files/own-folders.ts";
import { totalsOf } from "../../state/files/totals.ts";
import type { TrashChoice } from "../../state/files/trash-period.ts";
import { folder } from "../../state/route.ts";
import { readSettings } from "../../state/rules/rules.ts";
import { text } from "../../text/text.ts";
import { FolderPicker } from "./folder-picker.tsx";
import { NewFolderDialog } from "./new-folder-dialog.tsx";
import { TrashBox, useNewTopFolders } from "./trash-box.tsx";

const noNames: ReadonlyMap<string, string> = new Map();

export function CopyDialog({ entries, onClose }: { readonly entries: readonly Entry[]; readonly onClose: () => void }) {
  const [destination, setDestination] = useState(folder.value ?? "");
  const [isCreating, setCreating] = useState(false);
  const [trash, setTrash] = useState<TrashChoice>();
  const { key, data, error } = useQuery(destination, async (signal) => {
    const planned = await copyNames(entries, destination, signal);
    // The warnings depend on which folders are public.
    const tops = [...topsOf([...planned].flat())];
    if (tops.length > 0) await readSettings(tops, signal);
    return planned;
  });
  const names = (key === destination && error === undefined ? data : undefined) ?? noNames;
  const created = useNewTopFolders(
    foldersOf(names)
      .map(([, to]) => to)
      .filter(isTopFolder),
  );
  const { selection, actions } = text.value;
  const { files, size } = totalsOf(entries);
  const renamed = [...names].find(([from]) => parentOf(from) === destination)?.[1];
  // The originals stay as public as they are.
  const warnings = warningsOf(names).filter(
    (warning) => warning !== "stopsBeingPublic" && warning !== "mayStopBeingPublic",
  );
  return (
    <>
      <Confirm
        title={files === 0 ? actions.onlyFolders.copyTitle(entries.length) : selection.copyTitle(files, bytes(size))}
        detail={actions.picker.detail}
        action={actions.picker.copyHere}
        isReady={names.size > 0 && canCopyTo(entries, destination)}
        onClose={onClose}
        onConfirm={() => startCopy(entries, names, trash)}
      >
        <FolderPicker
          folder={destination}
          onChange={setDestination}
          excluded={new Set(entries.map(({ name }) => name))}
          onNewFolder={mayAddTo(destination) ? () => setCreating(true) : undefined}
        />
        <div class="dry-run" role="status">
          {renamed !== undefined && <p>{actions.picker.numbered(escapeUnprintable(baseNameOf(renamed)))}</p>}
          {warnings.map((warning) => (
            <p key={warning} class="caution">
              {actions.moveWarnings[warning]}
            </p>
          ))}
        </div>
        <ErrorMessage error={error} />
        <TrashBox folders={created} choice={trash} onChange={setTrash} />
      </Confirm>
      {isCreating && (
        <NewFolderDialog parent={destination} onCreated={setDestination} onClose={() => setCreating(false)} />
      )}
    </>
  );
}
