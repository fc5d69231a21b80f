/** A catalog plus, in memory, changes that are not written to it. */

import { partitionPoint } from "../base/partition-point.ts";
import { CommandIndex } from "../catalog/journal/command-index.ts";
import type { CatalogReader, Write } from "../catalog/model/types.ts";
import { keyAfter, keyText } from "../catalog/tables/keys.ts";
import type { Row } from "../catalog/tables/read-rows.ts";

export class CatalogOverlay implements CatalogReader {
  readonly commands = new CommandIndex();
  readonly #catalog: CatalogReader;
  readonly #changes = new Map<string, Write>();
  #sorted: readonly Write[] | undefined;

  constructor(catalog: CatalogReader, commands: readonly Row[]) {
    this.#catalog = catalog;
    for (const { key, value } of commands) this.commands.onWrite(key, value);
  }

  write(writes: readonly Write[]): void {
    for (const write of writes) {
      this.#changes.set(keyText(write.key), write);
      this.commands.onWrite(write.key, write.value);
    }
    this.#sorted = undefined;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const change = this.#changes.get(keyText(key));
    return change === undefined ? this.#catalog.get(key) : change.value;
  }

  async range({ from, before, limit }: Parameters<CatalogReader["range"]>[0]) {
    const rows: Row[] = [];
    for (let cursor = from; ;) {
      const baseRows = await this.#catalog.range({ from: cursor, before, limit });
      const last = baseRows.length < limit ? undefined : baseRows.at(-1);
      const end = last === undefined ? before : keyAfter(last.key);
      for (const row of mergeRows(baseRows, this.#changesIn(cursor, end))) rows.push(row);
      if (rows.length >= limit || last === undefined) return rows.slice(0, limit);
      cursor = end;
    }
  }

  /** All changes, in key order. */
  changes(): readonly Write[] {
    return (this.#sorted ??= [...this.#changes.values()].sort((a, b) => Buffer.compare(a.key, b.key)));
  }

  #changesIn(from: Uint8Array, before: Uint8Array): readonly Write[] {
    const sorted = this.changes();
    return sorted.slice(lowerBound(sorted, from), lowerBound(sorted, before));
  }
}

/** Returns the index of the first write whose key is ≥ `key`. */
function lowerBound(sorted: readonly Write[], key: Uint8Array): number {
  return partitionPoint(sorted, (write) => Buffer.compare(write.key, key) < 0);
}

/** Applies `changes` to `rows`. Both must be in key order and cover the same range. */
function mergeRows(rows: readonly Row[], changes: readonly Write[]): readonly Row[] {
  if (changes.length === 0) return rows;
  const byKey = new Map(rows.map((row) => [keyText(row.key), row]));
  for (const { key, value } of changes) {
    if (value === undefined) byKey.delete(keyText(key));
    else byKey.set(keyText(key), { key, value });
  }
  return [...byKey.values()].sort((a, b) => Buffer.compare(a.key, b.key));
}
