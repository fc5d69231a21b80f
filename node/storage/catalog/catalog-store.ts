/**
 * Implements `CatalogStore` on LevelDB, with a write buffer, a read cache and a checksum on every row. The catalog's
 * state machine reads and writes its rows through this store.
 */

import { admitEvery } from "../../base/bounded-cache.ts";
import { DepositoError } from "../../base/errors.ts";
import { memoryBudgets } from "../../base/memory-budgets.ts";
import { CommandIndex } from "../../catalog/journal/command-index.ts";
import { commandRing } from "../../catalog/journal/ring.ts";
import type { CatalogReader, Write } from "../../catalog/model/types.ts";
import { table } from "../../catalog/tables/key-space.ts";
import { commandJournalRange, isJournalKey, keyText } from "../../catalog/tables/keys.ts";
import { readFailure } from "../disk/disk-errors.ts";
import type { LevelDbStore } from "../disk/leveldb-store.ts";
import { LevelDbClosedError, type LevelDbReader, type Row } from "../disk/storage-disk.ts";
import type { CatalogSnapshot, CatalogStore } from "../types.ts";
import { markersStart, verifyMarkers } from "./batch-markers.ts";
import { encodeBatch, verifyChecksum } from "./row-checksums.ts";

const maxAbsentKeys = 4096;

/** Reads from a LevelDB or a LevelDB snapshot, and verifies the checksum of each value. */
export class VerifiedReader implements CatalogReader {
  readonly #path: string;
  readonly #rows: LevelDbReader;

  constructor(path: string, rows: LevelDbReader) {
    this.#path = path;
    this.#rows = rows;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    let stored: Uint8Array | undefined;
    try {
      stored = this.#rows.get(key);
    } catch (error) {
      throw this.#failure(error);
    }
    return stored === undefined ? undefined : verifyChecksum(key, stored);
  }

  async range(bounds: Parameters<CatalogReader["range"]>[0]) {
    const before = Buffer.compare(bounds.before, markersStart) > 0 ? markersStart : bounds.before;
    if (bounds.limit <= 0 || Buffer.compare(bounds.from, before) >= 0) return [];
    try {
      const rows = await this.#rows.first({ from: bounds.from, before }, bounds.limit, bounds.groups);
      return rows.map(({ key, value }) => ({ key, value: verifyChecksum(key, value) }));
    } catch (error) {
      throw this.#failure(error);
    }
  }

  #failure(error: unknown): Error {
    if (error instanceof LevelDbClosedError)
      return new DepositoError(
        "no-quorum",
        "the catalog was closed during the read, because the node is stopping or installing a snapshot; retry the request",
        { cause: error },
      );
    return readFailure(this.#path, error, "catalog-damaged");
  }
}

/**
 * One generation of the catalog in LevelDB.
 *
 *   put ──► #pending ──► #writing, one batch at a time ──► LevelDB
 *             └ rows are read from memory until LevelDB has them
 */
export class CatalogStoreOnDisk implements CatalogStore {
  readonly commands = new CommandIndex();
  readonly #db: LevelDbStore;
  readonly #reader: VerifiedReader;
  readonly #fileRows = new RowCache(() => memoryBudgets().cachedRows);
  /** Apart, so that reading many files does not push out what every request needs, and what was compiled from it. */
  readonly #settingRows = new RowCache(() => memoryBudgets().cachedSettingRows);
  /** A negative cache of keys that LevelDB does not have, because a coordinator looks up a new name several times. */
  readonly #absent = new Set<string>();
  #pending = new Map<string, Write>();
  #writing: ReadonlyMap<string, Write> = new Map();
  /** Resolves when the last queued batch is written. */
  #queue: Promise<unknown> = Promise.resolve();
  #batches: number;

  private constructor(db: LevelDbStore, reader: VerifiedReader, batches: number, commands: readonly Row[]) {
    this.#db = db;
    this.#reader = reader;
    this.#batches = batches;
    for (const { key, value } of commands) this.commands.onWrite(key, value);
  }

  /**
   * Takes ownership of an open LevelDB.
   * @throws {DepositoError} `catalog-damaged` if a batch is missing or a row of the command journal is damaged.
   */
  static async fromDatabase(db: LevelDbStore): Promise<CatalogStoreOnDisk> {
    const batches = await verifyMarkers(db);
    const reader = new VerifiedReader(db.path, db);
    const commands = await reader.range({ ...commandJournalRange, limit: commandRing.slots });
    return new CatalogStoreOnDisk(db, reader, batches, commands);
  }

  get(key: Uint8Array, text = keyText(key)): Uint8Array | undefined {
    const cache = this.#cacheOf(key);
    const cached = cache.get(text);
    if (cached !== undefined) return cached;
    const put = this.#pending.get(text) ?? this.#writing.get(text);
    if (put !== undefined) return put.value;
    if (this.#absent.has(text)) return undefined;
    const value = this.#reader.get(key);
    if (value === undefined) this.#cacheAbsent(text);
    // Journal rows are not cached: they are large, and are read only once per cycle of the ring buffer.
    else if (!isJournalKey(key)) cache.offer(text, value);
    return value;
  }

  async range(bounds: Parameters<CatalogReader["range"]>[0]) {
    await this.#flush();
    return this.#reader.range(bounds);
  }

  put(writes: readonly Write[]): void {
    for (const write of writes) {
      const { key, value, isNew, text = keyText(key) } = write;
      this.#pending.set(text, write);
      this.commands.onWrite(key, value);
      this.#absent.delete(text);
      // A new row cannot be in the cache.
      if (isNew !== true) this.#cacheOf(key).update(text, value);
    }
  }

  async write(writes: readonly Write[], options: { readonly sync: boolean }): Promise<void> {
    this.put(writes);
    await this.#serialize(() => this.#writeBatch());
    if (options.sync) await this.#db.sync();
  }

  async eraseDeleted(signal: AbortSignal): Promise<boolean> {
    await this.#flush();
    return this.#db.eraseDeleted(signal);
  }

  async snapshot(): Promise<CatalogSnapshot> {
    await this.#flush();
    const snapshot = this.#db.snapshot();
    const reader = new VerifiedReader(this.#db.path, snapshot);
    return {
      get: (key) => reader.get(key),
      range: (bounds) => reader.range(bounds),
      close: () => snapshot.close(),
    };
  }

  /** Flushes and closes the store. Reads in flight fail. */
  async close(): Promise<void> {
    // If the flush fails, the next start replays the log.
    await this.#flush().catch(() => undefined);
    await this.#db.close();
  }

  #cacheOf(key: Uint8Array): RowCache {
    return (key[0] ?? 0) < table.file ? this.#settingRows : this.#fileRows;
  }

  #cacheAbsent(key: string): void {
    if (this.#absent.size >= maxAbsentKeys) this.#absent.clear();
    this.#absent.add(key);
  }

  /** Resolves when LevelDB has every row that was `put` so far. */
  async #flush(): Promise<void> {
    if (this.#pending.size === 0 && this.#writing.size === 0) return;
    await this.#serialize(async () => this.#pending.size > 0 && (await this.#writeBatch()));
  }

  /** Writes one batch at a time, because concurrent batches could be reordered. */
  #serialize(work: () => Promise<unknown>): Promise<unknown> {
    const done = this.#queue.then(work);
    // A failure stays in the queue, so all later writes and range reads fail too.
    this.#queue = done;
    done.catch(() => undefined);
    return done;
  }

  /** Writes all pending rows as one batch, with a batch marker. */
  async #writeBatch(): Promise<void> {
    this.#writing = this.#pending;
    this.#pending = new Map();
    this.#batches += 1;
    await this.#db.write(encodeBatch(this.#writing.values(), this.#batches), { sync: false });
    this.#writing = new Map();
  }
}

// An approximate LRU cache of catalog rows, which the catalog store keeps in front of LevelDB. It uses two maps: when
// the young map is full, it replaces the old one, and a hit in the old map promotes the row.
//
// If few rows are promoted, the readers need more rows than fit, as thousands of tenants do. Most rows then enter only
// a small third map, which lasts for a few requests. They are freed young, which costs the garbage collector far less.

/** A larger value counts as several rows, which bounds the cache's memory. */
const bytesPerRow = 4096;
/** Larger values are read from LevelDB each time. The row of a bucket with the largest policy is read for every file. */
const maxValueBytes = 131_072;
const maxPassingRows = 64;

/**
 * The single writer updates the cache on each write. A read that races with a write may return the old or the new
 * value, but the cache is correct once the write is done. Values are shared, so callers must not modify them.
 */
export class RowCache {
  #young = new Map<string, Uint8Array>();
  #old = new Map<string, Uint8Array>();
  /** The further rows that the large values in the young map count as. */
  #extraRows = 0;
  #passing = new Map<string, Uint8Array>();
  #promotions = 0;
  #offers = 0;
  #isSelective = false;
  readonly #maxRows: () => number;

  constructor(maxRows: () => number) {
    this.#maxRows = maxRows;
  }

  get(key: string): Uint8Array | undefined {
    const young = this.#young.get(key);
    if (young !== undefined) return young;
    const old = this.#old.get(key);
    if (old === undefined) return this.#passing.get(key);
    this.#promotions += 1;
    this.set(key, old);
    return old;
  }

  /** For a row that had to be read from the disk. */
  offer(key: string, value: Uint8Array): void {
    if (!this.#isSelective || value.byteLength >= bytesPerRow || ++this.#offers % admitEvery === 0) {
      this.set(key, value);
      return;
    }
    if (this.#passing.size >= maxPassingRows) this.#passing = new Map();
    this.#passing.set(key, value);
  }

  set(key: string, value: Uint8Array): void {
    if (value.byteLength > maxValueBytes) return;
    if (this.#young.size + this.#extraRows >= this.#maxRows() / 2) {
      const misses = this.#isSelective ? this.#offers : this.#young.size - this.#promotions;
      this.#isSelective = this.#old.size > 0 && this.#promotions < misses / 4;
      this.#promotions = this.#offers = 0;
      this.#old = this.#young;
      this.#young = new Map();
      this.#extraRows = 0;
    }
    this.#extraRows += Math.floor(value.byteLength / bytesPerRow);
    this.#young.set(key, value);
  }

  /** Updates a row only if it is cached. An undefined `value` means that the row was deleted. */
  update(key: string, value: Uint8Array | undefined): void {
    this.#passing.delete(key);
    const isCached = this.#young.has(key) || this.#old.has(key);
    if (!isCached) return;
    this.#old.delete(key);
    if (value === undefined || value.byteLength > maxValueBytes) {
      this.#young.delete(key);
      return;
    }
    // Copy the value, because it may be a slice that would keep a large buffer alive.
    const copy = Buffer.allocUnsafeSlow(value.byteLength);
    copy.set(value);
    // Overwrite in place: repeatedly deleting and re-adding hot keys slows the map down.
    this.set(key, copy);
  }
}
