import { computed, effect, signal } from "@preact/signals";
import { folder } from "../route.ts";
import { owner } from "../session.ts";
import type { Entry } from "./entries.ts";
import { rows } from "./listing.ts";

// The files and folders of the list that were chosen, to do something with all of them.

/** Entity tags by name, because a file that was replaced since was not the one that was chosen. */
const selectedEtags = signal<ReadonlyMap<string, string>>(new Map());
/** The chosen ones that the list shows: nothing happens to what is out of sight. */
export const selectedEntries = computed(() =>
  selectedEtags.value.size === 0 ? [] : rows.value.filter(isEntrySelected),
);
/** The name that was reached last, with the keys or the mouse: there the keys go on. */
export const cursor = signal<string | undefined>(undefined);
/** The name from which Shift chooses. */
let rangeAnchor: string | undefined;

effect(() => {
  void [folder.value, owner.value];
  selectedEtags.value = new Map();
  cursor.value = undefined;
  rangeAnchor = undefined;
});

export function isEntrySelected(entry: Entry): boolean {
  return selectedEtags.value.get(entry.name) === etagOf(entry);
}

function etagOf(entry: Entry): string {
  return entry.type === "file" ? entry.etag : "";
}

/** Goes to an entry, where the next range begins. */
export function moveCursor({ name }: Entry): void {
  cursor.value = name;
  rangeAnchor = name;
}

/** Chooses what lies between the entry where the range begins and this one, and nothing else, as Shift does in a file manager. */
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

/** They are not chosen any more, whether they are shown or not. */
export function deselectNames(names: ReadonlySet<string>): void {
  selectedEtags.value = new Map([...selectedEtags.value].filter(([name]) => !names.has(name)));
}
