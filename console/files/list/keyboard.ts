/**
 * Keyboard navigation and selection in the file list, as in a file manager. The keys work when the list has the focus,
 * or when nothing has. They operate on `rows`, because most rows of a long list are not in the DOM.
 */

import type { Entry } from "../../state/files/entries.ts";
import { rows } from "../../state/files/listing.ts";
import { cursor, isEntrySelected, moveCursor, selectRangeTo, setSelection } from "../../state/files/selection.ts";
import { filesLink, replaceRoute, route } from "../../state/route.ts";

/** Lets the key handler scroll to a row that is not rendered, and compute the size of a page. */
export interface Scrolling {
  readonly scrollToRow: (index: number) => void;
  readonly rowsPerPage: () => number;
}

/** The name of the entry that was opened with Enter. */
let openedByKeyboard: string | undefined;
/** The name of the entry whose row gets the focus once it is rendered. */
let pendingFocus: string | undefined;

/** Returns whether the file was opened with Enter, rather than by moving the cursor over it, and resets that state. */
export function consumeKeyboardOpen(name: string): boolean {
  const matches = openedByKeyboard === name;
  openedByKeyboard = undefined;
  return matches;
}

/** Focuses an entry's row immediately, or as soon as the row is rendered. */
export function focusRow(entry: Pick<Entry, "name"> | undefined): void {
  pendingFocus = entry?.name;
  applyPendingFocus();
}

export function applyPendingFocus(): void {
  if (pendingFocus === undefined) return;
  const link = document.querySelector<HTMLElement>(`a.name[href="${CSS.escape(filesLink(pendingFocus))}"]`);
  if (link === null) return;
  pendingFocus = undefined;
  link.focus();
}

export function listenForListKeys(scrolling: Scrolling): () => void {
  const listen = (event: KeyboardEvent) => onKey(event, scrolling);
  document.addEventListener("keydown", listen);
  return () => document.removeEventListener("keydown", listen);
}

function onKey(event: KeyboardEvent, { scrollToRow, rowsPerPage }: Scrolling): void {
  const focused = document.activeElement;
  const isUnfocused = focused === document.body || focused?.id === "content";
  if (event.altKey || !(isUnfocused || focused?.closest(".file-table"))) return;
  const entries = rows.value;
  if (event.ctrlKey || event.metaKey) {
    if (event.key !== "a") return;
    event.preventDefault();
    return setSelection(entries, true);
  }
  const opened = route.value.view === "files" ? route.value.file : undefined;
  const currentIndex = entries.findIndex(({ name }) => name === (cursor.value ?? opened));
  const current = entries[currentIndex];
  const isOnName = focused instanceof HTMLAnchorElement;
  if (event.key === "Enter" && isOnName) openedByKeyboard = current?.name;
  if (event.key === " " && isOnName && current !== undefined) {
    event.preventDefault();
    return setSelection([current], !isEntrySelected(current));
  }
  const step = {
    ArrowDown: 1,
    ArrowUp: -1,
    PageDown: rowsPerPage(),
    PageUp: -rowsPerPage(),
    Home: -entries.length,
    End: entries.length,
  }[event.key];
  if (step === undefined || entries.length === 0) return;
  event.preventDefault();
  const index = Math.min(Math.max(currentIndex + step, 0), entries.length - 1);
  const next = entries[index] as Entry;
  if (event.shiftKey) selectRangeTo(next);
  else moveCursor(next);
  scrollToRow(index);
  focusRow(next);
  // An open details panel follows the cursor.
  if (!event.shiftKey && next.type === "file" && opened !== undefined) replaceRoute(filesLink(next.name));
}
