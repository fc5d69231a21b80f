/** The dialog that only asks for a folder. */

import { useState } from "preact/hooks";
import { Dialog } from "../../components/dialog.tsx";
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
  const { actions, cancel } = text.value;
  const choose = (event: Event) => {
    event.preventDefault();
    onClose();
    onChoose(folder);
  };
  return (
    <Dialog title={actions.picker.title} onClose={onClose}>
      <form class="fields" onSubmit={choose}>
        <FolderPicker folder={folder} onChange={setFolder} />
        <div class="dialog-actions">
          <button type="button" class="button" onClick={onClose}>
            {cancel}
          </button>
          <button type="submit" class="button primary">
            {action}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
