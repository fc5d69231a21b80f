/** Dragging files and folders of the list or the grid. `DropTarget` receives them. */

import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import type { Entry } from "../../state/files/entries.ts";
import { baseNameOf } from "../../state/files/names.ts";
import { entriesWith } from "../../state/files/selection.ts";
import { text } from "../../text/text.ts";

/**
 * The current drag, identified by a data type of its own. Its `dragend` event is lost if its row scrolls out of the
 * page, and a later drag from another tab must not be mistaken for it.
 */
let drag: { readonly type: string; readonly entries: readonly Entry[] } | undefined;

/** Starts dragging an entry, or the selection that includes it. */
export function startDrag(event: DragEvent, entry: Entry): void {
  const { dataTransfer } = event;
  // On a touch screen, a long press opens the context menu instead.
  if (dataTransfer === null || matchMedia("(any-hover: none)").matches) return event.preventDefault();
  const entries = entriesWith(entry);
  drag = { type: `application/x-deposito-${crypto.getRandomValues(new Uint32Array(1)).join()}`, entries };
  dataTransfer.setData(drag.type, "entries");
  dataTransfer.effectAllowed = "move";
  const label = document.createElement("div");
  label.className = "drag-label";
  label.textContent =
    entries.length === 1 ? escapeUnprintable(baseNameOf(entry.name)) : text.value.grid.items(entries.length);
  document.body.append(label);
  dataTransfer.setDragImage(label, -12, 0);
  setTimeout(() => label.remove()); // the browser takes its picture when this event ends
}

/** Returns undefined if the event belongs to a drag of something else. */
export function draggedEntries({ dataTransfer }: DragEvent): readonly Entry[] | undefined {
  return drag !== undefined && dataTransfer?.types.includes(drag.type) === true ? drag.entries : undefined;
}
