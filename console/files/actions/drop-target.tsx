/**
 * Receives drops. Every element with a `data-folder` attribute stands for that folder: a row, a tile or a breadcrumb.
 * Entries that are dropped on one are moved there, and files from the computer are deposited there. Files dropped
 * anywhere else go to the current folder, or to the user's own folder if the Files page is not open.
 */

import { useLayoutEffect, useState } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { ErrorMessage } from "../../components/error-message.tsx";
import { canMoveTo } from "../../state/files/move.ts";
import { baseNameOf } from "../../state/files/names.ts";
import { homeFolder, mayAddTo } from "../../state/files/own-folders.ts";
import { guestLink } from "../../state/guest/credentials.ts";
import { folder } from "../../state/route.ts";
import { owner } from "../../state/session.ts";
import { droppedFiles } from "../../state/transfers/dropped-files.ts";
import { startUpload } from "../../state/transfers/start-upload.ts";
import { text } from "../../text/text.ts";
import { draggedEntries } from "../list/drag-to-move.ts";
import { dropEntries } from "./commands.ts";

interface Drop {
  readonly type: "move" | "deposit";
  readonly folder: string;
  /** The element that stands for the folder. */
  readonly element: HTMLElement | undefined;
}

/** Shows the destination during a drag, and the error of a drop that failed. */
export function DropTarget() {
  const [destination, setDestination] = useState<string>();
  const [error, setError] = useState<unknown>();
  useLayoutEffect(() => {
    let marked: HTMLElement | undefined;
    const show = (drop: Drop | undefined) => {
      marked?.removeAttribute("data-drop");
      marked = drop?.element;
      marked?.setAttribute("data-drop", "");
      setDestination(drop?.type === "deposit" ? drop.folder : undefined);
    };
    const onOver = (event: DragEvent) => {
      const drop = dropOf(event);
      show(drop);
      if (drop === undefined && event.dataTransfer?.types.includes("Files") !== true) return;
      event.preventDefault();
      // Left to the browser, a refused file would open in place of the console.
      if (drop === undefined && event.dataTransfer !== null) event.dataTransfer.dropEffect = "none";
    };
    // `dragleave` also fires between elements. `relatedTarget` is null only when the drag leaves the page.
    const onLeave = (event: DragEvent) => {
      if (event.relatedTarget === null) show(undefined);
    };
    const onDrop = (event: DragEvent) => {
      const drop = dropOf(event);
      show(undefined);
      if (drop === undefined) return;
      event.preventDefault();
      setError(undefined);
      receive(event, drop).catch(setError);
    };
    const listening = new AbortController();
    document.addEventListener("dragenter", onOver, { signal: listening.signal });
    document.addEventListener("dragover", onOver, { signal: listening.signal });
    document.addEventListener("dragleave", onLeave, { signal: listening.signal });
    document.addEventListener("drop", onDrop, { signal: listening.signal });
    return () => listening.abort();
  }, []);
  const { files: strings } = text.value;
  return (
    <>
      <ErrorMessage error={error} />
      {destination !== undefined && (
        <div class="drop-target">
          <p>
            {strings.dropHere(escapeUnprintable(guestLink ? baseNameOf(destination) : destination) || strings.root)}
          </p>
        </div>
      )}
    </>
  );
}

/** Returns what a drop at the event's position would do, or undefined if nothing can be dropped there. */
function dropOf(event: DragEvent): Drop | undefined {
  if (owner.value === undefined) return undefined;
  const element = (event.target instanceof Element && event.target.closest<HTMLElement>("[data-folder]")) || undefined;
  const target = element?.dataset["folder"];
  const entries = draggedEntries(event);
  if (entries !== undefined)
    return target !== undefined && canMoveTo(entries, target) ? { type: "move", folder: target, element } : undefined;
  if (event.dataTransfer?.types.includes("Files") !== true) return undefined;
  const destination = target ?? folder.value ?? homeFolder.value;
  return mayAddTo(destination) ? { type: "deposit", folder: destination, element } : undefined;
}

async function receive(event: DragEvent, drop: Drop): Promise<void> {
  if (drop.type === "move") return await dropEntries(draggedEntries(event) ?? [], drop.folder);
  const initialOwner = owner.value;
  const files = await droppedFiles(event.dataTransfer ?? new DataTransfer());
  // Reading a large folder takes time, during which another client may have signed in.
  if (owner.value === initialOwner) await startUpload(files, drop.folder);
}
