/** The dialog that asks for a name and creates an empty folder, or at the top level a bucket. */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { useAction } from "../../components/async-hooks.ts";
import { Dialog, FormActions } from "../../components/dialog.tsx";
import { ErrorMessage } from "../../components/error-message.tsx";
import { Field } from "../../components/form-fields.tsx";
import { createFolder } from "../../state/files/folders.ts";
import { baseNameOf, isBaseName } from "../../state/files/names.ts";
import type { TrashChoice } from "../../state/files/trash-period.ts";
import { text } from "../../text/text.ts";
import { BucketNameNote } from "./bucket-name-note.tsx";
import { TrashBox, useNewTopFolders } from "./trash-box.tsx";

interface NewFolderProps {
  readonly parent: string;
  readonly onCreated: (folder: string) => void;
  readonly onClose: () => void;
}

export function NewFolderDialog({ parent, onCreated, onClose }: NewFolderProps) {
  const [typed, setTyped] = useState("");
  const [takenName, setTakenName] = useState<string>();
  const [trash, setTrash] = useState<TrashChoice>();
  // An address can lead into a folder that does not exist.
  const missingTop = useNewTopFolders([parent]);
  const isTop = parent === "";
  const { isBusy, error, submit } = useAction();
  const { actions } = text.value;
  const strings = actions.newFolder;
  const name = typed.trim();
  const isInvalid = name !== "" && !isBaseName(name);
  const refusal = isInvalid ? actions.invalidName : name === takenName ? strings.exists : undefined;
  const create = async () => {
    const folder = `${parent}${name}/`;
    if (!(await createFolder(folder, trash))) return setTakenName(name);
    onCreated(folder);
    onClose();
  };
  return (
    <Dialog title={isTop ? actions.buckets.create : strings.title} isBusy={isBusy} onClose={onClose}>
      <form class="fields" onSubmit={submit(create)}>
        <p>{isTop ? actions.buckets.detail : strings.detail(folderLabel(parent))}</p>
        <Field
          label={isTop ? actions.buckets.name : strings.name}
          name="name"
          required
          value={typed}
          autocomplete="off"
          spellcheck={false}
          autocapitalize={isTop ? "none" : undefined}
          aria-invalid={refusal !== undefined}
          onInput={({ currentTarget }) => setTyped(currentTarget.value)}
        />
        {isTop && <BucketNameNote name={name} onChoose={setTyped} />}
        <TrashBox folders={isTop ? [`${name}/`] : missingTop} choice={trash} onChange={setTrash} />
        <ErrorMessage error={refusal ?? error} message={refusal} />
        <FormActions action={strings.create} isBusy={isBusy} isReady={isBaseName(name)} onClose={onClose} />
      </form>
    </Dialog>
  );
}

/** Returns a folder's own name as the user sees it. */
export function folderLabel(folder: string): string {
  return folder === "" ? text.value.files.root : escapeUnprintable(baseNameOf(folder) || "/");
}
