/**
 * Drag-and-drop upload. Files dropped anywhere on the page are deposited into the current folder, or into the root
 * folder if the Files page is not open.
 */

import { useEffect, useState } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { ErrorMessage } from "../../components/error-message.tsx";
import { folder } from "../../state/route.ts";
import { owner } from "../../state/session.ts";
import { depositFiles } from "../../state/transfers/deposits.ts";
import { droppedFiles } from "../../state/transfers/dropped-files.ts";
import { text } from "../../text/text.ts";

/** Shows the destination during a drag, and an error if the dropped files could not be read. */
export function DropTarget() {
  const [isOver, setOver] = useState(false);
  const [error, setError] = useState<unknown>();
  useEffect(() => {
    const hasFiles = ({ dataTransfer }: DragEvent) =>
      owner.value !== undefined && dataTransfer?.types.includes("Files") === true;
    const onOver = (event: DragEvent) => {
      if (!hasFiles(event)) return;
      event.preventDefault();
      setOver(true);
    };
    // `dragleave` also fires between elements. `relatedTarget` is null only when the drag leaves the page.
    const onLeave = (event: DragEvent) => {
      if (event.relatedTarget === null) setOver(false);
    };
    const onDrop = (event: DragEvent) => {
      if (!hasFiles(event) || event.dataTransfer === null) return;
      event.preventDefault();
      setOver(false);
      setError(undefined);
      const initialOwner = owner.value;
      const targetFolder = folder.value ?? "";
      droppedFiles(event.dataTransfer)
        // Reading a large folder takes time, during which another client may have signed in.
        .then((files) => owner.value === initialOwner && depositFiles(files, targetFolder))
        .catch(setError);
    };
    document.addEventListener("dragover", onOver);
    document.addEventListener("dragleave", onLeave);
    document.addEventListener("drop", onDrop);
    return () => {
      document.removeEventListener("dragover", onOver);
      document.removeEventListener("dragleave", onLeave);
      document.removeEventListener("drop", onDrop);
    };
  }, []);
  const { files: strings } = text.value;
  return (
    <>
      <ErrorMessage error={error} />
      {isOver && (
        <div class="drop-target">{strings.dropHere(escapeUnprintable(folder.value ?? "") || strings.root)}</div>
      )}
    </>
  );
}
