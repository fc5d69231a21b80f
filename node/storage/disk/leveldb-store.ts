/**
 * Wraps a LevelDB handle so that its writes and syncs are fail-stop (`fail-stop.ts`). The Raft log, the catalog and the
 * segment index create and open their databases through this file.
 */

import type { KeyGroups, Write } from "../../catalog/model/types.ts";
import { classifyDiskError, isLikelyDamage, unreadableAtStartMessage } from "./disk-errors.ts";
import type { FailStop } from "./fail-stop.ts";
import {
  type KeyRange,
  LevelDbDamagedError,
  type LevelDbHandle,
  type LevelDbMemory,
  type LevelDbReader,
  type LevelDbSnapshot,
  type Row,
  type StorageDisk,
} from "./storage-disk.ts";

export interface LevelDbOptions {
  readonly path: string;
  readonly memory: LevelDbMemory;
  readonly disk: StorageDisk;
  readonly failStop: FailStop;
  /** Tracks the open databases, so that all of them can be closed at shutdown. */
  readonly openDatabases: Set<LevelDbStore>;
}

/** Creates a new LevelDB, which is durable when this resolves. @throws {DepositoError} `storage-failed` */
export async function createLevelDb(options: LevelDbOptions): Promise<LevelDbStore> {
  const { path, memory, disk, failStop } = options;
  return new LevelDbStore(await failStop.guard(`creating ${path}`, () => disk.createLevelDb(path, memory)), options);
}

/**
 * Opens an existing LevelDB. With `isReplaceable`, likely damage counts as damage.
 * @throws {LevelDbDamagedError}
 * @throws {DepositoError} `storage-failed` for any other error, such as a full disk. The content may be intact.
 */
export async function openLevelDb(options: LevelDbOptions, { isReplaceable = false } = {}): Promise<LevelDbStore> {
  const { path, memory, disk, failStop } = options;
  failStop.check();
  try {
    return new LevelDbStore(await disk.openLevelDb(path, memory), options);
  } catch (error) {
    if (classifyDiskError(error, "reading") === "corrupt") throw error;
    if (isReplaceable && isLikelyDamage(error)) throw new LevelDbDamagedError(String(error), { cause: error });
    throw failStop.fail(unreadableAtStartMessage(path), error);
  }
}

/** An open LevelDB. It rejects all writes once any write that shares its `FailStop` has failed. */
export class LevelDbStore implements LevelDbReader {
  readonly path: string;
  readonly #handle: LevelDbHandle;
  readonly #failStop: FailStop;
  readonly #openDatabases: Set<LevelDbStore>;

  constructor(handle: LevelDbHandle, options: LevelDbOptions) {
    this.path = options.path;
    this.#handle = handle;
    this.#failStop = options.failStop;
    this.#openDatabases = options.openDatabases;
    this.#openDatabases.add(this);
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#handle.get(key);
  }

  rows(range: KeyRange, groupBytes: number): AsyncGenerator<readonly Row[]> {
    return this.#handle.rows(range, groupBytes);
  }

  first(range: KeyRange, limit: number, groups?: KeyGroups): Promise<readonly Row[]> {
    return this.#handle.first(range, limit, groups);
  }

  snapshot(): LevelDbSnapshot {
    return this.#handle.snapshot();
  }

  /**
   * Writes atomically. With `sync`, this write is durable, but earlier unsynced writes still need a call to `sync()`.
   * @throws {DepositoError} `storage-failed`, from this and every later call.
   */
  write(writes: readonly Write[], options: { readonly sync: boolean }): Promise<void> {
    return this.#failStop.guard(`writing ${this.path}`, () => this.#handle.write(writes, options));
  }

  /** Makes all earlier writes durable. @throws {DepositoError} `storage-failed`, from this and every later call. */
  async sync(): Promise<void> {
    await this.#failStop.guard(`syncing ${this.path}`, () => this.#handle.sync());
  }

  /** See `LevelDbHandle.eraseDeleted`. Syncs first. @throws {DepositoError} `storage-failed` */
  async eraseDeleted(signal: AbortSignal): Promise<boolean> {
    await this.sync();
    return this.#failStop.guard(`compacting ${this.path}`, () => this.#handle.eraseDeleted(signal));
  }

  async close(): Promise<void> {
    this.#openDatabases.delete(this);
    await this.#handle.close();
  }
}
