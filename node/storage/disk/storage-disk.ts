import type { Write } from "../../catalog/model/types.ts";

/**
 * All that this folder needs of the operating system and of LevelDB, as one interface.
 *
 *   data directory · hard state · log store · catalog store · blob store          run unchanged over either
 *   ───────────────────────────── StorageDisk ─────────────────────────────
 *   `systemDisk` (system/system-disk.ts)      │  the simulator's disk, in memory: it forgets, tears, fails, fills and flips
 *   node:fs, LevelDB and its files     │
 *
 * Files reject with the system's own error, which `systemErrorCode` classifies. What was written is durable only behind a sync:
 * bytes behind `syncFile`, names behind `syncDirectory`.
 */
export interface StorageDisk {
  /** A new file, for writing; rejects with `EEXIST` when it is there already. */
  create(path: string): Promise<number>;
  /** A file that exists, or a directory for reading; `update` reads and writes, `synced` is for `writeSynced` alone. */
  open(path: string, access: "read" | "update" | "synced"): Promise<number>;
  /** Writes all of `parts`, one behind the other, from `position` on. */
  write(fd: number, parts: readonly Uint8Array[], position: number): Promise<void>;
  /** `write` and `syncFile` in one step, for callers that treat a failure of either alike. */
  writeSynced(fd: number, parts: readonly Uint8Array[], position: number): Promise<void>;
  /** Fills `into` from `position` on, or less when the file ends; how many bytes were read. */
  read(fd: number, into: Buffer, position: number): Promise<number>;
  /** Length of an open file. */
  sizeOf(fd: number): number;
  /** Length of a file; undefined when there is none. */
  sizeAt(path: string): Promise<number | undefined>;
  /** Syncs the bytes and whatever is needed to find them (fdatasync). */
  syncFile(fd: number): Promise<void>;
  /** Syncs the names in an open directory. */
  syncDirectory(fd: number): Promise<void>;
  close(fd: number): void;

  /** Names in a directory, in no order. */
  names(path: string): Promise<readonly string[]>;
  /** Fine if it is there already. */
  makeDirectory(path: string): Promise<void>;
  /** Removes a directory, or a LevelDB, with everything in it; fine if it is not there. */
  removeTree(path: string): Promise<void>;
  /** Replaces the file that has the new name. */
  rename(from: string, to: string): Promise<void>;
  /** Gives a file a second name, which must be free. Not every file system can, and none across mounts. */
  link(from: string, to: string): Promise<void>;
  /** Whether there was such a file. */
  unlink(path: string): Promise<boolean>;
  /** The room on the file system of `path`. */
  space(path: string): Promise<DiskSpace>;

  /**
   * Locks the folder `path`, which is made with its parents where it is missing, until release or the end of this process.
   * @throws {LevelLockedError} when it is locked already
   */
  lock(path: string): Promise<DiskLock>;

  /** Creates a LevelDB where there is nothing; it and its name are durable when it resolves. */
  createLevelDb(path: string, memory: LevelDbMemory): Promise<LevelDbHandle>;
  /** What a LevelDB takes on the disk. */
  levelDbBytes(path: string): Promise<number>;
  /**
   * Cuts the write-ahead log of a LevelDB that is not open at the first batch that a crash left damaged or incomplete. It
   * then opens with the state after one of its batches, the last synced one or a later. Undefined: nothing had to be cut.
   */
  repairLevelDb(path: string): Promise<WalTruncation | undefined>;
  /**
   * Opens a LevelDB that exists. Without `repairLevelDb` before, batches that were not synced may be missing in the middle.
   * @throws {LevelDamagedError} and {LevelLockedError}; anything else says nothing about its content.
   */
  openLevelDb(path: string, memory: LevelDbMemory): Promise<LevelDbHandle>;
}

export interface DiskSpace {
  /** What an unprivileged process may still write; 0 when inodes are short. */
  readonly freeBytes: number;
  readonly totalBytes: number;
}

/** What one LevelDB may take, in bytes; a write buffer may be held twice. */
export interface LevelDbMemory {
  readonly writeBufferBytes: number;
  readonly cacheBytes: number;
}

/** One row, as it lies in LevelDB. */
export interface Row {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** Keys in `[from, before)`, in byte order. */
export interface KeyRange {
  readonly from: Uint8Array;
  readonly before: Uint8Array;
}

/**
 * Reads of a LevelDB, or of a snapshot. Values are not verified: a damaged one may be returned.
 * @throws {LevelClosedError}; LevelDB's own error when it notices damage by itself.
 */
export interface LevelDbReader {
  get(key: Uint8Array): Uint8Array | undefined;
  /**
   * Rows in key order, in groups of about `groupBytes`, all as of the first call. A walk that ends has seen every row that
   * LevelDB can find: its own errors are thrown, not skipped.
   */
  rows(range: KeyRange, groupBytes: number): AsyncGenerator<readonly Row[]>;
  /** At most `limit` first rows of the range. */
  first(range: KeyRange, limit: number): Promise<readonly Row[]>;
}

/** The content at one moment; must be closed. */
export interface LevelDbSnapshot extends LevelDbReader {
  close(): Promise<void>;
}

/** An open LevelDB of raw bytes. */
export interface LevelDbHandle extends LevelDbReader {
  /** All or nothing. With `sync` this write is durable; the ones before it only if each was synced too, else after `sync()`. */
  write(writes: readonly Write[], options: { readonly sync: boolean }): Promise<void>;
  /** Makes every write so far durable. */
  sync(): Promise<void>;
  snapshot(): LevelDbSnapshot;
  /** Ends every read under way. */
  close(): Promise<void>;
}

/** What `repairLevelDb` took away. */
export interface WalTruncation {
  readonly path: string;
  readonly keptBytes: number;
  readonly lostBytes: number;
  readonly finding: string;
  /** Newer files that went with it. */
  readonly removed: readonly string[];
}

export interface DiskLock {
  release(): Promise<void>;
}

/** The files of a LevelDB are damaged, and it must be replaced. A missing one is another error: it may be unmounted. */
export class LevelDbDamagedError extends Error {
  override readonly name = "LevelDamagedError";
}

/** Another handle has the folder open. */
export class LevelDbLockedError extends Error {
  override readonly name = "LevelLockedError";
  readonly holder: "this process" | "another process";

  constructor(path: string, holder: "this process" | "another process", options?: ErrorOptions) {
    super(`${path} is held open by ${holder}`, options);
    this.holder = holder;
  }
}

/** The handle, or the snapshot, was closed by its owner, before the read or during it. */
export class LevelDbClosedError extends Error {
  override readonly name = "LevelClosedError";
}

/** The system's name for what went wrong, such as `ENOSPC`; undefined for an error that is not the system's. */
export function systemErrorCode(error: unknown): string | undefined {
  return error instanceof Error ? (error as NodeJS.ErrnoException).code : undefined;
}
