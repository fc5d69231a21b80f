/**
 * The segment index: a LevelDB that maps each small blob's id to its segment and offset, and holds tombstones for
 * removed blobs. `SegmentStore` consults it on every read, and can rebuild it from the segments.
 */

import { basename } from "node:path";
import { crc32 } from "node:zlib";
import { DepositoError } from "../../../base/errors.ts";
import { type BlobId, type Sha256, writeSequence } from "../../../base/ids.ts";
import { memoryBudgets } from "../../../base/memory-budgets.ts";
import type { Logger } from "../../../base/telemetry/logger.ts";
import type { Write } from "../../../catalog/model/types.ts";
import type { RepairRecorder } from "../../disk/checked-json-file.ts";
import { listDirectory } from "../../disk/directories.ts";
import { classifyDiskError, readFailure } from "../../disk/disk-errors.ts";
import type { FailStop } from "../../disk/fail-stop.ts";
import type { Layout } from "../../disk/layout.ts";
import { createLevelDb, type LevelDbOptions, LevelDbStore } from "../../disk/leveldb-store.ts";
import {
  type KeyRange,
  LevelDbLockedError,
  type LevelDbSnapshot,
  type Row,
  type StorageDisk,
} from "../../disk/storage-disk.ts";
import { idBytes, readId, readUInt64, type StoredBlob, writeId, writeUInt64 } from "../blob-format.ts";
import { SegmentSet } from "./segment-set.ts";

/** A blob in a segment, and the offset of its record. */
export interface SegmentRow {
  readonly blob: StoredBlob;
  readonly segment: number;
  readonly offset: number;
}

/** Marks a blob as removed. Its records at or before this position are dead. */
interface Tombstone {
  readonly blob?: undefined;
  readonly segment: number;
  readonly offset: number;
}

/** The latest known state of a blob. */
export type IndexEntry = SegmentRow | Tombstone;

/** Changed rows by blob id. Undefined deletes the row. */
export type RowChanges = ReadonlyMap<BlobId, IndexEntry | undefined>;

export interface SegmentIndexOptions {
  readonly layout: Layout;
  readonly disk: StorageDisk;
  readonly repairs?: RepairRecorder | undefined;
  readonly failStop: FailStop;
  readonly logger: Logger;
  /** Called for each row whose checksum is wrong. */
  readonly onDamage: () => void;
}

/** Backpressure: writes wait while more than this many rows are not yet in LevelDB. */
const maxPendingRows = 8192;
/** Rows are written to LevelDB once this many are pending. Fewer can stay in memory, since a replay restores them. */
const batchRows = 64;
/** Full scans use pages that are small enough not to delay requests. */
const rowsPerPage = 250;

/**
 * The segments also record the position of each blob, so storing a blob never syncs the index. A missing row therefore
 * does not prove that the blob is absent.
 *
 *   put ──► pending ──► written to LevelDB in batches ──► synced at a checkpoint or a removal
 *            └ lookups read from here until LevelDB has the row
 *
 *   "b" <blob id>  →  segment u64 · offset u64 · size u64 · staged u64 · sha256 · CRC-32 of key and preceding bytes
 *                  →  segment u64 · offset u64 · CRC-32: tombstone; records up to that position may still be on disk
 *   "c"            →  segment u64 · CRC-32: checkpoint; all records of earlier segments are durably indexed
 *   "m" <segment>  →  CRC-32: compaction has copied some of the segment's blobs, but not yet deleted it
 *   "u" <segment>  →  CRC-32: the segment could not be read completely, so its records may be missing from the index
 *
 * Rows lost in a power failure, or discarded with a damaged index, are rebuilt from the segments (`segment-store.ts`).
 * Removed blobs may then reappear as orphans. A row with a wrong checksum is rebuilt too; until then, the state of its
 * blob is unknown.
 */
export class SegmentIndex {
  readonly #db: LevelDbStore;
  readonly #options: SegmentIndexOptions;
  /** Blobs whose rows were found damaged. */
  readonly #damaged = new Set<BlobId>();
  #pending = new Map<BlobId, IndexEntry | undefined>();
  /** The rows that are being written to LevelDB. */
  #writing: RowChanges = new Map();
  #flushing: Promise<void> | undefined;
  #checkpoint: number;

  /** Whether a row was damaged or unreadable since opening. Counts of the rows may then be wrong. */
  hasMisread = false;

  readonly compacting: SegmentSet;
  readonly unread: SegmentSet;

  private constructor({ store, compacting, unread }: Opened, options: SegmentIndexOptions, checkpoint = 0) {
    this.#checkpoint = checkpoint;
    this.#db = store;
    this.compacting = compacting;
    this.unread = unread;
    this.#options = options;
  }

  /** Opens the index. An unusable one is replaced by an empty one with checkpoint 0. */
  static async open(options: SegmentIndexOptions): Promise<SegmentIndex> {
    const { layout, disk, failStop, logger } = options;
    const dbOptions: LevelDbOptions = {
      path: layout.segmentIndex,
      memory: memoryBudgets().segmentIndex,
      disk,
      failStop,
      openDatabases: new Set(),
    };
    const names = await failStop.guard("looking for the segment index", () => listDirectory(disk, layout.root));
    if (names.includes(basename(dbOptions.path))) {
      const found = await openExisting(dbOptions);
      if (typeof found !== "string") return new SegmentIndex(found, options, found.checkpoint);
      logger.error({ finding: found }, "the segment index is unusable; rebuilding it from the segments");
      await failStop.guard("removing a damaged index", () => disk.removeTree(dbOptions.path));
      options.repairs?.record(dbOptions.path);
    }
    return new SegmentIndex(await openSegmentSets(await createLevelDb(dbOptions)), options);
  }

  /**
   * Returns the blob's row, or undefined if the index has no live record of it.
   * @throws {DepositoError} as `last`; also `storage-unreadable` if the row is damaged, since the blob itself may be
   * intact.
   */
  get(blobId: BlobId): SegmentRow | undefined {
    const last = this.last(blobId);
    if (last === "damaged")
      throw new DepositoError(
        "storage-unreadable",
        `the index row of blob ${blobId} is damaged and must be rebuilt from the segments`,
      );
    return last?.blob === undefined ? undefined : last;
  }

  /**
   * Returns the blob's row or tombstone.
   * @throws {DepositoError} `storage-unreadable` if the disk cannot read the row; `storage-failed` if LevelDB is
   * corrupt.
   */
  last(blobId: BlobId): IndexEntry | "damaged" | undefined {
    for (const changes of [this.#pending, this.#writing]) if (changes.has(blobId)) return changes.get(blobId);
    const key = keyOf(blobId);
    let value: Uint8Array | undefined;
    try {
      value = this.#db.get(key);
    } catch (error) {
      throw this.#failure(`the segment index (lookup of blob ${blobId})`, error);
    }
    return value === undefined ? undefined : (this.#decode({ key, value }) ?? "damaged");
  }

  /** Whether rows were found damaged since `dropDamagedRows`. */
  get hasDamaged(): boolean {
    return this.#damaged.size > 0;
  }

  /**
   * Deletes the rows that are still damaged. Call it after reconciling every segment, when no record can belong to
   * them.
   */
  async dropDamagedRows(): Promise<void> {
    await this.flush();
    const keys = [...this.#damaged].map(keyOf);
    if (keys.length > 0) this.#options.repairs?.record(this.#db.path);
    this.#damaged.clear();
    const damaged = keys.filter((key) => {
      const value = this.#db.get(key);
      return value !== undefined && decodeIndexEntry({ key, value }) === undefined;
    });
    await this.#db.write(
      damaged.map((key) => ({ key, value: undefined })),
      { sync: false },
    );
  }

  /** Makes the changes visible at once. They reach LevelDB with the next batch, or on `flush`. */
  put(changes: RowChanges): void {
    for (const [blobId, row] of changes) this.#pending.set(blobId, row);
    if (this.#pending.size >= batchRows) this.#flushing ??= this.#flush();
  }

  /** Whether LevelDB is so far behind that a writer must await `flush` first. */
  get isFull(): boolean {
    return this.#pending.size > maxPendingRows;
  }

  /** Resolves when all pending rows have been written to LevelDB. @throws {DepositoError} `storage-failed` */
  async flush(): Promise<void> {
    await this.#drain();
    this.#options.failStop.check();
  }

  /** Resolves when every earlier `put` is durable. @throws {DepositoError} `storage-failed` */
  async sync(): Promise<void> {
    await this.flush();
    await this.#db.sync();
  }

  async eraseDeleted(signal: AbortSignal): Promise<boolean> {
    await this.flush();
    return this.#db.eraseDeleted(signal);
  }

  /** Durably records that all segments before `segment` are indexed. The caller must have `put` all their rows. */
  async checkpoint(segment: number): Promise<void> {
    await this.sync();
    await this.#db.write([checkpointRow(segment)], { sync: false });
    // A synced write is not enough: `repairLevelDb` drops it if an earlier one is lost.
    await this.#db.sync();
    this.#checkpoint = segment;
  }

  /** All segments before this one are durably indexed; 0 for a new index. */
  get checkpointed(): number {
    return this.#checkpoint;
  }

  /**
   * Returns up to `limit` rows with ids after `after`, in id order. `next` is the cursor for the next page, or
   * undefined at the end.
   */
  async page(
    after: BlobId | undefined,
    limit: number,
  ): Promise<{ readonly rows: readonly SegmentRow[]; readonly next: BlobId | undefined }> {
    await this.flush();
    const found = await this.#db.first(blobsAfter(after), limit).catch((error: unknown) => {
      throw this.#failure("the segment index", error);
    });
    const last = found.length < limit ? undefined : found.at(-1);
    return { rows: this.#decodeAll(found), next: last && readId(Buffer.from(last.key), 1) };
  }

  /** Returns a point-in-time view. The caller must flush earlier changes first. */
  snapshot(): { rows(after?: BlobId): AsyncGenerator<readonly SegmentRow[]>; close(): Promise<void> } {
    const snapshot = this.#db.snapshot();
    return { rows: (after) => this.#rowsOf(snapshot, after), close: () => snapshot.close() };
  }

  async close(): Promise<void> {
    await this.#drain();
    await this.#db.close();
  }

  async #drain(): Promise<void> {
    if (this.#pending.size > 0) this.#flushing ??= this.#flush();
    while (this.#flushing !== undefined) await this.#flushing;
  }

  async *#rowsOf(snapshot: LevelDbSnapshot, after: BlobId | undefined): AsyncGenerator<readonly SegmentRow[]> {
    let range = blobsAfter(after);
    // Read in pages: a page is either complete or fails, whereas a long iterator reports skipped rows only at its end.
    for (let isLast = false; !isLast;) {
      const rows = await snapshot.first(range, rowsPerPage);
      yield this.#decodeAll(rows);
      const last = rows.at(-1);
      if (last !== undefined) range = { ...range, from: Buffer.concat([last.key, Buffer.of(0)]) };
      isLast = rows.length < rowsPerPage;
    }
  }

  async #flush(): Promise<void> {
    await Promise.resolve(); // lets rows from the same tick share the first batch
    try {
      while (this.#pending.size > 0) {
        this.#writing = this.#pending;
        this.#pending = new Map();
        const writes = [...this.#writing].map(encodeRow);
        await this.#db.write(writes, { sync: false });
        this.#writing = new Map();
      }
    } catch {
      // `failStop` records the failure and blocks further writes. The unwritten rows stay readable in `#writing`.
    } finally {
      this.#flushing = undefined;
    }
  }

  /**
   * Translates a read error. Corruption is fatal, because no small blob can be read until the next start rebuilds the
   * index.
   */
  #failure(what: string, error: unknown): Error {
    const { failStop } = this.#options;
    this.hasMisread = true;
    return classifyDiskError(error, "reading") === "corrupt"
      ? failStop.fail("the segment index is damaged on disk; restart this node to rebuild it", error)
      : readFailure(what, error, "storage-unreadable");
  }

  #decodeAll(rows: readonly Row[]): readonly SegmentRow[] {
    return rows.map((row) => this.#decode(row)).filter((row) => row?.blob !== undefined);
  }

  #decode(row: Row): IndexEntry | undefined {
    const decoded = decodeIndexEntry(row);
    if (decoded === undefined) {
      if (row.key.length === blobKeyBytes) this.#damaged.add(readId(Buffer.from(row.key), 1));
      this.hasMisread = true;
      this.#options.onDamage();
      this.#options.logger.error(
        { key: Buffer.from(row.key).toString("hex") },
        "a row of the segment index is damaged",
      );
    }
    return decoded;
  }
}

/** Like `index.last`, but never throws: an unreadable row is reported as damaged. */
export function entryOrDamaged(index: SegmentIndex, blobId: BlobId): IndexEntry | "damaged" | undefined {
  try {
    return index.last(blobId);
  } catch {
    return "damaged";
  }
}

/** Whether `one` has an earlier position than `other`, and so was written earlier. */
export function isBefore(one: IndexEntry, other: IndexEntry): boolean {
  return one.segment === other.segment ? one.offset < other.offset : one.segment < other.segment;
}

interface Opened {
  readonly store: LevelDbStore;
  readonly compacting: SegmentSet;
  readonly unread: SegmentSet;
}

async function openSegmentSets(store: LevelDbStore): Promise<Opened> {
  return { store, compacting: await SegmentSet.open(store, "m"), unread: await SegmentSet.open(store, "u") };
}

/**
 * Opens an existing index and reads its checkpoint and segment sets, or returns the reason why it is unusable. The
 * index is only a cache, so the caller rebuilds it whatever the reason.
 */
async function openExisting(options: LevelDbOptions): Promise<(Opened & { readonly checkpoint: number }) | string> {
  const { path, disk, memory } = options;
  let store: LevelDbStore | undefined;
  try {
    // Truncates unsynced writes to a prefix, so that if the index has a write, it also has all earlier ones.
    await disk.repairLevelDb(path);
    store = new LevelDbStore(await disk.openLevelDb(path, memory), options);
    const value = store.get(checkpointKey);
    const checkpoint = value === undefined ? undefined : decodeCheckpoint(value);
    if (checkpoint !== undefined) return { ...(await openSegmentSets(store)), checkpoint };
    await store.close();
    return "it has no checkpoint";
  } catch (error) {
    if (error instanceof LevelDbLockedError) throw error;
    await store?.close();
    return String(error);
  }
}

const blobsFrom = Buffer.from("b");
const blobsBefore = Buffer.from("c");
const checkpointKey = Buffer.from("c");
const blobKeyBytes = 1 + idBytes;
const valueBytes = 68;
const tombstoneBytes = 20;

function blobsAfter(blobId: BlobId | undefined): KeyRange {
  return { from: blobId === undefined ? blobsFrom : Buffer.concat([keyOf(blobId), Buffer.of(0)]), before: blobsBefore };
}

function keyOf(blobId: BlobId): Buffer {
  const key = Buffer.allocUnsafe(1 + idBytes);
  key.writeUInt8(blobsFrom.readUInt8());
  writeId(key, blobId, 1);
  return key;
}

function encodeRow([blobId, row]: [BlobId, IndexEntry | undefined]): Write {
  const key = keyOf(blobId);
  if (row === undefined) return { key, value: undefined };
  const value = Buffer.allocUnsafe(row.blob === undefined ? tombstoneBytes : valueBytes);
  writeUInt64(value, row.segment, 0);
  writeUInt64(value, row.offset, 8);
  if (row.blob === undefined) {
    value.writeUInt32BE(crc32(value.subarray(0, 16), crc32(key)), 16);
    return { key, value };
  }
  writeUInt64(value, row.blob.sizeBytes, 16);
  writeUInt64(value, row.blob.writeSequence, 24);
  value.write(row.blob.sha256, 32, "hex");
  value.writeUInt32BE(crc32(value.subarray(0, 64), crc32(key)), 64);
  return { key, value };
}

/** Decodes a raw LevelDB row. Returns undefined for a tombstone or a wrong checksum. */
export function decodeRow(row: Row): SegmentRow | undefined {
  const last = decodeIndexEntry(row);
  return last?.blob === undefined ? undefined : last;
}

/** Returns undefined if the checksum is wrong. */
function decodeIndexEntry(row: Row): IndexEntry | undefined {
  const [key, value] = [row.key, row.value].map((bytes) => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
  if (key?.length !== blobKeyBytes || value === undefined) return undefined;
  if (value.length === tombstoneBytes && value.readUInt32BE(16) === crc32(value.subarray(0, 16), crc32(key)))
    return { segment: readUInt64(value, 0), offset: readUInt64(value, 8) };
  if (value.length !== valueBytes) return undefined;
  if (value.readUInt32BE(64) !== crc32(value.subarray(0, 64), crc32(key))) return undefined;
  const sha256 = value.toString("hex", 32, 64) as Sha256;
  const numbers = { sizeBytes: readUInt64(value, 16), writeSequence: writeSequence(readUInt64(value, 24)) };
  return {
    blob: { blobId: readId(key, 1), sha256, ...numbers },
    segment: readUInt64(value, 0),
    offset: readUInt64(value, 8),
  };
}

function checkpointRow(segment: number): Write {
  const value = Buffer.alloc(12);
  writeUInt64(value, segment, 0);
  value.writeUInt32BE(crc32(value.subarray(0, 8), crc32(checkpointKey)), 8);
  return { key: checkpointKey, value };
}

function decodeCheckpoint(bytes: Uint8Array): number | undefined {
  const value = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  if (value.length !== 12 || value.readUInt32BE(8) !== crc32(value.subarray(0, 8), crc32(checkpointKey))) return;
  return readUInt64(value, 0);
}
