/** The dialog that only asks for a folder. */

import { useState } from "preact/hooks";
import { Dialog, FormActions } from "../../components/dialog.tsx";
import { text } from "../../text/text.ts";
import { FolderPicker } from "./folder-picker.tsx";

interface ChooseFolderProps {
  /** The label of the button that confirms the choice. */
  readonly action: string;
  readonly onChoose: (folder: string) => void;
  readonly onClose: () => void;
}

export function ChooseFolderDialog({ action, onChoose, onClose }: ChooseFolderProps) {
  const [folder, setFolder] = useState("");
  const { actions } = text.value;
  const choose = (event: Event) => {
    event.preventDefault();
    onClose();
    onChoose(folder);
  };
  return (
    <Dialog title={actions.picker.title} onClose={onClose}>
      <form class="fields" onSubmit={choose}>
        <FolderPicker folder={folder} onChange={setFolder} />
        <FormActions action={action} onClose={onClose} />
      </form>
    </Dialog>
  );
}
