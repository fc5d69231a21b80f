/** The selection in the file list: which files and folders are selected for a batch action, and where the cursor is. */

import { computed, effect, signal } from "@preact/signals";
import { guestLink } from "../guest/credentials.ts";
import { folder } from "../route.ts";
import { owner } from "../session.ts";
import type { Entry } from "./entries.ts";
import { rows } from "./listing.ts";
import { outermost } from "./names.ts";

/** The entity tag of each selected name. A file that is replaced afterwards drops out of the selection. */
const selectedEtags = signal<ReadonlyMap<string, string>>(new Map());
/** The selected entries that are in the current list. Actions never affect entries that a search hides. */
export const selectedEntries = computed(() =>
  selectedEtags.value.size === 0 ? [] : outermost(rows.value.filter(isEntrySelected)),
);
/** The name of the entry last reached by keyboard or mouse. Keyboard navigation continues from there. */
export const cursor = signal<string | undefined>(undefined);
/** The name of the entry at which a Shift selection starts. */
let rangeAnchor: string | undefined;

effect(() => {
  void [folder.value, owner.value];
  selectedEtags.value = new Map();
  cursor.value = undefined;
  rangeAnchor = undefined;
});

/** A link's guest has no actions to select for. */
export const canSelect = guestLink === undefined;

export function isEntrySelected(entry: Entry): boolean {
  return canSelect && selectedEtags.value.get(entry.name) === etagOf(entry);
}

/** Returns what a context menu or a drag on this entry acts on: the selection if it includes the entry, else the entry. */
export function entriesWith(entry: Entry): readonly Entry[] {
  return isEntrySelected(entry) ? selectedEntries.value : [entry];
}

function etagOf(entry: Entry): string {
  return entry.type === "file" ? entry.etag : "";
}

/** Moves the cursor to an entry, and makes that entry the anchor of the next range selection. */
export function moveCursor({ name }: Entry): void {
  cursor.value = name;
  rangeAnchor = name;
}

/** Replaces the selection with the range from the anchor to this entry, as Shift does in a file manager. */
export function selectRangeTo({ name }: Entry): void {
  cursor.value = name;
  const indexes = [rangeAnchor, name].map((endpoint) => rows.value.findIndex((entry) => entry.name === endpoint));
  const range = rows.value.slice(Math.max(Math.min(...indexes), 0), Math.max(...indexes) + 1);
  selectedEtags.value = new Map(range.map((entry) => [entry.name, etagOf(entry)]));
}

export function setSelection(entries: readonly Entry[], isSelected: boolean): void {
  const next = new Map(selectedEtags.value);
  for (const entry of entries) {
    if (isSelected) next.set(entry.name, etagOf(entry));
    else next.delete(entry.name);
  }
  selectedEtags.value = next;
}

/** Deselects these names, whether or not they are in the current list. */
export function deselectNames(names: ReadonlySet<string>): void {
  selectedEtags.value = new Map([...selectedEtags.value].filter(([name]) => !names.has(name)));
}
