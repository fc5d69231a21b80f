/** Merges the files and folders of a listing page into one list in name order, for `DepositoClient.list`. */

import type { FileRecordJson, RecordPage } from "../wire.ts";

/** A folder in a listing: the shared prefix of the names that contain the delimiter after the listed prefix. */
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

/** Compares by code point, which matches UTF-8 byte order. JavaScript's own string order (UTF-16) does not. */
function compareNames(one: string, other: string): number {
  const others = other[Symbol.iterator]();
  for (const char of one) {
    const difference = (char.codePointAt(0) ?? 0) - (others.next().value?.codePointAt(0) ?? -1);
    if (difference !== 0) return difference;
  }
  return others.next().done === true ? 0 : -1;
}
