/**
 * One group commit of `SegmentAppender` while it is being assembled: the records to append to the open segment, and the
 * changes to make to the segment index afterwards.
 */

import type { BlobId, WriteSequence } from "../../../base/ids.ts";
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

export interface OpenSegment {
  readonly number: number;
  /** The descriptor for writes that extend the file. */
  readonly fd: number;
  /** The descriptor for synchronous writes into the preallocated zeros. */
  readonly syncedFd: number;
  readonly salt: Uint8Array;
  readonly footer: SegmentFooter;
  /** The offset just past the last record. */
  end: number;
  /** The file length, including the preallocated zeros after `end`. */
  lengthBytes: number;
}

/** A growable buffer that successive batches reuse. */
export class BatchBuffer {
  bytes: Buffer = Buffer.allocUnsafeSlow(64 << 10);

  /** Grows the buffer to at least `length` bytes, keeping the first `used`. */
  ensureCapacity(length: number, used: number): void {
    if (length <= this.bytes.length) return;
    const previous = this.bytes;
    this.bytes = Buffer.allocUnsafeSlow(Math.max(length, 2 * previous.length));
    previous.copy(this.bytes, 0, 0, used);
  }

  /** Frees the memory that an unusually large batch needed. */
  shrink(maxBytes: number): void {
    if (this.bytes.length > maxBytes) this.bytes = Buffer.allocUnsafeSlow(64 << 10);
  }
}

/**
 * Each operation sees the effects of earlier operations in the same batch. Readers outside the batch see none of them
 * until the batch is synced.
 */
export class AppendBatch {
  /** For each changed blob, its index entry before and after the batch. */
  readonly changes = new Map<BlobId, { readonly from: SegmentRow | undefined; readonly to: IndexEntry | undefined }>();
  readonly #index: SegmentIndex;
  readonly #buffer: BatchBuffer;
  /** A cache of the index entries as they were before the batch. */
  readonly #before = new Map<BlobId, IndexEntry | "damaged" | undefined>();
  readonly #segment: () => OpenSegment;
  readonly #current: number;
  #length = 0;
  #hasRemovals = false;

  /**
   * `segment` is called only when there is a record to append. `current` is the number that this segment has or will
   * get.
   */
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

  /** Whether the batch removes blobs. Only the index records removals, so it must be synced then. */
  get hasRemovals(): boolean {
    return this.#hasRemovals;
  }

  /** Returns the blob's row, undefined if the blob is in no segment, or `damaged` if its index row cannot be read. */
  rowOf(blobId: BlobId): SegmentRow | "damaged" | undefined {
    const last = this.#entryOf(blobId);
    return last === "damaged" || last?.blob !== undefined ? last : undefined;
  }

  /** Appends a blob. It replaces any blob with the same id. */
  store(info: BlobInfo, bytes: Uint8Array, writeSequence: WriteSequence, checksums: Checksums): StoredBlob {
    const { blobId, sizeBytes, sha256 } = info;
    const blob: StoredBlob = { blobId, sizeBytes, sha256, writeSequence };
    this.#appendBlob(blob, (into, location) => writeRecord(into, blob, bytes, location, checksums));
    return blob;
  }

  /**
   * Appends a copy of a record, including any damage in its payload. Does nothing if the index no longer points to
   * `row`.
   */
  copyRecord(row: SegmentRow, record: Buffer, header: BlobHeader): void {
    const { blobId } = row.blob;
    if (!isSameLocation(this.rowOf(blobId), row)) return;
    this.#appendBlob(row.blob, (into, location) => {
      record.copy(into, headerBytes, headerBytes, fileBytes(row.blob.sizeBytes));
      writeHeader(into, header, location);
    });
  }

  /**
   * Appends a new record, with new checksums, built from the payload. Does nothing if the index no longer points to
   * `row`.
   */
  rebuildRecord(row: SegmentRow, bytes: Uint8Array): void {
    const { blob } = row;
    if (isSameLocation(this.rowOf(blob.blobId), row))
      this.store(blob, bytes, blob.writeSequence, checksumsOf(blob.blobId, bytes));
  }

  /**
   * Writes a tombstone that covers the blob's latest record and all earlier ones. If the blob's position is unknown,
   * the tombstone covers all sealed segments.
   */
  remove(blobId: BlobId): void {
    const row = this.rowOf(blobId);
    const { segment, offset } = row === undefined || row === "damaged" ? { segment: this.#current, offset: 0 } : row;
    this.#change(blobId, { segment, offset });
    this.#hasRemovals = true;
  }

  /** Deletes the row without leaving a tombstone, because the record it points to is no longer a valid blob. */
  drop(row: SegmentRow): void {
    if (isSameLocation(this.rowOf(row.blob.blobId), row)) this.#change(row.blob.blobId, undefined);
  }

  /** Deletes a blob's tombstone, once the records it covered are gone. */
  dropTombstone(blobId: BlobId): void {
    const last = this.#entryOf(blobId);
    if (last !== undefined && last !== "damaged" && last.blob === undefined) this.#change(blobId, undefined);
  }

  /** Points the index at `record`, unless the blob's entry has changed since the caller read it as `previous`. */
  reindex(record: SegmentRow, previous: IndexEntry | "damaged" | undefined): void {
    const { blobId } = record.blob;
    const now = this.#entryOf(blobId);
    const isUnchanged =
      now === previous || (previous !== undefined && previous !== "damaged" && isSameLocation(now, previous));
    if (isUnchanged) this.#change(blobId, record);
  }

  /** Returns all records of the batch. The bytes are valid until the next batch starts. */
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
