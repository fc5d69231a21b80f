import { DepositoError } from "../base/errors.ts";
import { CommandIndex } from "../catalog/journal/command-index.ts";
import { commandRing } from "../catalog/journal/ring.ts";
import { everyCommandSlot, isJournalKey, keyText } from "../catalog/keys.ts";
import type { CatalogReader, Write } from "../catalog/types.ts";
import { batchOf, unsealValue } from "./catalog-rows.ts";
import { LevelClosedError, type LevelReader, type Row } from "./disk.ts";
import { readFailure } from "./disk-errors.ts";
import type { LevelStore } from "./level.ts";
import { RowCache } from "./row-cache.ts";
import type { CatalogSnapshot, CatalogStore } from "./types.ts";
import { lastMark, marksStart } from "./write-marks.ts";

const mostAbsent = 4096;

/** Reads a LevelDB, or a snapshot of it, and verifies each value. */
export class VerifiedReader implements CatalogReader {
  readonly #path: string;
  readonly #rows: LevelReader;

  constructor(path: string, rows: LevelReader) {
    this.#path = path;
    this.#rows = rows;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    let sealed: Uint8Array | undefined;
    try {
      sealed = this.#rows.get(key);
    } catch (error) {
      throw this.#failure(error);
    }
    return sealed === undefined ? undefined : unsealValue(key, sealed);
  }

  async range(bounds: { readonly from: Uint8Array; readonly before: Uint8Array; readonly limit: number }) {
    const before = Buffer.compare(bounds.before, marksStart) > 0 ? marksStart : bounds.before;
    if (bounds.limit <= 0 || Buffer.compare(bounds.from, before) >= 0) return [];
    try {
      const rows = await this.#rows.first({ from: bounds.from, before }, bounds.limit);
      return rows.map(({ key, value }) => ({ key, value: unsealValue(key, value) }));
    } catch (error) {
      throw this.#failure(error);
    }
  }

  #failure(error: unknown): Error {
    if (error instanceof LevelClosedError)
      return new DepositoError("no-quorum", "this catalog was closed while it was read", { cause: error });
    return readFailure(this.#path, error, "catalog-damaged");
  }
}

/**
 * One generation of the catalog in LevelDB.
 *
 *   put ──► waiting ──► leaving, one batch at a time ──► LevelDB
 *             └ read from memory until LevelDB has them
 */
export class CatalogStoreOnDisk implements CatalogStore {
  readonly commands = new CommandIndex();
  readonly #level: LevelStore;
  readonly #reader: VerifiedReader;
  readonly #cache = new RowCache();
  /** Keys that LevelDB was just found not to have, because a door checks a new name several times. */
  readonly #absent = new Set<string>();
  #waiting = new Map<string, Write>();
  #leaving: ReadonlyMap<string, Write> = new Map();
  /** Resolves after the last batch. */
  #turn: Promise<unknown> = Promise.resolve();
  #batches: number;

  private constructor(level: LevelStore, reader: VerifiedReader, batches: number, commands: readonly Row[]) {
    this.#level = level;
    this.#reader = reader;
    this.#batches = batches;
    for (const { key, value } of commands) this.commands.written(key, value);
  }

  /** Takes over an open LevelDB. @throws {DepositoError} `catalog-damaged` when a write is missing in it, or a command's row is damaged. */
  static async over(level: LevelStore): Promise<CatalogStoreOnDisk> {
    const batches = await lastMark(level);
    const reader = new VerifiedReader(level.path, level);
    const commands = await reader.range({ ...everyCommandSlot, limit: commandRing.slots });
    return new CatalogStoreOnDisk(level, reader, batches, commands);
  }

  get(key: Uint8Array, text = keyText(key)): Uint8Array | undefined {
    const kept = this.#cache.get(text);
    if (kept !== undefined) return kept;
    const put = this.#waiting.get(text) ?? this.#leaving.get(text);
    if (put !== undefined) return put.value;
    if (this.#absent.has(text)) return undefined;
    const value = this.#reader.get(key);
    if (value === undefined) this.#noteAbsent(text);
    // The journal's rows are large, and read once in each lap of their ring.
    else if (!isJournalKey(key)) this.#cache.keep(text, value);
    return value;
  }

  async range(bounds: { readonly from: Uint8Array; readonly before: Uint8Array; readonly limit: number }) {
    await this.#settled();
    return this.#reader.range(bounds);
  }

  put(writes: readonly Write[]): void {
    for (const write of writes) {
      const { key, value, isNew, text = keyText(key) } = write;
      this.#waiting.set(text, write);
      this.commands.written(key, value);
      this.#absent.delete(text);
      // A new row cannot be in the cache.
      if (isNew !== true) this.#cache.written(text, value);
    }
  }

  async write(writes: readonly Write[], options: { readonly sync: boolean }): Promise<void> {
    this.put(writes);
    await this.#inTurn(() => this.#writeBatch());
    if (options.sync) await this.#level.sync();
  }

  async snapshot(): Promise<CatalogSnapshot> {
    await this.#settled();
    const snapshot = this.#level.snapshot();
    const reader = new VerifiedReader(this.#level.path, snapshot);
    return {
      get: (key) => reader.get(key),
      range: (bounds) => reader.range(bounds),
      close: () => snapshot.close(),
    };
  }

  /** Ends every read under way. */
  async close(): Promise<void> {
    // If this fails, the next start applies the log again.
    await this.#settled().catch(() => undefined);
    await this.#level.close();
  }

  #noteAbsent(key: string): void {
    if (this.#absent.size >= mostAbsent) this.#absent.clear();
    this.#absent.add(key);
  }

  /** Resolves when LevelDB has everything that was put so far. */
  async #settled(): Promise<void> {
    if (this.#waiting.size === 0 && this.#leaving.size === 0) return;
    await this.#inTurn(async () => this.#waiting.size > 0 && (await this.#writeBatch()));
  }

  /** Writes batches one at a time, because two could overtake each other. */
  #inTurn(work: () => Promise<unknown>): Promise<unknown> {
    const done = this.#turn.then(work);
    // After a failed batch nothing is written or read any more.
    this.#turn = done;
    done.catch(() => undefined);
    return done;
  }

  /** Writes everything that was put so far, with a mark. */
  async #writeBatch(): Promise<void> {
    this.#leaving = this.#waiting;
    this.#waiting = new Map();
    this.#batches += 1;
    await this.#level.write(batchOf(this.#leaving.values(), this.#batches), { sync: false });
    this.#leaving = new Map();
  }
}
