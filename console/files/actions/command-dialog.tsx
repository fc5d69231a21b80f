/** Shows the dialog of the command that the user chose from a menu, from the selection tray or by its key. */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { Confirm } from "../../components/dialog.tsx";
import { ErrorMessage } from "../../components/error-message.tsx";
import { bytes } from "../../format.ts";
import { SettingsDialog } from "../../rules/settings-dialog.tsx";
import { runBatch } from "../../state/files/batch.ts";
import type { Entry } from "../../state/files/entries.ts";
import { canMoveTo, moveEntries, newNames } from "../../state/files/move.ts";
import { baseNameOf, isBaseName, parentOf } from "../../state/files/names.ts";
import { totalsOf } from "../../state/files/totals.ts";
import { folder, search, searchFor } from "../../state/route.ts";
import { text } from "../../text/text.ts";
import { ConfirmRemove, ConfirmReplicaCount } from "./batch-dialogs.tsx";
import { pendingCommand } from "./commands.ts";
import { FolderPicker } from "./folder-picker.tsx";
import { MoveWarnings } from "./move-warnings.tsx";
import { NewFolderDialog } from "./new-folder-dialog.tsx";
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

/** The dialog that renames one file or folder. */
function RenameDialog({ entry, onClose }: { readonly entry: Entry; readonly onClose: () => void }) {
  const baseName = baseNameOf(entry.name);
  const [typed, setTyped] = useState(baseName);
  const { selection, actions } = text.value;
  const name = typed.trim();
  const refusal = name !== "" && !isBaseName(name) ? actions.invalidName : undefined;
  const newName = `${parentOf(entry.name)}${name}${entry.type === "folder" ? "/" : ""}`;
  const names = new Map(isBaseName(name) && name !== baseName ? [[entry.name, newName]] : []);
  return (
    <Confirm
      title={selection.renameTitle(escapeUnprintable(baseName))}
      detail={selection.renameDetail}
      action={selection.rename}
      isReady={isBaseName(name)}
      onClose={onClose}
      onConfirm={async () => {
        if (names.size > 0) void runBatch([entry], { type: "move", names }, totalsOf([entry]).files);
      }}
    >
      <label>
        <span>{selection.newName}</span>
        <input
          required
          value={typed}
          spellcheck={false}
          autocapitalize="none"
          aria-invalid={refusal !== undefined}
          onInput={({ currentTarget }) => setTyped(currentTarget.value)}
          onFocus={({ currentTarget }) => currentTarget.setSelectionRange(0, stemLength(entry, typed))}
        />
      </label>
      <ErrorMessage error={refusal} message={refusal} />
      <MoveWarnings names={names} />
    </Confirm>
  );
}

/** The length of a name without its extension, which a rename usually keeps. */
function stemLength({ type }: Entry, name: string): number {
  const dot = name.lastIndexOf(".");
  return type === "file" && dot > 0 ? dot : name.length;
}
