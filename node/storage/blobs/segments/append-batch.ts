import type { BlobId, Staged } from "../../../base/ids.ts";
import type { BlobInfo } from "../../../catalog/model/types.ts";
import {
  type BlobHeader,
  type Checksums,
  checksumsOf,
  fileBytes,
  headerBytes,
  type StoredBlob,
  writeHeader,
  writeRecord,
} from "../blob-format.ts";
import type { SegmentFooter } from "./segment-footer.ts";
import { blobRecordBytes, recordLocation } from "./segment-format.ts";
import { entryOrDamaged, type IndexEntry, type SegmentIndex, type SegmentRow } from "./segment-index.ts";

/** The segment that records are appended to. */
export interface OpenSegment {
  readonly number: number;
  /** For what makes it longer. */
  readonly fd: number;
  /** For what is written over zeros. */
  readonly syncedFd: number;
  readonly salt: Uint8Array;
  readonly footer: SegmentFooter;
  /** Behind its last record. */
  end: number;
  /** Up to here it has bytes: zeros behind the end. */
  lengthBytes: number;
}

/** Grows as rounds need it, and serves one after the other. */
export class BatchBuffer {
  bytes: Buffer = Buffer.allocUnsafeSlow(64 << 10);

  /** Room for so many bytes; the first `used` are kept. */
  ensureCapacity(length: number, used: number): void {
    if (length <= this.bytes.length) return;
    const previous = this.bytes;
    this.bytes = Buffer.allocUnsafeSlow(Math.max(length, 2 * previous.length));
    previous.copy(this.bytes, 0, 0, used);
  }

  /** Lets go of what an unusual round has needed. */
  shrink(maxBytes: number): void {
    if (this.bytes.length > maxBytes) this.bytes = Buffer.allocUnsafeSlow(64 << 10);
  }
}

/**
 * The records of one round, one behind the other in memory, and what changes in the index. What comes later in the round sees
 * what came before; nothing else does until it is synced.
 */
export class AppendBatch {
  /** What was before, and what will be. */
  readonly changes = new Map<BlobId, { readonly from: SegmentRow | undefined; readonly to: IndexEntry | undefined }>();
  readonly #index: SegmentIndex;
  readonly #buffer: BatchBuffer;
  /** What the index said before the round. */
  readonly #before = new Map<BlobId, IndexEntry | "damaged" | undefined>();
  readonly #segment: () => OpenSegment;
  readonly #current: number;
  #length = 0;
  #hasRemovals = false;

  /** `segment` is asked for when there is something to lay into it; its number is, or will be, `current`. */
  constructor(index: SegmentIndex, buffer: BatchBuffer, current: number, segment: () => OpenSegment) {
    this.#index = index;
    this.#buffer = buffer;
    this.#current = current;
    this.#segment = segment;
  }

  /** Whether there is nothing to write into the segment. */
  get isEmpty(): boolean {
    return this.#length === 0;
  }

  /** Whether blobs go: no segment says so, and the index has to be synced. */
  get hasRemovals(): boolean {
    return this.#hasRemovals;
  }

  /** Where the blob lies; undefined when it lies in no segment; `damaged` when the index cannot tell. */
  rowOf(blobId: BlobId): SegmentRow | "damaged" | undefined {
    const last = this.#entryOf(blobId);
    return last === "damaged" || last?.blob !== undefined ? last : undefined;
  }

  /** Lays a blob there, in the place of one of the same id. */
  store(info: BlobInfo, bytes: Uint8Array, staged: Staged, checksums: Checksums): StoredBlob {
    const { blobId, sizeBytes, sha256 } = info;
    const blob: StoredBlob = { blobId, sizeBytes, sha256, staged };
    this.#appendBlob(blob, (into, location) => writeRecord(into, blob, bytes, location, checksums));
    return blob;
  }

  /** Lays the record of a blob there as it is, damage in its bytes included, if `row` is still where it lies. */
  copyRecord(row: SegmentRow, record: Buffer, header: BlobHeader): void {
    const { blobId } = row.blob;
    if (!isSameLocation(this.rowOf(blobId), row)) return;
    this.#appendBlob(row.blob, (into, location) => {
      record.copy(into, headerBytes, headerBytes, fileBytes(row.blob.sizeBytes));
      writeHeader(into, header, location);
    });
  }

  /** Writes the whole record of a blob anew from its bytes, if `row` is still where it lies. */
  rebuildRecord(row: SegmentRow, bytes: Uint8Array): void {
    const { blob } = row;
    if (isSameLocation(this.rowOf(blob.blobId), row))
      this.store(blob, bytes, blob.staged, checksumsOf(blob.blobId, bytes));
  }

  /** A blob goes: its last record, and all before, count no longer. Of one that the index cannot tell, those in sealed segments. */
  remove(blobId: BlobId): void {
    const row = this.rowOf(blobId);
    const { segment, offset } = row === undefined || row === "damaged" ? { segment: this.#current, offset: 0 } : row;
    this.#change(blobId, { segment, offset });
    this.#hasRemovals = true;
  }

  /** The row goes without a record that says so: what it points to is no blob any more. */
  drop(row: SegmentRow): void {
    if (isSameLocation(this.rowOf(row.blob.blobId), row)) this.#change(row.blob.blobId, undefined);
  }

  /** That a blob was removed need not be known any more: its record is gone too. */
  dropTombstone(blobId: BlobId): void {
    const last = this.#entryOf(blobId);
    if (last !== undefined && last !== "damaged" && last.blob === undefined) this.#change(blobId, undefined);
  }

  /** A record counts again, unless something else is known of the blob since the index was asked; it said `previous`. */
  reindex(record: SegmentRow, previous: IndexEntry | "damaged" | undefined): void {
    const { blobId } = record.blob;
    const now = this.#entryOf(blobId);
    const isUnchanged =
      now === previous || (previous !== undefined && previous !== "damaged" && isSameLocation(now, previous));
    if (isUnchanged) this.#change(blobId, record);
  }

  /** All records; valid until the next round begins. */
  finish(): Buffer {
    return this.#buffer.bytes.subarray(0, this.#length);
  }

  #appendBlob(blob: StoredBlob, write: (into: Buffer, location: ReturnType<typeof recordLocation>) => void): void {
    const { number, salt, end } = this.#segment();
    const from = this.#length;
    const offset = end + from;
    const length = blobRecordBytes(blob.sizeBytes);
    this.#buffer.ensureCapacity(from + length, from);
    const into = this.#buffer.bytes.subarray(from, from + length);
    into.fill(0, fileBytes(blob.sizeBytes));
    write(into, recordLocation(salt, offset));
    this.#length += length;
    this.#change(blob.blobId, { blob, segment: number, offset });
  }

  #change(blobId: BlobId, to: IndexEntry | undefined): void {
    const previous = this.changes.get(blobId);
    const indexed = previous === undefined ? this.#indexed(blobId) : previous.from;
    this.changes.set(blobId, { from: indexed === "damaged" || indexed?.blob === undefined ? undefined : indexed, to });
  }

  #entryOf(blobId: BlobId): IndexEntry | "damaged" | undefined {
    const changed = this.changes.get(blobId);
    return changed === undefined ? this.#indexed(blobId) : changed.to;
  }

  #indexed(blobId: BlobId): IndexEntry | "damaged" | undefined {
    if (!this.#before.has(blobId)) this.#before.set(blobId, entryOrDamaged(this.#index, blobId));
    return this.#before.get(blobId);
  }
}

function isSameLocation(found: IndexEntry | "damaged" | undefined, row: IndexEntry): boolean {
  return found !== "damaged" && found?.segment === row.segment && found.offset === row.offset;
}
