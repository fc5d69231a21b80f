/** The dialog that renames one file or folder. A folder is merged into an existing one only on request. */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { useAction } from "../../components/async-hooks.ts";
import { Dialog, FormActions } from "../../components/dialog.tsx";
import { ErrorMessage } from "../../components/error-message.tsx";
import { Choice, Field } from "../../components/form-fields.tsx";
import { may } from "../../state/access/own-key.ts";
import { runBatch } from "../../state/files/batch.ts";
import type { Entry } from "../../state/files/entries.ts";
import { readMovedBuckets } from "../../state/files/move.ts";
import { baseNameOf, isBaseName, isTopFolder, parentOf } from "../../state/files/names.ts";
import { keepsSome } from "../../state/files/restorable-days.ts";
import { folderExists } from "../../state/files/top-folders.ts";
import { totalsOf } from "../../state/files/totals.ts";
import { type TrashChoice, turnOnTrash } from "../../state/files/trash-period.ts";
import { rules } from "../../state/rules/rules.ts";
import { client } from "../../state/session.ts";
import { text } from "../../text/text.ts";
import { BucketNameNote } from "./bucket-name-note.tsx";
import { MoveWarnings, usePlannedMove, warningsOfBuckets } from "./move-warnings.tsx";
import { TrashBox } from "./trash-box.tsx";

interface RenameProps {
  readonly entry: Entry;
  readonly suggestion: string | undefined;
  readonly onClose: () => void;
}

export function RenameDialog({ entry, suggestion, onClose }: RenameProps) {
  const baseName = baseNameOf(entry.name);
  const [typed, setTyped] = useState(suggestion ?? baseName);
  const [takenName, setTakenName] = useState<string>();
  const [mergedName, setMergedName] = useState<string>();
  const [trash, setTrash] = useState<TrashChoice>();
  const { isBusy, error, submit } = useAction();
  const { selection, actions } = text.value;
  const { buckets } = actions;
  const name = typed.trim();
  const [isTaken, isMerging] = [name === takenName, name === mergedName];
  const refusal =
    name !== "" && !isBaseName(name)
      ? actions.invalidName
      : isTaken && !isMerging
        ? actions.newFolder.exists
        : undefined;
  const newName = `${parentOf(entry.name)}${name}${entry.type === "folder" ? "/" : ""}`;
  const names = new Map(isBaseName(name) && name !== baseName ? [[entry.name, newName]] : []);
  const move = usePlannedMove([entry], names);
  const leavesTrash = isMerging && move.plan?.arriving.length === 0 && keepsSome([entry], rules.value?.folders ?? []);
  const rename = async () => {
    const api = client.peek();
    if (api === undefined || names.size === 0) return onClose();
    if (entry.type === "folder" && !isMerging && (await folderExists(api, newName))) return setTakenName(name);
    // Enter can be faster than the warning. The dialog then stays open to show it.
    const unseen = move.isPending && move.movedBuckets === undefined ? await readMovedBuckets([entry.name]) : undefined;
    if (warningsOfBuckets(names, unseen).some(({ warning }) => warning !== "bucketStays")) return;
    if (leavesTrash && may("configure", newName)) await turnOnTrash(api, [newName], trash);
    void runBatch([entry], { type: "move", names }, totalsOf([entry]).files);
    onClose();
  };
  return (
    <Dialog title={selection.renameTitle(escapeUnprintable(baseName))} isBusy={isBusy} onClose={onClose}>
      <form class="fields" onSubmit={submit(rename)}>
        {suggestion !== undefined && <p>{buckets.nameRule}</p>}
        <p>{entry.type === "folder" ? buckets.renameDetail : selection.renameDetail}</p>
        <Field
          label={selection.newName}
          required
          value={typed}
          spellcheck={false}
          autocapitalize="none"
          aria-invalid={refusal !== undefined}
          onInput={({ currentTarget }) => setTyped(currentTarget.value)}
          onFocus={({ currentTarget }) => currentTarget.setSelectionRange(0, stemLength(entry, typed))}
        />
        {isTopFolder(entry.name) && <BucketNameNote name={name} onChoose={setTyped} />}
        <ErrorMessage error={refusal ?? error} message={refusal} />
        {isTaken && (
          <Choice
            label={buckets.merge}
            checked={isMerging}
            onChange={() => setMergedName(isMerging ? undefined : name)}
          />
        )}
        <MoveWarnings {...move} />
        {leavesTrash && <TrashBox folders={[newName]} choice={trash} onChange={setTrash} />}
        <FormActions action={selection.rename} isBusy={isBusy} isReady={isBaseName(name)} onClose={onClose} />
      </form>
    </Dialog>
  );
}

/** The length of a name without its extension, which a rename usually keeps. */
function stemLength({ type }: Entry, name: string): number {
  const dot = name.lastIndexOf(".");
  return type === "file" && dot > 0 ? dot : name.length;
}
