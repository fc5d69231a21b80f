/** What the list and the grid have in common as a whole: their properties, *Select all*, and sorting. */

import type { SortOrder } from "../../state/files/entries.ts";
import { type Listing, rows, sortOrder } from "../../state/files/listing.ts";
import { canSelect, isEntrySelected, setSelection } from "../../state/files/selection.ts";
import { text } from "../../text/text.ts";

export interface ViewProps {
  readonly shown: Listing;
  /** The name of the file in the details panel. */
  readonly opened: string | undefined;
}

export function SelectAll() {
  const entries = rows.value;
  if (!canSelect) return null;
  return (
    <input
      type="checkbox"
      aria-label={text.value.selection.all}
      checked={entries.length > 0 && entries.every(isEntrySelected)}
      onChange={({ currentTarget }) => setSelection(entries, currentTarget.checked)}
    />
  );
}

/** Returns undefined if the entries are sorted by something else. */
export function directionOf(by: SortOrder["by"]): "ascending" | "descending" | undefined {
  if (sortOrder.value.by !== by) return undefined;
  return sortOrder.value.isReversed ? "descending" : "ascending";
}

/** The first call sorts names ascending, and sizes and times descending. Another call reverses the order. */
export function sortBy(by: SortOrder["by"]): void {
  const current = sortOrder.value;
  sortOrder.value = { by, isReversed: current.by === by ? !current.isReversed : by !== "name" };
  scrollTo(0, 0);
}
