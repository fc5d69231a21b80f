/** The dialog that renames one file or folder. */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { Confirm } from "../../components/dialog.tsx";
import { ErrorMessage } from "../../components/error-message.tsx";
import { runBatch } from "../../state/files/batch.ts";
import type { Entry } from "../../state/files/entries.ts";
import { baseNameOf, isBaseName, parentOf } from "../../state/files/names.ts";
import { totalsOf } from "../../state/files/totals.ts";
import { text } from "../../text/text.ts";
import { MoveWarnings } from "./move-warnings.tsx";

export function RenameDialog({ entry, onClose }: { readonly entry: Entry; readonly onClose: () => void }) {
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
