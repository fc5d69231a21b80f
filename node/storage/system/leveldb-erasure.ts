/**
 * Removes deleted and replaced values from a LevelDB's files. `compactRange` alone does not do that:
 *
 * - It keeps the values that an open snapshot sees, and the files that an open iterator reads.
 * - It rewrites a table of the deepest level only if a newer write overlaps it. Such a table can hold old values.
 * - It reports no error.
 */

import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { systemClock } from "../../base/clock.ts";
import { sleep } from "../../base/flow/abort.ts";
import { syncDirectory } from "../disk/directories.ts";
import { orMissing } from "../disk/storage-disk.ts";
import { liveFiles } from "./leveldb-manifest.ts";
import type { TableChecker } from "./leveldb-table-checker.ts";
import { tableName, verifyTableFile } from "./leveldb-tables.ts";
import { systemFiles } from "./system-files.ts";

/** A snapshot, an iterator or a batch. */
interface Resource {
  close(): Promise<void>;
}

export interface ErasableDatabase {
  readonly location: string;
  readonly openResources: ReadonlySet<Resource>;
  getSync(key: Uint8Array): Uint8Array | undefined;
  put(key: Uint8Array, value: Uint8Array): Promise<void>;
  del(key: Uint8Array): Promise<void>;
  /** Both keys are included, and the write buffer is flushed first. */
  compactRange(first: Uint8Array, last: Uint8Array): Promise<void>;
}

const pollMs = 10;
const maxReaderWaitMs = 10_000;
/** Each step also rewrites the upper levels, which other writes keep filling. A node that stops waits for one step. */
const tablesPerStep = 16;
const noKey = new Uint8Array();

export class LevelDbEraser {
  /** No batch may be started while this is set. */
  writePause: Promise<unknown> | undefined;
  readonly #db: ErasableDatabase;

  constructor(db: ErasableDatabase) {
    this.#db = db;
  }

  /** Implements `LevelDbHandle.eraseDeleted`. LevelDB rewrites a range table by table, so it needs little space. */
  async eraseDeleted(signal: AbortSignal, checker: TableChecker | undefined): Promise<boolean> {
    if (!(await this.#waitForReaders(signal))) return false;
    const earlier = (await readdir(this.#db.location)).filter((name) => /\.(log|ldb)$/.test(name));
    await this.#flush();
    const live = await liveFiles(this.#db.location);
    if (live === undefined) return false;
    const names = [...live.tables.keys()].map(tableName);
    if (!(await this.#areIntact(names, signal, checker))) return false;
    const tables = [...live.tables.values()];
    const starts = tables.map(({ first }) => first).sort((one, other) => one.compare(other));
    const end =
      tables
        .map(({ last }) => last)
        .sort((one, other) => one.compare(other))
        .at(-1) ?? noKey;
    while (starts[0] !== undefined) {
      if (signal.aborted) return false;
      const [start] = starts;
      for (const key of starts.splice(0, tablesPerStep)) await this.#writeAgain(key);
      await this.#db.compactRange(start, starts[0] ?? end);
      if (signal.aborted) return false;
      // Meanwhile LevelDB may have moved a table below the level at which that call ended.
      await this.#db.compactRange(start, starts[0] ?? end);
    }
    if (!(await this.#waitForReaders(signal))) return false;
    await this.#flush();
    // A write fails if a compaction has.
    await this.#writeAgain(end);
    await syncDirectory(systemFiles, this.#db.location);
    return new Set(await readdir(this.#db.location)).isDisjointFrom(new Set([...earlier, ...names]));
  }

  /** Moves the write-ahead log into a table, and deletes the files that nothing reads any more. */
  #flush(): Promise<void> {
    return this.#db.compactRange(noKey, noKey);
  }

  /** A compaction would give a damaged block a valid checksum. */
  async #areIntact(names: readonly string[], signal: AbortSignal, checker: TableChecker | undefined): Promise<boolean> {
    for (const name of names) {
      const damage = await orMissing(verifyTableFile(join(this.#db.location, name)));
      if (checker !== undefined) checker.damage ??= damage;
      if (damage !== undefined || signal.aborted) return false;
    }
    return true;
  }

  /** Writes a key's present state. Other writes wait, or this could undo one of them. */
  async #writeAgain(key: Uint8Array): Promise<void> {
    const pause = Promise.withResolvers<void>();
    this.writePause = pause.promise;
    try {
      // A batch is always being written here, so closing it only waits for that.
      await Promise.all([...this.#db.openResources].filter((each) => "write" in each).map((batch) => batch.close()));
      const value = this.#db.getSync(key);
      await (value === undefined ? this.#db.del(key) : this.#db.put(key, value));
    } finally {
      this.writePause = undefined;
      pause.resolve();
    }
  }

  async #waitForReaders(signal: AbortSignal): Promise<boolean> {
    const resources = [...this.#db.openResources];
    for (let waitedMs = 0; waitedMs < maxReaderWaitMs && !signal.aborted; waitedMs += pollMs) {
      if (!resources.some((each) => this.#db.openResources.has(each))) return true;
      await sleep(systemClock, pollMs, signal);
    }
    return false;
  }
}
