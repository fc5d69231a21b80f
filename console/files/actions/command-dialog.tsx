/** Shows the dialog of the command that the user chose from a menu, from the selection tray or by its key. */

import { totalsOf } from "../../state/files/totals.ts";
import { ConfirmMove, ConfirmRemove, ConfirmRename, ConfirmReplicaCount } from "./batch-dialogs.tsx";
import { pendingCommand } from "./commands.ts";
import { ShareDialog } from "./share-dialog.tsx";

export function CommandDialog() {
  if (pendingCommand.value === undefined) return null;
  const { id, entries } = pendingCommand.value;
  const onClose = () => {
    pendingCommand.value = undefined;
  };
  const props = { entries, sum: totalsOf(entries), onClose };
  switch (id) {
    case "share":
      return <ShareDialog name={entries[0]?.name ?? ""} onClose={onClose} />;
    case "rename":
      return <ConfirmRename {...props} />;
    case "move":
      return <ConfirmMove {...props} />;
    case "keep":
      return <ConfirmReplicaCount {...props} />;
    case "remove":
      return <ConfirmRemove {...props} />;
  }
}
