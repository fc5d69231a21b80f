/** Shows the dialog of the command that the user chose from a menu, from the selection tray or by its key. */

import { SettingsDialog } from "../../rules/settings-dialog.tsx";
import type { Entry } from "../../state/files/entries.ts";
import { totalsOf } from "../../state/files/totals.ts";
import { folder, search, searchFor } from "../../state/route.ts";
import { ConfirmRemove, ConfirmReplicaCount } from "./batch-dialogs.tsx";
import { pendingCommand } from "./commands.ts";
import { MoveDialog } from "./move-dialog.tsx";
import { NewFolderDialog } from "./new-folder-dialog.tsx";
import { RenameDialog } from "./rename-dialog.tsx";
import { ShareDialog } from "./share-dialog.tsx";

export function CommandDialog() {
  if (pendingCommand.value === undefined) return null;
  const { id, entries, destination } = pendingCommand.value;
  const onClose = () => {
    pendingCommand.value = undefined;
  };
  const props = { entries, sum: totalsOf(entries), onClose };
  switch (id) {
    case "new-folder":
      return <NewFolderDialog parent={folder.value ?? ""} onCreated={clearSearch} onClose={onClose} />;
    case "share":
      return <ShareDialog name={entries[0]?.name ?? ""} onClose={onClose} />;
    case "settings":
      return <SettingsDialog folder={entries[0]?.name ?? ""} onClose={onClose} />;
    case "rename":
      return <RenameDialog entry={entries[0] as Entry} onClose={onClose} />;
    case "move":
      return <MoveDialog entries={entries} initial={destination} onClose={onClose} />;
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
