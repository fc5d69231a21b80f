/** What a row of the list and a tile of the grid have in common: link, checkbox, and selection with the mouse. */

import type { ComponentChildren } from "preact";
import { isBucketName } from "../../../client/base/bucket-names.ts";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import type { Entry } from "../../state/files/entries.ts";
import { baseNameOf, isTopFolder } from "../../state/files/names.ts";
import { publicCoverage } from "../../state/files/public-folders.ts";
import {
  canSelect,
  cursor,
  isEntrySelected,
  moveCursor,
  selectRangeTo,
  setSelection,
} from "../../state/files/selection.ts";
import { listLink, navigate } from "../../state/route.ts";
import { text } from "../../text/text.ts";
import { canRename, renameForS3 } from "../actions/commands.ts";
import { menuTarget } from "./context-menu.tsx";
import { startDrag } from "./drag-to-move.ts";

export interface ItemProps {
  readonly entry: Entry;
  /** The folder that is shown. */
  readonly folder: string;
  /** The entry's index in `rows`. */
  readonly index: number;
  /** Whether the details panel shows this file. */
  readonly isOpened: boolean;
  /** Only one link is a tab stop. The arrow keys reach the others. */
  readonly isTabStop: boolean;
}

/** Returns the entry's name within the folder that is shown. */
export function displayNameOf({ entry: { name }, folder }: ItemProps): string {
  // S3 tools create a folder as a file that has the folder's own name.
  return escapeUnprintable(name === folder ? name : name.slice(folder.length));
}

/** Returns the attributes of a row or a tile. */
export function itemAttributes({ entry, index, isOpened }: ItemProps) {
  return {
    class: isOpened || menuTarget.value === entry.name ? "entry marked" : "entry",
    "data-index": index,
    "data-folder": entry.type === "folder" ? entry.name : undefined,
    "aria-selected": isEntrySelected(entry),
    draggable: canSelect,
    onDragStart: (event: DragEvent) => startDrag(event, entry),
    onMouseDown: (event: MouseEvent) => event.shiftKey && event.preventDefault(), // prevents text selection
    // As in a file manager, Shift selects a range, and Ctrl or ⌘ toggles this entry.
    onClick: (event: MouseEvent & { readonly currentTarget: HTMLElement }) => {
      if (event.shiftKey || event.ctrlKey || event.metaKey) {
        if (!canSelect) return;
        event.preventDefault(); // the link would open a new window
        return select(entry, event);
      }
      moveCursor(entry);
      event.currentTarget.querySelector<HTMLElement>("a.name")?.focus({ preventScroll: true });
      navigate(listLink(entry.name));
    },
  };
}

function select(entry: Entry, { shiftKey }: MouseEvent): void {
  if (shiftKey) return selectRangeTo(entry);
  setSelection([entry], !isEntrySelected(entry));
  moveCursor(entry);
}

export function EntryLink({
  entry,
  isOpened,
  isTabStop,
  children,
}: ItemProps & { readonly children: ComponentChildren }) {
  return (
    <a
      class={`name ${entry.type}`}
      href={listLink(entry.name)}
      tabIndex={isTabStop ? 0 : -1}
      draggable={false}
      onFocus={() => cursor.value !== entry.name && moveCursor(entry)}
      aria-current={isOpened ? "true" : undefined}
    >
      {children}
    </a>
  );
}

export function EntryTick(props: ItemProps) {
  const { entry } = props;
  if (!canSelect) return null;
  return (
    <label class="entry-tick" onClick={(event) => event.stopPropagation()}>
      <input
        type="checkbox"
        tabIndex={-1}
        aria-label={text.value.selection.selectOne(displayNameOf(props))}
        checked={isEntrySelected(entry)}
        onClick={(event) => select(entry, event)}
      />
    </label>
  );
}

export function PublicBadge({ entry }: { readonly entry: Entry }) {
  const part = entry.type === "folder" ? publicCoverage(entry.name) : undefined;
  return part === undefined ? null : <span class="public"> {text.value.publish.badges[part]}</span>;
}

/** Marks a top-level folder that S3 does not list. With the keyboard, *Rename* makes the same offer. */
export function UnlistedBadge({ entry }: { readonly entry: Entry }) {
  if (!isTopFolder(entry.name) || isBucketName(baseNameOf(entry.name))) return null;
  const { unlisted, nameRule } = text.value.actions.buckets;
  const rename = (event: Event) => {
    event.stopPropagation();
    renameForS3(entry);
  };
  return (
    <button
      type="button"
      class="unlisted"
      tabIndex={-1}
      title={nameRule}
      disabled={!canRename([entry])}
      onClick={rename}
    >
      {unlisted}
    </button>
  );
}
