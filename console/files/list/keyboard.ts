/**
 * Keyboard navigation and selection in the list and the grid, as in a file manager. The keys work when an entry has the
 * focus, or when nothing has. They operate on `rows`, because most entries of a large folder are not in the DOM.
 */

import type { RefObject } from "preact";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import type { Entry } from "../../state/files/entries.ts";
import { indexAfterKey, type Paging } from "../../state/files/grid-geometry.ts";
import { rows } from "../../state/files/listing.ts";
import {
  cursor,
  isEntrySelected,
  moveCursor,
  selectedEntries,
  selectRangeTo,
  setSelection,
} from "../../state/files/selection.ts";
import { listLink, replaceRoute, route } from "../../state/route.ts";
import { isUnfocused } from "../../state/shortcuts.ts";
import { commandsFor } from "../actions/commands.ts";

/** Lets the key handler scroll to an entry that is not rendered, and compute the size of a page. */
export interface Scrolling {
  readonly scrollToEntry: (index: number) => void;
  readonly paging: () => Paging;
}

/** The name of the entry that was opened with Enter. */
let openedByKeyboard: string | undefined;
/** The name of the entry whose row gets the focus once it is rendered. */
let pendingFocus: string | undefined;
/** Whether the previous list or grid had the focus when it was unmounted. */
let hadFocus = false;

/** Returns whether the file was opened with Enter, rather than by moving the cursor over it, and resets that state. */
export function consumeKeyboardOpen(name: string): boolean {
  const matches = openedByKeyboard === name;
  openedByKeyboard = undefined;
  return matches;
}

/** Focuses an entry's row immediately, or as soon as the row is rendered. */
function focusRow(entry: Pick<Entry, "name"> | undefined): void {
  pendingFocus = entry?.name;
  applyPendingFocus();
}

function applyPendingFocus(): void {
  if (pendingFocus === undefined) return;
  const link = document.querySelector<HTMLElement>(`a.name[href="${CSS.escape(listLink(pendingFocus))}"]`);
  if (link === null) return;
  pendingFocus = undefined;
  link.focus({ preventScroll: true });
  link.closest(".entry")?.scrollIntoView({ block: "nearest" });
}

/** Gives the keys to the list or grid in `container`. `scrolling` must stay valid for as long as that is mounted. */
export function useListKeys(container: RefObject<HTMLElement | null>, scrolling: Scrolling): void {
  useLayoutEffect(() => {
    // Keeps the focus on an entry after a folder was opened or the layout was switched with the keyboard.
    const index = rows.value.findIndex(({ name }) => name === cursor.value);
    pendingFocus = undefined;
    if (hadFocus && document.activeElement === document.body) focusRow(rows.value[Math.max(index, 0)]);
    hadFocus = false;
    return () => {
      hadFocus = container.current?.contains(document.activeElement) === true;
    };
  }, []);
  useCursorAfterRemoval();
  useLayoutEffect(applyPendingFocus);
  useEffect(() => {
    // The other layout's scroll position means nothing in this one.
    const index = rows.value.findIndex(({ name }) => name === cursor.value);
    if (index !== -1) scrolling.scrollToEntry(index);
  }, []);
  // `useEffect` would lose the keys that are pressed before the next frame.
  useLayoutEffect(() => {
    const listen = (event: KeyboardEvent) => onKey(event, scrolling);
    document.addEventListener("keydown", listen);
    return () => document.removeEventListener("keydown", listen);
  }, []);
}

/** When the entry under the cursor is deleted or moved, the keyboard continues at the entry that took its place. */
function useCursorAfterRemoval(): void {
  const lastIndex = useRef(-1);
  const [entries, name] = [rows.value, cursor.value];
  useLayoutEffect(() => {
    const index = name === undefined ? -1 : entries.findIndex((entry) => entry.name === name);
    const isGone = name !== undefined && index === -1 && lastIndex.current !== -1;
    const next = isGone ? entries[Math.min(lastIndex.current, entries.length - 1)] : undefined;
    lastIndex.current = index;
    if (next === undefined) return;
    moveCursor(next);
    if (isUnfocused()) focusRow(next);
  }, [entries, name]);
}

function onKey(event: KeyboardEvent, { scrollToEntry, paging }: Scrolling): void {
  const focused = document.activeElement;
  if (event.altKey || !(isUnfocused() || focused?.closest(".entries"))) return;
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
  // With a selection, the selection tray's buttons have these keys.
  const target = isOnName && current !== undefined && selectedEntries.value.length === 0 ? [current] : undefined;
  const command = target && commandsFor(target).find(({ key }) => key === event.key);
  if (target !== undefined && command !== undefined) {
    event.preventDefault();
    return command.run(target);
  }
  const index = indexAfterKey(event.key, currentIndex, entries.length, paging());
  if (index === undefined) return;
  event.preventDefault();
  const next = entries[index] as Entry;
  if (event.shiftKey) selectRangeTo(next);
  else moveCursor(next);
  scrollToEntry(index);
  focusRow(next);
  // An open details panel follows the cursor.
  if (!event.shiftKey && next.type === "file" && opened !== undefined) replaceRoute(listLink(next.name));
}
