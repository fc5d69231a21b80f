import type { Write } from "../../catalog/model/types.ts";
import { classifyDiskError, unreadableAtStartMessage } from "./disk-errors.ts";
import type { FailStop } from "./fail-stop.ts";
import {
  type KeyRange,
  type LevelDbHandle,
  type LevelDbMemory,
  type LevelDbReader,
  type LevelDbSnapshot,
  type Row,
  type StorageDisk,
} from "./storage-disk.ts";

/** How one LevelDB is opened. */
export interface LevelDbOptions {
  readonly path: string;
  readonly memory: LevelDbMemory;
  readonly disk: StorageDisk;
  readonly failStop: FailStop;
  /** All open LevelDBs, which must be closed in the end. */
  readonly openDatabases: Set<LevelDbStore>;
}

/** Creates a LevelDB where there is none; durable when it resolves. @throws {DepositoError} `storage-failed` */
export async function createLevelDb(options: LevelDbOptions): Promise<LevelDbStore> {
  const { path, memory, disk, failStop } = options;
  return new LevelDbStore(await failStop.guard(`creating ${path}`, () => disk.createLevelDb(path, memory)), options);
}

/**
 * Opens a LevelDB that exists.
 * @throws {LevelDamagedError}
 * @throws {DepositoError} `storage-failed` for everything else, such as a full disk, which says nothing about its content.
 */
export async function openLevelDb(options: LevelDbOptions): Promise<LevelDbStore> {
  const { path, memory, disk, failStop } = options;
  failStop.check();
  try {
    return new LevelDbStore(await disk.openLevelDb(path, memory), options);
  } catch (error) {
    if (classifyDiskError(error, "reading") === "corrupt") throw error;
    throw failStop.fail(unreadableAtStartMessage(path), error);
  }
}

/** An open LevelDB. Writes stop for good at the first failure of any write to the same disk. */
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

  first(range: KeyRange, limit: number): Promise<readonly Row[]> {
    return this.#handle.first(range, limit);
  }

  snapshot(): LevelDbSnapshot {
    return this.#handle.snapshot();
  }

  /**
   * All or nothing. With `sync` this write is durable; the ones before it only if each was synced too, else after `sync()`.
   * @throws {DepositoError} `storage-failed`, then and ever after.
   */
  async write(writes: readonly Write[], options: { readonly sync: boolean }): Promise<void> {
    await this.#failStop.guard(`writing ${this.path}`, () => this.#handle.write(writes, options));
  }

  /** Makes every write so far durable. @throws {DepositoError} `storage-failed`, then and ever after. */
  async sync(): Promise<void> {
    await this.#failStop.guard(`syncing ${this.path}`, () => this.#handle.sync());
  }

  async close(): Promise<void> {
    this.#openDatabases.delete(this);
    await this.#handle.close();
  }
}
