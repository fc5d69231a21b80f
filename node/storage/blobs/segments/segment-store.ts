/**
 * Stores small blobs in segments: append-only files that many blobs share, so that one sync covers many writes. This is
 * the small-blob half of the blob store; it wires together the appender, the index, recovery and the compactor.
 */

import type { Loan } from "../../../base/buffer-pool.ts";
import { DepositoError } from "../../../base/errors.ts";
import { type Throttle, throttlePages } from "../../../base/flow/background-throttle.ts";
import type { Coalescer } from "../../../base/flow/coalescer.ts";
import type { Jobs } from "../../../base/flow/job.ts";
import { matchesDigest } from "../../../base/hash/blob-digest.ts";
import { type BlobId, type WriteSequence, writeSequence } from "../../../base/ids.ts";
import type { Logger } from "../../../base/telemetry/logger.ts";
import type { RepairRecorder } from "../../disk/checked-json-file.ts";
import { readFailure } from "../../disk/disk-errors.ts";
import type { FailStop } from "../../disk/fail-stop.ts";
import type { Layout } from "../../disk/layout.ts";
import type { StorageDisk } from "../../disk/storage-disk.ts";
import type { Counts, SavedCounts } from "../../saved-counts.ts";
import type { CollectResult, SmallBlob, StoreResult } from "../../types.ts";
import {
  type BlobContent,
  type Checksums,
  checksumsOf,
  fileBytes,
  headerBytes,
  type StoredBlob,
} from "../blob-format.ts";
import type { BlobMetrics } from "../blob-metrics.ts";
import { borrowForRecord, inMemoryContent, isFailedRead } from "../blob-reader.ts";
import type { AppendBatch } from "./append-batch.ts";
import { SegmentAppender } from "./segment-appender.ts";
import { SegmentCompactor } from "./segment-compactor.ts";
import { SegmentFiles } from "./segment-files.ts";
import { blobRecordBytes, recordLocation, type SegmentBytes } from "./segment-format.ts";
import { SegmentIndex, type SegmentRow } from "./segment-index.ts";
import { recoverSegments } from "./segment-recovery.ts";
import type { SegmentTuning } from "./segment-tuning.ts";
import { SegmentUsage } from "./segment-usage.ts";

export interface SegmentStoreOptions {
  readonly layout: Layout;
  readonly disk: StorageDisk;
  readonly repairs?: RepairRecorder | undefined;
  readonly failStop: FailStop;
  readonly logger: Logger;
  readonly metrics: BlobMetrics;
  readonly tuning: SegmentTuning;
  readonly coalescer: Coalescer | undefined;
  readonly newSalt: () => Uint8Array;
  readonly nextWriteSequence: () => WriteSequence;
  /** Throttles background work. */
  readonly throttle: Throttle;
  readonly jobs: Jobs;
  readonly counts: SavedCounts | undefined;
}

/** The result of a removal, plus the ids that were not found in any segment. */
export interface SegmentCollectResult extends CollectResult {
  readonly notInSegments: readonly BlobId[];
}

interface Recovered {
  readonly files: SegmentFiles;
  readonly index: SegmentIndex;
  readonly nextSegment: number;
  /** The previous run's counts, if the index is as that run left it. */
  readonly saved: Counts["segments"];
}

/** Called when a read fails. */
type OnFailure = (error: DepositoError) => void;

/** Smaller than the number of catalog rows that are read at once for comparison with these ids. */
const idsPerPage = 250;
const anyWriteSequence = writeSequence(Number.MAX_SAFE_INTEGER);
const digestMismatch = { failed: "digest-mismatch" } as const;

/**
 * `layout.ts` shows the directory tree, and `segment-format.ts` the file format.
 *
 *   store, remove, collect ──► appender: one write and one sync for all queued requests ──► index ──► acknowledged
 *   open ──► index ──► one read of the whole record
 *
 * Segments hold only blobs; removals are recorded in the index. On opening, the store replays everything appended since
 * the last checkpoint and starts a new segment, so it never appends after a possibly torn tail. Rebuilding the index
 * from all segments brings back removed blobs that were not yet compacted away. Garbage collection removes them as
 * orphans.
 *
 * The rows of a missing or unreadable segment are kept, because the segment may come back.
 */
export class SegmentStore {
  readonly #options: SegmentStoreOptions;
  readonly #files: SegmentFiles;
  readonly #index: SegmentIndex;
  readonly #usage = new SegmentUsage();
  readonly #appender: SegmentAppender;
  readonly #compactor: SegmentCompactor;
  /** A snapshot of the index taken at opening, kept until all its rows are counted. */
  #initialSnapshot: ReturnType<SegmentIndex["snapshot"]> | undefined;
  #countedThrough: BlobId | undefined;
  #hasCountFailed = false;

  private constructor(options: SegmentStoreOptions, { files, index, nextSegment, saved }: Recovered) {
    this.#options = options;
    this.#files = files;
    this.#index = index;
    const onFreed = (segments: Iterable<number>) => this.#compactor.schedule(segments);
    const parts = { ...options, files, index, usage: this.#usage };
    this.#appender = new SegmentAppender({ ...parts, nextSegment, onFreed });
    this.#compactor = new SegmentCompactor({ ...parts, appender: this.#appender, folder: options.layout.segments });
    if (saved === undefined) this.#initialSnapshot = index.snapshot();
    else this.#usage.restore(saved.live);
    options.counts?.provide("segments", () => this.#countsToSave());
  }

  /** Creates any missing directories, and brings the index up to date with the segments. */
  static async open(options: SegmentStoreOptions): Promise<SegmentStore> {
    const { layout, disk, failStop, logger, metrics } = options;
    const files = await failStop.guard("opening the segments", () =>
      SegmentFiles.open({ path: layout.segments, disk, failStop }),
    );
    const onDamage = () => metrics.damaged.inc();
    // Without segments, an interrupted first start explains an unusable index.
    const repairs = files.numbers.length > 0 ? options.repairs : undefined;
    const index = await SegmentIndex.open({ layout, disk, failStop, logger, onDamage, repairs });
    const checkpoint = index.checkpointed;
    const previous = options.counts?.previous.segments;
    const isUnchanged = previous?.checkpoint === checkpoint && files.numbers.every((number) => number < checkpoint);
    const nextSegment = await recoverSegments({ files, index, checkpoint, logger });
    return new SegmentStore(options, { files, index, nextSegment, saved: isUnchanged ? previous : undefined });
  }

  /**
   * Verifies and stores blobs, and returns one result for each.
   * @throws {DepositoError} `not-enough-space`, in which case none of them is stored.
   */
  async store(blobs: readonly SmallBlob[]): Promise<readonly StoreResult[]> {
    const { nextWriteSequence } = this.#options;
    const checksums = blobs.map(verifiedChecksums);
    let at = 0;
    let count = 0;
    let recordBytes = 0;
    for (const { info } of blobs) {
      if (checksums[at++] === undefined) continue;
      count += 1;
      recordBytes += blobRecordBytes(info.sizeBytes);
    }
    if (count === 0) return blobs.map(() => digestMismatch);
    let results: readonly StoreResult[] = [];
    const apply = (batch: AppendBatch) => {
      results = blobs.map(({ info, bytes }, at) => {
        const blobChecksums = checksums[at];
        return blobChecksums === undefined
          ? digestMismatch
          : batch.store(info, bytes, nextWriteSequence(), blobChecksums);
      });
    };
    await this.#appender.submit({ blobs: count, bytes: recordBytes, apply });
    return results;
  }

  /**
   * Reads a blob's record into memory. Returns undefined if the blob is in no segment.
   * @throws {DepositoError} `blob-damaged`, `storage-unreadable`
   */
  async open(blobId: BlobId, onFailure: OnFailure): Promise<BlobContent | undefined> {
    try {
      const found = await this.#lookUp(blobId, borrowForRecord);
      return found && { ...contentOf(found.row, found.read, onFailure), loan: found.loan };
    } catch (error) {
      if (isFailedRead(error)) onFailure(error);
      throw error;
    }
  }

  /** Reads a blob's payload without verifying it. Returns undefined if the blob is in no segment. @throws as `open` */
  async readUnverified(blobId: BlobId): Promise<Buffer | undefined> {
    const found = await this.#lookUp(blobId);
    return found?.read.bytes.subarray(headerBytes, headerBytes + found.row.blob.sizeBytes);
  }

  /** Whether the index lists blobs although the folder looks like an empty mount point. */
  async isFolderMissing(): Promise<boolean> {
    if (!this.#files.mayBeUnmounted) return false;
    for (let after: BlobId | undefined; ;) {
      const { rows, next } = await this.#index.page(after, idsPerPage);
      if (rows.length > 0 || next === undefined) return rows.length > 0;
      after = next;
    }
  }

  /** Whether a segment could not be read completely, and so may hold blobs that the index lacks. */
  get hasUnknownBlobs(): boolean {
    return this.#index.unread.all.size > 0;
  }

  /** Whether the index has damaged rows. Their blobs are not counted until the rows are rebuilt from the segments. */
  get hasDamagedRows(): boolean {
    return this.#index.hasDamaged;
  }

  /** Returns a blob's metadata from the index. @throws {DepositoError} `storage-unreadable` */
  find(blobId: BlobId): StoredBlob | undefined {
    const row = this.#index.get(blobId);
    return row !== undefined && this.#files.has(row.segment) ? row.blob : undefined;
  }

  /** Like `find`, but also if the blob's segment is missing. */
  findIndexed(blobId: BlobId): StoredBlob | undefined {
    return this.#index.get(blobId)?.blob;
  }

  /**
   * Appends a new copy of a blob's record. Call this before relying on an existing blob, which may have been removed
   * and then re-indexed. Recovery finds the new copy, and it follows any removal record that an earlier release would
   * honor. Returns false if the blob is in no segment.
   * @throws {DepositoError} `blob-damaged`, `storage-unreadable`, `not-enough-space`
   */
  async ensureDurable(blobId: BlobId): Promise<boolean> {
    const row = this.#index.get(blobId);
    const read = row && (await this.#read(row));
    if (row === undefined || read === undefined) return false;
    const { header } = contentOf(row, read, () => undefined);
    const apply = (batch: AppendBatch) => batch.copyRecord(row, read.bytes, header);
    await this.#appender.submit({ blobs: 1, bytes: blobRecordBytes(row.blob.sizeBytes), apply });
    return true;
  }

  /** Returns false only if the blob is certainly in no segment. */
  mayHold(blobId: BlobId): boolean {
    try {
      return this.#index.get(blobId) !== undefined;
    } catch {
      return true; // the row is unreadable, so the blob may exist
    }
  }

  /** Removes blobs durably. Returns the ids that were in no segment. */
  async remove(blobIds: readonly BlobId[]): Promise<readonly BlobId[]> {
    return (await this.collect(blobIds, anyWriteSequence)).notInSegments;
  }

  /** Durably removes the given blobs whose staging sequence number is at most `maxWriteSequence`. */
  async collect(blobIds: readonly BlobId[], maxWriteSequence: WriteSequence): Promise<SegmentCollectResult> {
    let collected: SegmentCollectResult = { files: 0, bytes: 0, lowestRemaining: undefined, notInSegments: [] };
    await this.#appender.submit({
      blobs: 0,
      bytes: 0,
      apply: (batch) => {
        collected = collectInBatch(batch, blobIds, maxWriteSequence);
      },
    });
    return collected;
  }

  /** Yields the ids after `after` in order, a few hundred at a time. */
  async *blobIds(after: BlobId | undefined): AsyncGenerator<readonly BlobId[], void, void> {
    const returned = await this.#files.rescan();
    // The index may lack the records of segments that reappeared.
    if (returned.length > 0) this.#compactor.schedule(returned);
    this.#compactor.retryDeferred();
    yield* this.#idsWhere(after, (segment) => this.#files.has(segment));
  }

  /**
   * Yields the ids of blobs whose segment is missing. Either the file disappeared, or it was compacted and index damage
   * lost the newer rows. Only the catalog can decide whether these blobs are still needed.
   */
  async *missingIds(): AsyncGenerator<readonly BlobId[], void, void> {
    const isMissing = (segment: number) => !this.#files.has(segment);
    if (this.#usage.segments.some(isMissing)) yield* this.#idsWhere(undefined, isMissing);
  }

  /**
   * Counts the blobs that existed at opening; `usage` is exact afterwards. After a read error, the next call resumes
   * where this one stopped.
   * @throws the signal's reason; {DepositoError} `storage-unreadable`
   */
  async count(throttle: Throttle, signal: AbortSignal): Promise<void> {
    if (this.#usage.isCounted) return;
    const snapshot = this.#initialSnapshot;
    if (snapshot !== undefined) {
      try {
        for await (const rows of throttlePages(throttle, signal, snapshot.rows(this.#countedThrough))) {
          for (const row of rows) this.#usage.recordMove(undefined, row);
          this.#countedThrough = rows.at(-1)?.blob.blobId ?? this.#countedThrough;
        }
      } catch (error) {
        this.#hasCountFailed = true;
        throw error;
      }
      this.#initialSnapshot = undefined;
      await snapshot.close();
    }
    this.#usage.markCounted();
    this.#compactor.schedule(this.#files.numbers);
  }

  /** Compacts even segments that are mostly live, until `freeBytes` of the disk are free. */
  reclaimSpace(freeBytes: number): void {
    this.#compactor.reclaimSpace(freeBytes);
  }

  reclaimableBytes(): number {
    // Compaction waits for the count, and eviction must not wait for one that may never end.
    return this.#hasCountFailed && !this.#usage.isCounted ? 0 : this.#compactor.reclaimableBytes();
  }

  eraseRemoved(): Promise<boolean> {
    return this.#compactor.eraseRemoved();
  }

  eraseIndex(signal: AbortSignal): Promise<boolean> {
    return this.#index.eraseDeleted(signal);
  }

  usage(): { readonly files: number; readonly bytes: number } {
    return this.#usage.total();
  }

  /** Waits for all changes in flight and closes the files. Do not start changes afterwards. */
  async close(): Promise<void> {
    await this.#compactor.stop();
    await this.#appender.close();
    await this.#initialSnapshot?.close();
    // The saved counts must not outlast rows that a power failure would lose. `failStop` records any failure.
    await this.#index.sync().catch(() => undefined);
    await this.#index.close();
    this.#files.close();
  }

  #countsToSave(): Counts["segments"] {
    const live = this.#usage.saved;
    const isExact = live !== undefined && !this.#index.hasMisread && !this.#options.failStop.hasFailed;
    return isExact ? { checkpoint: this.#index.checkpointed, live } : undefined;
  }

  async *#idsWhere(after: BlobId | undefined, matches: (segment: number) => boolean) {
    let from = after;
    do {
      const { rows, next } = await this.#index.page(from, idsPerPage);
      yield rows.filter(({ segment }) => matches(segment)).map(({ blob }) => blob.blobId);
      from = next;
    } while (from !== undefined);
  }

  /** Finds and reads a blob's record, and retries if compaction moves the record during the read. */
  async #lookUp(
    blobId: BlobId,
    loanFor?: (lengthBytes: number) => Loan | undefined,
  ): Promise<{ readonly row: SegmentRow; readonly read: SegmentBytes; readonly loan: Loan | undefined } | undefined> {
    for (let row = this.#index.get(blobId); row !== undefined;) {
      const loan = loanFor?.(fileBytes(row.blob.sizeBytes));
      const read = await this.#read(row, loan?.bytes);
      if (read !== undefined) return { row, read, loan };
      const now = this.#index.get(blobId);
      const hasMoved = now?.segment !== row.segment || now.offset !== row.offset;
      row = hasMoved ? now : undefined;
    }
    return undefined;
  }

  async #read({ blob, segment, offset }: SegmentRow, into?: Buffer): Promise<SegmentBytes | undefined> {
    try {
      return await this.#files.read(segment, offset, fileBytes(blob.sizeBytes), into);
    } catch (error) {
      throw readFailure(`blob ${blob.blobId}`, error, "blob-damaged");
    }
  }
}

/**
 * Returns the blob's checksums, or undefined if the bytes do not match its metadata. A matching `checksum` saves
 * hashing. A mismatch may be the sender's error, so the digest then decides.
 */
function verifiedChecksums({ info, bytes, checksum }: SmallBlob): Checksums | undefined {
  if (bytes.length !== info.sizeBytes) return undefined;
  const checksums = checksumsOf(info.blobId, bytes);
  return checksums.tableCrc === checksum || matchesDigest(bytes, info.sha256) ? checksums : undefined;
}

/** @throws {DepositoError} `blob-damaged` */
function contentOf({ blob, segment, offset }: SegmentRow, { bytes, salt }: SegmentBytes, onFailure: OnFailure) {
  const { blobId } = blob;
  const damaged = (reason: string) => new DepositoError("blob-damaged", `blob ${blobId}: ${reason}`);
  if (salt === undefined) throw damaged(`the header of segment ${segment} is damaged`);
  const content = inMemoryContent({ blobId, onFailure }, bytes, { location: recordLocation(salt, offset) });
  const { sizeBytes, sha256, writeSequence: number } = content.header.blob;
  if (sizeBytes !== blob.sizeBytes || sha256 !== blob.sha256 || number !== blob.writeSequence)
    throw damaged("its header does not match its row in the segment index");
  return content;
}

function collectInBatch(
  batch: AppendBatch,
  blobIds: readonly BlobId[],
  maxWriteSequence: WriteSequence,
): SegmentCollectResult {
  const notInSegments: BlobId[] = [];
  let files = 0;
  let bytes = 0;
  let lowestRemaining: WriteSequence | undefined;
  for (const blobId of blobIds) {
    const row = batch.rowOf(blobId);
    if (row === undefined) notInSegments.push(blobId);
    else if (row === "damaged") {
      // The staging sequence number is unknown, so only an unconditional removal applies.
      if (maxWriteSequence === anyWriteSequence) batch.remove(blobId);
    } else if (row.blob.writeSequence > maxWriteSequence)
      lowestRemaining = minWriteSequence(lowestRemaining, row.blob.writeSequence);
    else {
      batch.remove(blobId);
      files += 1;
      bytes += row.blob.sizeBytes;
    }
  }
  return { files, bytes, lowestRemaining, notInSegments };
}

/** Returns the lower of two optional sequence numbers. */
export function minWriteSequence(
  one: WriteSequence | undefined,
  other: WriteSequence | undefined,
): WriteSequence | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  return one < other ? one : other;
}
