/** Shows the dialog of the command that the user chose from a menu, from the selection tray or by its key. */

import { useState } from "preact/hooks";
import { Confirm } from "../../components/dialog.tsx";
import { bytes } from "../../format.ts";
import { LinkDialog } from "../../links/link-dialog.tsx";
import { SettingsDialog } from "../../rules/settings-dialog.tsx";
import { promotedFolders } from "../../state/files/batch.ts";
import type { Entry } from "../../state/files/entries.ts";
import { canMoveTo, moveEntries, newNames } from "../../state/files/move.ts";
import { mayAddTo } from "../../state/files/own-folders.ts";
import { totalsOf } from "../../state/files/totals.ts";
import type { TrashChoice } from "../../state/files/trash-period.ts";
import { folder, search, searchFor } from "../../state/route.ts";
import { text } from "../../text/text.ts";
import { ConfirmRemove, ConfirmReplicaCount } from "./batch-dialogs.tsx";
import { pendingCommand } from "./commands.ts";
import { CopyDialog } from "./copy-dialog.tsx";
import { FolderPicker } from "./folder-picker.tsx";
import { MoveWarnings, usePlannedMove } from "./move-warnings.tsx";
import { NewFolderDialog } from "./new-folder-dialog.tsx";
import { RenameDialog } from "./rename-dialog.tsx";
import { ShareDialog } from "./share-dialog.tsx";
import { TrashBox, useNewTopFolders } from "./trash-box.tsx";

export function CommandDialog() {
  if (pendingCommand.value === undefined) return null;
  const { id, entries, destination, suggestion } = pendingCommand.value;
  const onClose = () => {
    pendingCommand.value = undefined;
  };
  const props = { entries, sum: totalsOf(entries), onClose };
  switch (id) {
    case "new-folder":
      return <NewFolderDialog parent={folder.value ?? ""} onCreated={clearSearch} onClose={onClose} />;
    case "share":
      return <ShareDialog name={entries[0]?.name ?? ""} onClose={onClose} />;
    case "view-link":
      return <LinkDialog kind="view" folder={entries[0]?.name ?? ""} onClose={onClose} />;
    case "upload-link":
      return <LinkDialog kind="upload" folder={entries[0]?.name ?? ""} onClose={onClose} />;
    case "settings":
      return <SettingsDialog folder={entries[0]?.name ?? ""} onClose={onClose} />;
    case "rename":
      return <RenameDialog entry={entries[0] as Entry} suggestion={suggestion} onClose={onClose} />;
    case "move":
      return <MoveDialog entries={entries} initial={destination} onClose={onClose} />;
    case "copy":
      return <CopyDialog entries={entries} onClose={onClose} />;
    case "keep":
      return <ConfirmReplicaCount {...props} />;
    case "remove":
      return <ConfirmRemove {...props} />;
  }
}

/** A search would hide the new folder. */
function clearSearch(): void {
  if (search.value !== "") searchFor("");
}

interface MoveProps {
  readonly entries: readonly Entry[];
  /** The folder at which the picker opens. By default, the open folder. */
  readonly initial: string | undefined;
  readonly onClose: () => void;
}

/** The dialog that moves files and folders into a folder that the user picks. */
function MoveDialog({ entries, initial, onClose }: MoveProps) {
  const [destination, setDestination] = useState(initial ?? folder.value ?? "");
  const [isCreating, setCreating] = useState(false);
  const [trash, setTrash] = useState<TrashChoice>();
  const names = newNames(entries, destination);
  const created = useNewTopFolders(promotedFolders(names));
  const move = usePlannedMove(entries, names);
  const { selection, actions } = text.value;
  const { files, size } = totalsOf(entries);
  return (
    <>
      <Confirm
        title={files === 0 ? actions.onlyFolders.moveTitle(entries.length) : selection.moveTitle(files, bytes(size))}
        detail={actions.picker.detail}
        action={actions.picker.moveHere}
        isReady={canMoveTo(entries, destination) && !move.isPending}
        onClose={onClose}
        onConfirm={async () => void moveEntries(entries, destination, trash)}
      >
        <FolderPicker
          folder={destination}
          onChange={setDestination}
          excluded={new Set(entries.map(({ name }) => name))}
          onNewFolder={mayAddTo(destination) ? () => setCreating(true) : undefined}
        />
        <MoveWarnings {...move} />
        {move.plan !== undefined && (
          <TrashBox folders={created} arriving={move.plan.arriving} choice={trash} onChange={setTrash} />
        )}
      </Confirm>
      {isCreating && (
        <NewFolderDialog parent={destination} onCreated={setDestination} onClose={() => setCreating(false)} />
      )}
    </>
  );
}
