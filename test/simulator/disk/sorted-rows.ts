/** A sorted in-memory key-value map with copy-on-write snapshots. */

import type { KeyRange, Row } from "../../../node/storage/disk/storage-disk.ts";

/** Converts a key to a string that sorts like its bytes. */
export function keyToString(key: Uint8Array): string {
  return Buffer.prototype.latin1Slice.call(key, 0, key.length);
}

export class SortedRows {
  #byKey: Map<string, Row>;
  #keys: string[];
  #shared = false;

  constructor(byKey = new Map<string, Row>(), keys: string[] = []) {
    this.#byKey = byKey;
    this.#keys = keys;
  }

  /** Sorted. */
  get keys(): readonly string[] {
    return this.#keys;
  }

  get(key: string): Row | undefined {
    return this.#byKey.get(key);
  }

  /** Stores a row, or deletes it if `row` is undefined. */
  set(key: string, row: Row | undefined): void {
    if (this.#shared) {
      this.#byKey = new Map(this.#byKey);
      this.#keys = [...this.#keys];
      this.#shared = false;
    }
    if (row === undefined) {
      if (this.#byKey.delete(key)) this.#keys.splice(this.#lowerBound(key), 1);
      return;
    }
    if (!this.#byKey.has(key)) this.#insert(key);
    this.#byKey.set(key, row);
  }

  all(): Iterable<Row> {
    return this.#byKey.values();
  }

  /** The first `limit` rows of the range. */
  range({ from, before }: KeyRange, limit: number): Row[] {
    const rows: Row[] = [];
    const end = keyToString(before);
    for (
      let index = this.#lowerBound(keyToString(from));
      index < this.#keys.length && rows.length < limit;
      index += 1
    ) {
      const key = this.#keys[index] as string;
      if (key >= end) break;
      rows.push(this.#byKey.get(key) as Row);
    }
    return rows;
  }

  /** A copy that shares its rows with this map until this map's next change. */
  snapshot(): SortedRows {
    this.#shared = true;
    return new SortedRows(this.#byKey, this.#keys);
  }

  #insert(key: string): void {
    const last = this.#keys.at(-1);
    if (last === undefined || key > last) this.#keys.push(key);
    else this.#keys.splice(this.#lowerBound(key), 0, key);
  }

  /** The index of the key, or where it would be inserted. */
  #lowerBound(key: string): number {
    let from = 0;
    let to = this.#keys.length;
    while (from < to) {
      const middle = (from + to) >>> 1;
      if ((this.#keys[middle] as string) < key) from = middle + 1;
      else to = middle;
    }
    return from;
  }
}
