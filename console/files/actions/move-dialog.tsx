/** The dialog that moves files and folders into a folder that the user picks. */

import { useState } from "preact/hooks";
import { Confirm } from "../../components/dialog.tsx";
import { bytes } from "../../format.ts";
import type { Entry } from "../../state/files/entries.ts";
import { canMoveTo, moveEntries, newNames } from "../../state/files/move.ts";
import { totalsOf } from "../../state/files/totals.ts";
import { folder } from "../../state/route.ts";
import { text } from "../../text/text.ts";
import { FolderPicker } from "./folder-picker.tsx";
import { MoveWarnings } from "./move-warnings.tsx";
import { NewFolderDialog } from "./new-folder-dialog.tsx";

interface MoveProps {
  readonly entries: readonly Entry[];
  /** The folder at which the picker opens. By default, the open folder. */
  readonly initial: string | undefined;
  readonly onClose: () => void;
}

export function MoveDialog({ entries, initial, onClose }: MoveProps) {
  const [destination, setDestination] = useState(initial ?? folder.value ?? "");
  const [isCreating, setCreating] = useState(false);
  const { selection, actions } = text.value;
  const { files, size } = totalsOf(entries);
  return (
    <>
      <Confirm
        title={files === 0 ? actions.onlyFolders.moveTitle(entries.length) : selection.moveTitle(files, bytes(size))}
        detail={actions.picker.detail}
        action={actions.picker.moveHere}
        isReady={canMoveTo(entries, destination)}
        onClose={onClose}
        onConfirm={async () => void moveEntries(entries, destination)}
      >
        <FolderPicker
          folder={destination}
          onChange={setDestination}
          excluded={new Set(entries.map(({ name }) => name))}
          onNewFolder={() => setCreating(true)}
        />
        <MoveWarnings names={newNames(entries, destination)} />
      </Confirm>
      {isCreating && (
        <NewFolderDialog parent={destination} onCreated={setDestination} onClose={() => setCreating(false)} />
      )}
    </>
  );
}
