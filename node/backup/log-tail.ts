/**
 * Applies the remaining log entries of a stopped node to an in-memory overlay of its catalog, so that a backup taken
 * from its data directory includes the latest changes.
 */

import { logIndex } from "../base/ids.ts";
import { partitionPoint } from "../base/partition-point.ts";
import { applyEntries, type CatalogMeta, readMeta } from "../catalog/apply/apply.ts";
import { CommandIndex } from "../catalog/journal/command-index.ts";
import { commandRing } from "../catalog/journal/ring.ts";
import type { CatalogReader, Write } from "../catalog/model/types.ts";
import { commandJournalRange, keyAfter, keyText } from "../catalog/tables/keys.ts";
import type { Row } from "../catalog/tables/read-rows.ts";
import type { Entry } from "../raft/types.ts";
import type { LogStore } from "../storage/types.ts";

const readBytes = 1 << 20;

/**
 * Returns the catalog as if the whole log were committed. Nothing is written to disk, because the node may still rejoin
 * its cluster, which may overwrite the last entries.
 *
 * The result contains every acknowledged change that reached this node, and possibly changes whose clients got no
 * response. `committed` is the state at the last entry that is known to be committed.
 */
export async function withLogTail(
  catalog: CatalogReader,
  log: LogStore,
): Promise<{ readonly view: CatalogReader; readonly committed: CatalogMeta }> {
  const overlay = new CatalogOverlay(
    catalog,
    await catalog.range({ ...commandJournalRange, limit: commandRing.slots }),
  );
  let meta: CatalogMeta = readMeta(catalog);
  const applyThrough = async (last: number): Promise<CatalogMeta> => {
    for (;;) {
      const read: readonly Entry[] = await log.read(logIndex(meta.applied.index + 1), readBytes);
      const entries = read.filter(({ index }) => index <= last);
      if (entries.length === 0) return meta;
      const applied = applyEntries(overlay, meta, entries);
      overlay.write(applied.writes);
      meta = applied.meta;
    }
  };
  const committed = await applyThrough(log.recovered.commitIndex);
  await applyThrough(Number.POSITIVE_INFINITY);
  return { view: overlay, committed };
}

/** A catalog plus, in memory, the changes of the log entries that it has not applied. */
class CatalogOverlay implements CatalogReader {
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
    for (let cursor = from; ; ) {
      const baseRows = await this.#catalog.range({ from: cursor, before, limit });
      const last = baseRows.length < limit ? undefined : baseRows.at(-1);
      const end = last === undefined ? before : keyAfter(last.key);
      for (const row of mergeRows(baseRows, this.#changesIn(cursor, end))) rows.push(row);
      if (rows.length >= limit || last === undefined) return rows.slice(0, limit);
      cursor = end;
    }
  }

  #changesIn(from: Uint8Array, before: Uint8Array): readonly Write[] {
    this.#sorted ??= [...this.#changes.values()].sort((a, b) => Buffer.compare(a.key, b.key));
    return this.#sorted.slice(lowerBound(this.#sorted, from), lowerBound(this.#sorted, before));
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
