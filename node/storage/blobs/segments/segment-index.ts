import { basename } from "node:path";
import { crc32 } from "node:zlib";
import { DepositoError } from "../../../base/errors.ts";
import { type BlobId, type Sha256, staged } from "../../../base/ids.ts";
import type { Logger } from "../../../base/telemetry/logger.ts";
import type { Write } from "../../../catalog/model/types.ts";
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
import { IdBloomFilter } from "./id-bloom-filter.ts";
import { SegmentSet } from "./segment-set.ts";

/** A blob in a segment, and where its record begins there. */
export interface SegmentRow {
  readonly blob: StoredBlob;
  readonly segment: number;
  readonly offset: number;
}

/** What stands there of a blob, and before, counts no longer. */
interface Tombstone {
  readonly blob?: undefined;
  readonly segment: number;
  readonly offset: number;
}

/** The last that is known of a blob. */
export type IndexEntry = SegmentRow | Tombstone;

/** Rows that change; undefined: goes. */
export type RowChanges = ReadonlyMap<BlobId, IndexEntry | undefined>;

export interface SegmentIndexOptions {
  readonly layout: Layout;
  readonly disk: StorageDisk;
  readonly failStop: FailStop;
  readonly logger: Logger;
  /** Called for each row whose checksum is wrong. */
  readonly onDamage: () => void;
}

const memory = { writeBufferBytes: 8 << 20, cacheBytes: 32 << 20 };
/** Beyond so many rows that LevelDB has not got, further writes wait. */
const maxPendingRows = 8192;
/** So many rows are worth a batch; fewer stay in memory, for the segments have them. */
const batchRows = 64;
/** A walk over all of them is made of pieces that no request notices. */
const rowsPerPage = 250;

/**
 * Where each small blob lies, and which were removed. The segments say the former too, so it is never synced for that. That a row is missing
 * proves nothing.
 *
 *   put ──► fresh ──► many in one batch into LevelDB ──► behind a checkpoint or a removal: synced
 *            └ read from here until it is there
 *
 *   "b" <blob id>  →  segment u64 · offset u64 · size u64 · staged u64 · sha256 · CRC-32 over key and all before
 *                  →  segment u64 · offset u64 · CRC-32: removed; records up to there may still lie in their segments
 *   "c"            →  a segment, u64 · CRC-32: what stands in the segments before it is in the index, durably
 *   "m" <segment>  →  CRC-32: some of its blobs were moved, and it was not yet removed
 *   "u" <segment>  →  CRC-32: it could not be read to its end, and what stands there may be missing here
 *
 * What a power cut takes, or what was thrown away with a damaged index, is read from the segments again (`segment-store.ts`): then removed blobs
 * are there again, and orphaned. So is a row with a wrong checksum: until then nothing is said of its blob.
 */
export class SegmentIndex {
  readonly #db: LevelDbStore;
  readonly #options: SegmentIndexOptions;
  readonly #bloomFilter = new IdBloomFilter();
  /** Blobs whose rows were found damaged. */
  readonly #damaged = new Set<BlobId>();
  #pending = new Map<BlobId, IndexEntry | undefined>();
  /** On the way into LevelDB. */
  #writing: RowChanges = new Map();
  #flushing: Promise<void> | undefined;

  readonly compacting: SegmentSet;
  readonly unread: SegmentSet;

  private constructor({ store, compacting, unread }: Opened, options: SegmentIndexOptions) {
    this.#db = store;
    this.compacting = compacting;
    this.unread = unread;
    this.#options = options;
  }

  /** The index, and the segment before which it has everything; where that is not known any more, an empty one. */
  static async open(
    options: SegmentIndexOptions,
  ): Promise<{ readonly index: SegmentIndex; readonly checkpoint: number }> {
    const { layout, disk, failStop, logger } = options;
    const dbOptions: LevelDbOptions = { path: layout.segmentIndex, memory, disk, failStop, openDatabases: new Set() };
    const names = await failStop.guard("looking for the index", () => listDirectory(disk, layout.root));
    if (names.includes(basename(dbOptions.path))) {
      const found = await openExisting(dbOptions);
      if (typeof found !== "string") return { index: new SegmentIndex(found, options), checkpoint: found.checkpoint };
      logger.error({ finding: found }, "the index of the segments cannot be used: it is made anew from them");
      await failStop.guard("removing a damaged index", () => disk.removeTree(dbOptions.path));
    }
    return { index: new SegmentIndex(await openSegmentSets(await createLevelDb(dbOptions)), options), checkpoint: 0 };
  }

  /**
   * Where a blob lies; undefined: in no segment, as far as this is known.
   * @throws {DepositoError} as `last`; `storage-unreadable` also when the row is damaged: that says nothing of the blob.
   */
  get(blobId: BlobId): SegmentRow | undefined {
    const last = this.last(blobId);
    if (last === "damaged")
      throw new DepositoError("storage-unreadable", `where blob ${blobId} lies must be read from the segments again`);
    return last?.blob === undefined ? undefined : last;
  }

  /** @throws {DepositoError} `storage-unreadable` when the disk does not show the row now; `storage-failed` when LevelDB is damaged. */
  last(blobId: BlobId): IndexEntry | "damaged" | undefined {
    for (const changes of [this.#pending, this.#writing]) if (changes.has(blobId)) return changes.get(blobId);
    const key = keyOf(blobId);
    if (!this.#bloomFilter.mayContain(key)) return undefined;
    let value: Uint8Array | undefined;
    try {
      value = this.#db.get(key);
    } catch (error) {
      throw this.#failure(`the index of the segments, asked for blob ${blobId},`, error);
    }
    return value === undefined ? undefined : (this.#decode({ key, value }) ?? "damaged");
  }

  /** Whether rows were found damaged since `dropDamagedRows`. */
  get hasDamaged(): boolean {
    return this.#damaged.size > 0;
  }

  /** Every segment was held against the index: the rows that are still damaged stand for nothing. */
  async dropDamagedRows(): Promise<void> {
    await this.flush();
    const keys = [...this.#damaged].map(keyOf);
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

  /** Seen by every later call; in LevelDB with others, or when that is asked for. */
  put(changes: RowChanges): void {
    for (const [blobId, row] of changes) this.#pending.set(blobId, row);
    if (this.#pending.size >= batchRows) this.#flushing ??= this.#flush();
  }

  /** Resolves when LevelDB is not too far behind. */
  async waitForCapacity(): Promise<void> {
    if (this.#pending.size > maxPendingRows) await this.flush();
  }

  /** Resolves when LevelDB has every row there is now. @throws {DepositoError} `storage-failed` */
  async flush(): Promise<void> {
    await this.#drain();
    this.#options.failStop.check();
  }

  /** Resolves when all that was put is durable. @throws {DepositoError} `storage-failed` */
  async sync(): Promise<void> {
    await this.flush();
    await this.#db.sync();
  }

  /** Everything that stands in segments before `segment` has been put; durable when it resolves. */
  async checkpoint(segment: number): Promise<void> {
    await this.sync();
    await this.#db.write([checkpointRow(segment)], { sync: true });
  }

  /** At most `limit` rows of ids after `after`, in their order, with where to go on; undefined: that was all. */
  async page(
    after: BlobId | undefined,
    limit: number,
  ): Promise<{ readonly rows: readonly SegmentRow[]; readonly next: BlobId | undefined }> {
    await this.flush();
    const found = await this.#db.first(blobsAfter(after), limit).catch((error: unknown) => {
      throw this.#failure("the index of the segments", error);
    });
    const last = found.length < limit ? undefined : found.at(-1);
    return { rows: this.#decodeAll(found), next: last && readId(Buffer.from(last.key), 1) };
  }

  /**
   * The content at this moment; what is put later is not in it. Everything put before must have been flushed. Once all its rows were
   * walked over, a blob that there never was is not looked for in LevelDB any more.
   */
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
    // A page has all its rows or fails; a longer walk tells only at its end that it has passed over some.
    for (let isLast = false; !isLast; ) {
      const rows = await snapshot.first(range, rowsPerPage);
      for (const { key } of rows) this.#bloomFilter.add(key);
      yield this.#decodeAll(rows);
      const last = rows.at(-1);
      if (last !== undefined) range = { ...range, from: Buffer.concat([last.key, Buffer.of(0)]) };
      isLast = rows.length < rowsPerPage;
    }
    this.#bloomFilter.isComplete = true;
  }

  async #flush(): Promise<void> {
    await Promise.resolve(); // rows of the same moment share the first batch
    try {
      while (this.#pending.size > 0) {
        this.#writing = this.#pending;
        this.#pending = new Map();
        const writes = [...this.#writing].map(encodeRow);
        for (const { key } of writes) this.#bloomFilter.add(key);
        await this.#db.write(writes, { sync: false });
        this.#writing = new Map();
      }
    } catch {
      // kept by `failStop`: nothing is written any more, and what is leaving is still read from here
    } finally {
      this.#flushing = undefined;
    }
  }

  /** Of damaged files nothing is believed any more, so no small blob could be read until they are made anew, at the next start. */
  #failure(what: string, error: unknown): Error {
    const { failStop } = this.#options;
    return classifyDiskError(error, "reading") === "corrupt"
      ? failStop.fail("the index of the segments is damaged on disk; start this node again to have it made anew", error)
      : readFailure(what, error, "storage-unreadable");
  }

  #decodeAll(rows: readonly Row[]): readonly SegmentRow[] {
    return rows.map((row) => this.#decode(row)).filter((row) => row?.blob !== undefined);
  }

  #decode(row: Row): IndexEntry | undefined {
    const decoded = decodeIndexEntry(row);
    if (decoded === undefined) {
      if (row.key.length === blobKeyBytes) this.#damaged.add(readId(Buffer.from(row.key), 1));
      this.#options.onDamage();
      this.#options.logger.error({ key: Buffer.from(row.key).toString("hex") }, "a row of the index is damaged");
    }
    return decoded;
  }
}

/** The same as `index.last`, for work that must go on: a row that cannot be read counts as a damaged one. */
export function entryOrDamaged(index: SegmentIndex, blobId: BlobId): IndexEntry | "damaged" | undefined {
  try {
    return index.last(blobId);
  } catch {
    return "damaged";
  }
}

/** Records stand in the order in which they were written. */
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
 * The LevelDB and what it says of itself; a text says why it is of no use. It is only a cache: what cannot be read of it, for
 * whatever reason, is made anew.
 */
async function openExisting(options: LevelDbOptions): Promise<(Opened & { readonly checkpoint: number }) | string> {
  const { path, disk, memory } = options;
  let store: LevelDbStore | undefined;
  try {
    // What was not synced is cut to a prefix: whatever the index has, it has all that came before.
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
  writeUInt64(value, row.blob.staged, 24);
  value.write(row.blob.sha256, 32, "hex");
  value.writeUInt32BE(crc32(value.subarray(0, 64), crc32(key)), 64);
  return { key, value };
}

/** Where a blob lies, from a row as LevelDB has it; undefined when the blob was removed, or the checksum is wrong. */
export function decodeRow(row: Row): SegmentRow | undefined {
  const last = decodeIndexEntry(row);
  return last?.blob === undefined ? undefined : last;
}

/** Undefined when the checksum is wrong. */
function decodeIndexEntry(row: Row): IndexEntry | undefined {
  const [key, value] = [row.key, row.value].map((bytes) => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
  if (key?.length !== blobKeyBytes || value === undefined) return undefined;
  if (value.length === tombstoneBytes && value.readUInt32BE(16) === crc32(value.subarray(0, 16), crc32(key)))
    return { segment: readUInt64(value, 0), offset: readUInt64(value, 8) };
  if (value.length !== valueBytes) return undefined;
  if (value.readUInt32BE(64) !== crc32(value.subarray(0, 64), crc32(key))) return undefined;
  const sha256 = value.toString("hex", 32, 64) as Sha256;
  const numbers = { sizeBytes: readUInt64(value, 16), staged: staged(readUInt64(value, 24)) };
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
