import type { Entry } from "../../state/files/entries.ts";
import { rows } from "../../state/files/listing.ts";
import { cursor, isEntrySelected, moveCursor, selectRangeTo, setSelection } from "../../state/files/selection.ts";
import { filesLink, replaceRoute, route } from "../../state/route.ts";

// The keys of the list, which are those of a file manager. They work in it, and where nothing has the focus. Most rows are not in the page, so
// they go by the list itself.

/** How a list shows a row that is far away, and how many fit into the window. */
export interface Scrolling {
  readonly scrollToRow: (index: number) => void;
  readonly rowsPerPage: () => number;
}

/** The name that was followed with the keyboard. */
let openedByKeyboard: string | undefined;
/** The name whose row gets the focus once it is in the page. */
let pendingFocus: string | undefined;

/** Whether a file was opened with the keyboard, and not by passing it; asked once. */
export function consumeKeyboardOpen(name: string): boolean {
  const matches = openedByKeyboard === name;
  openedByKeyboard = undefined;
  return matches;
}

/** Puts the focus on an entry of the list, at once or when its row is there. */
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
  // Where the details of a file are open, they follow.
  if (!event.shiftKey && next.type === "file" && opened !== undefined) replaceRoute(filesLink(next.name));
}
