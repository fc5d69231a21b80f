/**
 * Implements the LevelDB operations of `StorageDisk` with the `level` package; no other file opens LevelDB. It adds the
 * integrity checks and syncs that LevelDB omits, and translates LevelDB's errors.
 */

import { mkdir } from "node:fs/promises";
import { dirname } from "node:path";
import { Level } from "level";
import { systemClock } from "../../base/clock.ts";
import type { KeyGroups, Write } from "../../catalog/model/types.ts";
import { syncDirectory } from "../disk/directories.ts";
import {
  type KeyRange,
  LevelDbClosedError,
  LevelDbDamagedError,
  type LevelDbHandle,
  LevelDbLockedError,
  type LevelDbMemory,
  type LevelDbReader,
  type LevelDbSnapshot,
  type Row,
  systemErrorCode,
} from "../disk/storage-disk.ts";
import { type ErasableDatabase, LevelDbEraser } from "./leveldb-erasure.ts";
import { firstRowsOfGroups } from "./leveldb-groups.ts";
import { TableChecker } from "./leveldb-table-checker.ts";
import { requireReadableWals, syncWals } from "./leveldb-wal.ts";
import { systemFiles } from "./system-files.ts";

type Resource = Parameters<Level["attachResource"]>[0];

class Database extends Level<Uint8Array, Uint8Array> implements ErasableDatabase {
  /** The types of `level` omit what browsers lack. */
  declare readonly compactRange: ErasableDatabase["compactRange"];
  readonly openResources = new Set<Resource>();

  override attachResource(resource: Resource): void {
    super.attachResource(resource);
    this.openResources.add(resource);
  }

  override detachResource(resource: Resource): void {
    super.detachResource(resource);
    this.openResources.delete(resource);
  }
}

type DatabaseSnapshot = ReturnType<Database["snapshot"]>;

/** A compaction rewrites up to 25 tables at once, which must fit into a disk reserve of 128 MiB. */
const tableBytes = 4 << 20;
/** These hold the rows of some 20 million files. LevelDB would reopen further tables for each read. */
const maxOpenTables = 2500;

/**
 * Implements `StorageDisk.createLevelDb`, and syncs the new folder and its parent. Creating is separate from opening
 * because LevelDB would otherwise silently replace a database whose `CURRENT` file is missing with an empty one.
 */
export async function createDatabase(path: string, memory: LevelDbMemory, clock = systemClock): Promise<LevelDbHandle> {
  await mkdir(path);
  const database = await start(
    path,
    memory,
    { createIfMissing: true, errorIfExists: true },
    new TableChecker(path, clock),
  );
  await syncDirectory(systemFiles, path);
  await syncDirectory(systemFiles, dirname(path));
  return database;
}

/**
 * Implements `StorageDisk.openLevelDb`. Tables are verified before opening, except those verified in an earlier run,
 * which are rechecked in the background during the first minutes.
 */
export async function openDatabase(path: string, memory: LevelDbMemory, clock = systemClock): Promise<LevelDbHandle> {
  const tables = await TableChecker.checkBeforeOpen(path, clock);
  await requireReadableWals(path);
  const database = await start(path, memory, { createIfMissing: false, errorIfExists: false }, tables);
  tables.start();
  return database;
}

/** Opens or creates a LevelDB. Only for the lock, which has no data to lose. */
export async function openOrCreateDatabase(path: string, memory: LevelDbMemory): Promise<LevelDbHandle> {
  return start(path, memory, { createIfMissing: true, errorIfExists: false });
}

async function start(
  path: string,
  { writeBufferBytes, cacheBytes }: LevelDbMemory,
  openOptions: { readonly createIfMissing: boolean; readonly errorIfExists: boolean },
  tables?: TableChecker,
): Promise<LevelDbHandle> {
  const database = new Database(path, {
    keyEncoding: "view",
    valueEncoding: "view",
    // Rows are mostly digests and ids, and an uncompressed table can be checked without LevelDB.
    compression: false,
    writeBufferSize: writeBufferBytes,
    cacheSize: cacheBytes,
    maxFileSize: tableBytes,
    maxOpenFiles: maxOpenTables,
    ...openOptions,
  });
  try {
    await database.open();
  } catch (error) {
    throw openFailure(path, error instanceof Error && error.cause !== undefined ? error.cause : error);
  }
  return new LevelDbDatabase(path, database, tables);
}

/** Every failure to lock has the code `LEVEL_LOCKED`. Only EAGAIN and EACCES, or Windows' `LockFile`, mean a holder. */
const heldLock = /(already held by process|Resource temporarily unavailable|Permission denied)$|IO error: LockFile /;

// Classify by message text: LevelDB uses one code for both "no such file" and "no space left", and only the first means
// that data is lost.
function openFailure(path: string, cause: unknown): unknown {
  const message = `${path}: ${String(cause)}`;
  if (systemErrorCode(cause) === "LEVEL_LOCKED") {
    if (!heldLock.test(message)) return cause;
    const holder = message.includes("already held by process") ? "this process" : "another process";
    return new LevelDbLockedError(path, holder, { cause });
  }
  const isMissing = /No such file|does not exist/.test(message);
  return systemErrorCode(cause) === "LEVEL_CORRUPTION" || isMissing
    ? new LevelDbDamagedError(message, { cause })
    : cause;
}

const closedCodes: readonly (string | undefined)[] = [
  "LEVEL_DATABASE_NOT_OPEN",
  "LEVEL_ITERATOR_NOT_OPEN",
  "LEVEL_SNAPSHOT_NOT_OPEN",
];

function readFailure(error: unknown): unknown {
  return closedCodes.includes(systemErrorCode(error)) ? new LevelDbClosedError(String(error), { cause: error }) : error;
}

class DatabaseReader implements LevelDbReader {
  readonly #database: Database;
  readonly #snapshot: DatabaseSnapshot | undefined;
  readonly #tables: TableChecker | undefined;

  constructor(database: Database, snapshot: DatabaseSnapshot | undefined, tables: TableChecker | undefined) {
    this.#database = database;
    this.#snapshot = snapshot;
    this.#tables = tables;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#requireIntact();
    this.#tables?.noteUse();
    try {
      // Without options `level` takes a faster path.
      return this.#snapshot === undefined
        ? this.#database.getSync(key)
        : this.#database.getSync(key, { snapshot: this.#snapshot });
    } catch (error) {
      throw readFailure(error);
    }
  }

  async *rows(range: KeyRange, groupBytes: number): AsyncGenerator<readonly Row[]> {
    const iterator = this.#iterator(range, { highWaterMarkBytes: groupBytes });
    try {
      // Scan to the very end, where LevelDB reports the blocks that it skipped because it could not decode them.
      for (;;) {
        const group = await iterator.nextv(1000);
        if (group.length === 0) return;
        yield group.map(([key, value]) => ({ key, value }));
      }
    } catch (error) {
      throw readFailure(error);
    } finally {
      await iterator.close();
    }
  }

  async first(range: KeyRange, limit: number, groups?: KeyGroups): Promise<readonly Row[]> {
    const grouped = groups === undefined ? undefined : await this.#firstOfGroups(range, limit, groups);
    if (grouped !== undefined) return grouped;
    const maxRows = Math.max(2, limit);
    const iterator = this.#iterator(range, { limit: maxRows, highWaterMarkBytes: 1 << 20 });
    try {
      const rows: Row[] = [];
      for (let isLast = false; !isLast;) {
        isLast = rows.length === maxRows - 1;
        // LevelDB reports skipped unreadable tables and blocks only when the iterator reaches its end, which is just
        // past the page's last row. Fetch that row with `next`, which reads ahead and so reaches the end.
        const group = isLast ? [await iterator.next()] : await iterator.nextv(maxRows - 1 - rows.length);
        if (group.length === 0) break;
        for (const entry of group) if (entry !== undefined) rows.push({ key: entry[0], value: entry[1] });
      }
      return rows.slice(0, limit);
    } catch (error) {
      throw readFailure(error);
    } finally {
      await iterator.close();
    }
  }

  async #firstOfGroups(range: KeyRange, limit: number, groups: KeyGroups): Promise<readonly Row[] | undefined> {
    this.#requireIntact();
    try {
      await using ownSnapshot = this.#snapshot === undefined ? this.#database.snapshot() : undefined;
      return await firstRowsOfGroups(this.#database, {
        ...range,
        limit,
        groups,
        snapshot: this.#snapshot ?? ownSnapshot,
      });
    } catch (error) {
      throw readFailure(error);
    }
  }

  #requireIntact(): void {
    if (this.#tables?.damage !== undefined) throw new LevelDbDamagedError(this.#tables.damage);
  }

  #iterator(range: KeyRange, options: { readonly limit?: number; readonly highWaterMarkBytes: number }) {
    this.#requireIntact();
    try {
      const snapshot = this.#snapshot;
      return this.#database.iterator({ gte: range.from, lt: range.before, snapshot, ...options });
    } catch (error) {
      throw readFailure(error);
    }
  }
}

class LevelDbDatabase extends DatabaseReader implements LevelDbHandle {
  readonly #path: string;
  readonly #eraser: LevelDbEraser;
  readonly #database: Database;
  readonly #tables: TableChecker | undefined;

  constructor(path: string, database: Database, tables: TableChecker | undefined) {
    super(database, undefined, tables);
    this.#path = path;
    this.#eraser = new LevelDbEraser(database);
    this.#database = database;
    this.#tables = tables;
  }

  async write(writes: readonly Write[], options: { readonly sync: boolean }): Promise<void> {
    while (this.#eraser.writePause !== undefined) await this.#eraser.writePause;
    this.#tables?.noteUse();
    // Fill the native batch row by row, because passing an array of operations costs 50 % more.
    const batch = this.#database.batch();
    for (const { key, value } of writes) {
      if (value === undefined) batch.del(key);
      else batch.put(key, value);
    }
    try {
      await batch.write({ sync: options.sync });
    } catch (error) {
      // A compaction has met a damaged table, so the next opening must verify them all.
      if (this.#tables !== undefined && systemErrorCode(error) === "LEVEL_CORRUPTION")
        this.#tables.damage = String(error);
      throw error;
    }
  }

  sync(): Promise<void> {
    return syncWals(this.#path);
  }

  eraseDeleted(signal: AbortSignal): Promise<boolean> {
    return this.#eraser.eraseDeleted(signal, this.#tables);
  }

  snapshot(): LevelDbSnapshot {
    const snapshot = this.#database.snapshot();
    const reader = new DatabaseReader(this.#database, snapshot, this.#tables);
    return {
      get: (key) => reader.get(key),
      rows: (range, groupBytes) => reader.rows(range, groupBytes),
      first: (range, limit, groups) => reader.first(range, limit, groups),
      close: () => snapshot.close(),
    };
  }

  async close(): Promise<void> {
    await this.#tables?.close();
    await this.#database.close();
  }
}
