import type { FileRecordJson, RecordPage } from "../wire.ts";

/** A group of names that have the delimiter after the prefix, such as a folder. */
export interface CommonPrefix {
  readonly prefix: string;
}

/** The records and prefixes of one page, in name order. */
export function sortedEntries({ records, prefixes }: RecordPage): (FileRecordJson | CommonPrefix)[] {
  const entries = [...records, ...prefixes.map((prefix): CommonPrefix => ({ prefix }))];
  return prefixes.length === 0 ? entries : entries.toSorted((one, other) => compareNames(nameOf(one), nameOf(other)));
}

function nameOf(entry: FileRecordJson | CommonPrefix): string {
  return "prefix" in entry ? entry.prefix : entry.name;
}

/** Compares by code points: the order of the UTF-8 bytes, and not that of JavaScript's strings. */
function compareNames(one: string, other: string): number {
  const others = other[Symbol.iterator]();
  for (const char of one) {
    const difference = (char.codePointAt(0) ?? 0) - (others.next().value?.codePointAt(0) ?? -1);
    if (difference !== 0) return difference;
  }
  return others.next().done === true ? 0 : -1;
}
