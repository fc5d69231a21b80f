/** Implements `LevelDbHandle` on a simulated LevelDB, with latencies and injected faults. */

import type { Write } from "../../../node/catalog/model/types.ts";
import {
  type KeyRange,
  LevelDbClosedError,
  type LevelDbHandle,
  type LevelDbReader,
  type LevelDbSnapshot,
  type Row,
} from "../../../node/storage/disk/storage-disk.ts";
import type { DiskOperation } from "./disk-latency.ts";
import type { Machine } from "./machine.ts";
import { type SimulatedLevelDb, sizeOfWrites, type WalBatch } from "./simulated-leveldb.ts";
import { keyToString, type SortedRows } from "./sorted-rows.ts";

/** What a LevelDB needs from the session that opened it. */
interface DiskSession {
  readonly machine: Machine;
  readonly isCrashed: boolean;
  perform<T>(work: DiskOperation, effect: () => T): Promise<T>;
  mutate<T>(work: DiskOperation, effect: () => T): Promise<T>;
}

const rowsPerGroup = 1000;

/** Reads rows from a LevelDB or snapshot that may be closed during a read. */
class RowsReader implements LevelDbReader {
  readonly #session: DiskSession;
  readonly #rows: SortedRows;
  readonly #isClosed: () => boolean;

  constructor(session: DiskSession, rows: SortedRows, isClosed: () => boolean) {
    this.#session = session;
    this.#rows = rows;
    this.#isClosed = isClosed;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#assertOpen();
    return this.#rows.get(keyToString(key))?.value;
  }

  async *rows(range: KeyRange, groupBytes: number): AsyncGenerator<readonly Row[]> {
    this.#assertOpen();
    let group: Row[] = [];
    let bytes = 0;
    for (const row of this.#rows.range(range, Number.POSITIVE_INFINITY)) {
      group.push(row);
      bytes += row.key.length + row.value.length;
      if (group.length < rowsPerGroup && bytes < groupBytes) continue;
      yield await this.#session.perform("read", () => this.#rowsIfOpen(group));
      group = [];
      bytes = 0;
    }
    await this.#session.perform("read", () => this.#assertOpen());
    if (group.length > 0) yield group;
  }

  async first(range: KeyRange, limit: number): Promise<readonly Row[]> {
    this.#assertOpen();
    const rows = this.#rows.range(range, limit);
    return this.#session.perform("read", () => this.#rowsIfOpen(rows));
  }

  #rowsIfOpen(rows: readonly Row[]): readonly Row[] {
    this.#assertOpen();
    return rows;
  }

  #assertOpen(): void {
    if (this.#isClosed()) throw new LevelDbClosedError("it was closed");
  }
}

/** Writes, syncs and `close` take effect in the order of the calls. */
export class SimulatedLevelDbHandle implements LevelDbHandle {
  readonly #session: DiskSession;
  readonly #path: string;
  readonly #db: SimulatedLevelDb;
  readonly #rows: SortedRows;
  readonly #reader: RowsReader;
  #isClosed = false;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(session: DiskSession, path: string, db: SimulatedLevelDb) {
    this.#session = session;
    this.#path = path;
    this.#db = db;
    this.#rows = db.rows;
    this.#reader = new RowsReader(session, db.rows, () => this.#isClosed);
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#reader.get(key);
  }

  rows(range: KeyRange, groupBytes: number): AsyncGenerator<readonly Row[]> {
    return this.#reader.rows(range, groupBytes);
  }

  first(range: KeyRange, limit: number): Promise<readonly Row[]> {
    return this.#reader.first(range, limit);
  }

  write(writes: readonly Write[], { sync }: { readonly sync: boolean }): Promise<void> {
    return this.#enqueue(() =>
      sync ? this.#writeSynced(writes) : this.#session.mutate("write", () => this.#applyBatch(writes)),
    );
  }

  sync(): Promise<void> {
    return this.#enqueue(() => this.#runSync((last) => this.#db.syncThrough(last)));
  }

  async eraseDeleted(): Promise<boolean> {
    const obsolete = [...this.#db.obsolete];
    await this.sync();
    await this.#session.perform("table", () => {
      for (const row of obsolete) this.#db.obsolete.delete(row);
    });
    return true;
  }

  snapshot(): LevelDbSnapshot {
    if (this.#isClosed) throw new LevelDbClosedError("it was closed");
    let isClosed = false;
    const reader = new RowsReader(this.#session, this.#rows.snapshot(), () => isClosed || this.#isClosed);
    return {
      get: (key) => reader.get(key),
      rows: (range, groupBytes) => reader.rows(range, groupBytes),
      first: (range, limit) => reader.first(range, limit),
      close: async () => {
        isClosed = true;
      },
    };
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await this.#queue;
    await this.#session.perform("write", () => this.#db.close());
  }

  async #enqueue(work: () => Promise<unknown>): Promise<void> {
    if (this.#isClosed) throw new LevelDbClosedError("it was closed");
    const queued = this.#queue.then(work);
    this.#queue = queued.catch(() => undefined);
    await queued;
  }

  /** The batch enters the log at once and is durable only on completion, so a crash leaves the outcome open. */
  #writeSynced(writes: readonly Write[]): Promise<void> {
    if (this.#session.isCrashed) return this.#session.perform("sync", () => undefined);
    this.#applyBatch(writes);
    return this.#runSync((batch) => this.#db.syncFileOf(batch));
  }

  #runSync(sync: (last: WalBatch) => void): Promise<void> {
    const { faults, events } = this.#session.machine;
    const last = this.#db.lastBatch;
    return this.#session.perform("sync", () => {
      if (faults.take("sync", this.#path)) {
        events.record("sync-failed");
        this.#db.poison();
        throw new Error(`IO error: ${this.#path}: Input/output error`);
      }
      if (last !== undefined) sync(last);
    });
  }

  #applyBatch(writes: readonly Write[]): void {
    const { faults, events, tree, walBytes, witness } = this.#session.machine;
    const failure = faults.take("write", this.#path)
      ? "write-failed"
      : tree.allocate(sizeOfWrites(writes)) > 0 && "disk-full";
    if (failure !== false) {
      events.record(failure);
      this.#db.poison();
      throw new Error(
        `IO error: ${this.#path}: ${failure === "disk-full" ? "No space left on device" : "Input/output error"}`,
      );
    }
    witness.writingRows(this.#path, writes);
    const { fullFile } = this.#db.applyBatch(writes, walBytes);
    if (fullFile === undefined) return;
    void this.#session.perform("table", () => {
      if (!this.#isClosed) this.#db.flush(fullFile);
    });
  }
}
