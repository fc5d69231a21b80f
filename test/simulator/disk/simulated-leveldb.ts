/** Models a LevelDB's tables and write-ahead log, and what they lose in a crash. */

import type { Random } from "../../../node/base/clock.ts";
import type { Write } from "../../../node/catalog/model/types.ts";
import type { Row, WalTruncation } from "../../../node/storage/disk/storage-disk.ts";
import { keyToString, SortedRows } from "./sorted-rows.ts";

/** One batch in the write-ahead log. */
export interface WalBatch {
  readonly changes: readonly {
    readonly key: string;
    readonly before: Row | undefined;
    readonly after: Row | undefined;
  }[];
  /** The sequence number of the batch. */
  readonly number: number;
  readonly bytes: number;
  /** The number of the log file that holds the batch. */
  readonly file: number;
  state: "taken" | "synced" | "condemned" | "damaged" | "lost";
}

/** What a LevelDB lost in a power cut. */
export interface BatchLoss {
  readonly batches: number;
  readonly isHole: boolean;
}

/**
 * An open or closed LevelDB. Its tables are the rows without the changes in the write-ahead log:
 *
 *   tables ── batch ── batch │ batch ── batch     │ a new log file starts; LevelDB syncs only the newest file
 *   durable   durable only once synced or flushed to a table
 *
 * While it is open, `rows` includes all batches. While it is closed, `rows` includes none.
 */
export class SimulatedLevelDb {
  readonly type = "level";
  rows = new SortedRows();
  /** Its disk usage. Tables are compacted only on opening. */
  sizeBytes = 0;
  isOpen = false;
  /** The reason why it cannot be opened, if any. */
  damage: string | undefined;
  /** Replaced and deleted rows. A real LevelDB may keep them in its files until `eraseDeleted`. */
  readonly obsolete = new Set<Row>();
  #batches: WalBatch[] = [];
  #batchCount = 0;
  #file = 1;
  #fileBytes = 0;
  /** Set by a failed write. Further writes are accepted but not persisted. */
  #isPoisoned = false;

  /** Applies a batch without syncing. If that fills the current log file, returns the file's number. */
  applyBatch(writes: readonly Write[], fileBytes: number): { readonly fullFile: number | undefined } {
    const changes = writes.map((write) => {
      const key = keyToString(write.key);
      const before = this.rows.get(key);
      const after = write.value && { key: Buffer.from(write.key), value: Buffer.from(write.value) };
      this.rows.set(key, after);
      if (before !== undefined) this.obsolete.add(before);
      return { key, before, after };
    });
    const bytes = sizeOfWrites(writes);
    const file = this.#file;
    const number = (this.#batchCount += 1);
    const batch: WalBatch = { changes, number, bytes, file, state: this.#isPoisoned ? "condemned" : "taken" };
    this.#batches.push(batch);
    this.sizeBytes += bytes;
    this.#fileBytes += bytes;
    if (this.#fileBytes < fileBytes) return { fullFile: undefined };
    this.#file += 1;
    this.#fileBytes = 0;
    return { fullFile: file };
  }

  /** The row if a power cut lost every unsynced batch. */
  durableRow(key: string): Row | undefined {
    let durable: { readonly row: Row | undefined } | undefined;
    for (const { state, changes } of this.#batches) {
      for (const change of changes) {
        if (change.key !== key) continue;
        if (state === "synced") durable = { row: change.after };
        else durable ??= { row: change.before };
      }
    }
    return durable === undefined ? this.rows.get(key) : durable.row;
  }

  get lastBatch(): WalBatch | undefined {
    return this.#batches.at(-1);
  }

  /** Syncs only the log file that holds the batch, and no earlier file, as LevelDB does. */
  syncFileOf(batch: WalBatch): void {
    this.#sync(batch, (candidate) => candidate.file === batch.file);
  }

  syncThrough(batch: WalBatch | undefined): void {
    if (batch !== undefined) this.#sync(batch, () => true);
  }

  /** Flushes the log files up to number `file` to a table. */
  flush(file: number): void {
    if (!this.#isPoisoned) this.#batches = this.#batches.filter((batch) => batch.file > file);
  }

  poison(): void {
    this.#isPoisoned = true;
  }

  /** Closes the LevelDB. Its batches stay in the log, except those accepted after a failed write. */
  close(): void {
    if (!this.isOpen) return;
    this.isOpen = false;
    this.#isPoisoned = false;
    // Existing readers keep their view of the rows.
    this.rows = this.rows.snapshot();
    for (const { changes } of this.#batches.toReversed()) {
      for (const { key, before } of changes.toReversed()) this.rows.set(key, before);
    }
    this.#batches = this.#batches.filter(({ state }) => state !== "condemned");
  }

  /** Simulates a power cut while closed: keeps either a prefix of the unsynced batches, or a subset with holes. */
  loseUnsynced(random: Random, lossRate: number): BatchLoss {
    const unsynced = this.#batches.filter(({ state }) => state === "taken");
    const asPrefix = random() < 0.5;
    const survivors = Math.floor(random() * (unsynced.length + 1));
    let lost = 0;
    for (const [index, batch] of unsynced.entries()) {
      const isLost = asPrefix ? index >= survivors : random() < lossRate;
      if (!isLost) continue;
      batch.state = "lost";
      lost += 1;
    }
    const last = this.#batches.findLastIndex(({ state }) => state !== "lost");
    this.#batches = this.#batches.slice(0, last + 1);
    for (const batch of this.#batches) if (batch.state === "taken") batch.state = "synced";
    return { batches: lost, isHole: this.#batches.some(({ state }) => state === "lost") };
  }

  /** Truncates the log at the first lost or damaged batch. */
  truncateWal(path: string): WalTruncation | undefined {
    const index = this.#batches.findIndex(({ state }) => state === "lost" || state === "damaged");
    if (index < 0) return undefined;
    const finding = `batch ${index} is ${this.#batches[index]?.state}`;
    const sum = (batches: readonly WalBatch[]) => batches.reduce((bytes, batch) => bytes + batch.bytes, 0);
    const removed = this.#batches.splice(index);
    return { path, keptBytes: sum(this.#batches), lostBytes: sum(removed), finding, removed: [] };
  }

  /** Replays the log into the tables, skipping lost and damaged batches. */
  open(): void {
    for (const { state, changes } of this.#batches) {
      if (state === "lost" || state === "damaged") continue;
      for (const { key, after } of changes) this.rows.set(key, after);
    }
    this.#batches = [];
    this.isOpen = true;
    this.sizeBytes = sizeOfWrites(this.rows.all());
  }

  /** The keys in `rows` and in the log's batches, with duplicates. */
  get keys(): readonly string[] {
    return [...this.rows.keys, ...this.#batches.flatMap(({ changes }) => changes.map(({ key }) => key))];
  }

  /** Whether the value of a current or obsolete row contains `bytes`. */
  includes(bytes: Buffer): boolean {
    return [...this.rows.all(), ...this.obsolete].some(({ value }) => Buffer.from(value).includes(bytes));
  }

  /** Flips a bit of a row. A damaged table is served unchecked; a damaged log is read only at the next start. */
  flip(key: string, bit: number): "table" | "log" | undefined {
    const batch = this.#batches.findLast(({ changes }) => changes.some((change) => change.key === key));
    if (batch !== undefined) {
      batch.state = "damaged";
      return "log";
    }
    const row = this.rows.get(key);
    if (row === undefined) return undefined;
    const value = Buffer.from(row.value);
    const offset = (bit >>> 3) % Math.max(1, value.length);
    if (value.length > 0) value.writeUInt8(value.readUInt8(offset) ^ (1 << (bit & 7)), offset);
    this.rows.set(key, { key: row.key, value });
    this.damage = "a block of a table is damaged";
    return "table";
  }

  /** Cuts off the table or log file that has this row. Only the next start reads the shorter file. */
  truncate(key: string): void {
    const first = this.#batches.findLast(({ changes }) => changes.some((change) => change.key === key));
    if (first === undefined) {
      this.damage = "a table is truncated";
      return;
    }
    const isCut = ({ file, number }: WalBatch) => file === first.file && number >= first.number;
    // A process writes on at its old offset, which leaves a hole, and the sequence numbers in a newer file show a gap.
    // Otherwise nothing shows that the file was longer.
    const isNoticed = this.isOpen || this.#batches.some(({ file }) => file > first.file);
    if (isNoticed) for (const batch of this.#batches.filter(isCut)) batch.state = "lost";
    else this.#batches = this.#batches.filter((batch) => !isCut(batch));
  }

  #sync(through: WalBatch, isIncluded: (batch: WalBatch) => boolean): void {
    for (const batch of this.#batches) {
      if (batch.number > through.number) return;
      if (batch.state === "taken" && isIncluded(batch)) batch.state = "synced";
    }
  }
}

/** The disk usage of rows or writes. */
export function sizeOfWrites(writes: Iterable<Write>): number {
  let bytes = 32;
  for (const { key, value } of writes) bytes += 16 + key.length + (value?.length ?? 0);
  return bytes;
}
