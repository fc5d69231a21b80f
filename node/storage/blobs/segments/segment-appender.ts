/**
 * The single writer of segments. It queues stores, removals and compaction copies, and applies them as group commits:
 * one write and one sync for each batch, followed by the index update.
 */

import { DepositoError, hasCode } from "../../../base/errors.ts";
import type { Coalescer } from "../../../base/flow/coalescer.ts";
import type { BlobId } from "../../../base/ids.ts";
import { invariant } from "../../../base/invariant.ts";
import type { FailStop } from "../../disk/fail-stop.ts";
import { guardStaging } from "../../disk/guard-staging.ts";
import type { StorageDisk } from "../../disk/storage-disk.ts";
import type { BlobMetrics } from "../blob-metrics.ts";
import { AppendBatch, BatchBuffer, type OpenSegment } from "./append-batch.ts";
import type { SegmentFiles } from "./segment-files.ts";
import { SegmentFooter } from "./segment-footer.ts";
import { firstRecordAt } from "./segment-format.ts";
import type { IndexEntry, SegmentIndex } from "./segment-index.ts";
import type { SegmentTuning } from "./segment-tuning.ts";
import type { SegmentUsage } from "./segment-usage.ts";

export interface SegmentAppenderOptions {
  readonly files: SegmentFiles;
  readonly index: SegmentIndex;
  readonly usage: SegmentUsage;
  readonly disk: StorageDisk;
  readonly failStop: FailStop;
  readonly metrics: BlobMetrics;
  readonly tuning: SegmentTuning;
  /** Delays a batch so that more requests can join it. Undefined means no delay. */
  readonly coalescer: Coalescer | undefined;
  /** Returns 16 unpredictable bytes. */
  readonly newSalt: () => Uint8Array;
  readonly nextSegment: number;
  /** Called with segments that were sealed or that gained dead records, and so may be worth compacting. */
  readonly onFreed: (segments: Iterable<number>) => void;
}

/** From this batch size on, writing the bytes twice (as zeros first) costs more than syncing the new file length. */
const skipPreallocationBytes = 512 << 10;

/** One caller's contribution to a batch. */
export interface AppendRequest {
  /** The number of records to append. A request with no records needs no disk space. */
  readonly blobs: number;
  /** The total size of those records. */
  readonly bytes: number;
  readonly apply: (batch: AppendBatch) => void;
}

interface QueuedRequest extends AppendRequest {
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/**
 * The path of a request:
 *
 *   store ───┐
 *   compact ─┼─► queue ──► one batch: one write after the last record ──► one sync ──► index ──► all resolve
 *   remove ──┤                                                                         └ synced too, if blobs are removed
 *   collect ─┘
 *
 * Requests that arrive during a batch share the next one. Every record that the index points to is durable. Blob
 * positions can be rebuilt from the segments: records are stored in batch order, so a replay produces the same rows.
 */
export class SegmentAppender {
  readonly #options: SegmentAppenderOptions;
  readonly #buffer = new BatchBuffer();
  readonly #zeros = Buffer.alloc(64 << 10);
  #segment: OpenSegment | undefined;
  #isSealDue = false;
  #nextSegment: number;
  #waiting: QueuedRequest[] = [];
  #running: Promise<void> | undefined;

  constructor(options: SegmentAppenderOptions) {
    this.#options = options;
    this.#nextSegment = options.nextSegment;
  }

  /** The number of the open segment, or of the next one if none is open. All lower numbers are sealed. */
  get current(): number {
    return this.#segment?.number ?? this.#nextSegment;
  }

  /**
   * Queues a request for a batch. Resolves once its changes are durable and visible.
   * @throws {DepositoError} `not-enough-space` (nothing of the request is stored), `storage-failed`
   */
  submit(request: AppendRequest): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ ...request, resolve, reject });
      this.#running ??= this.#runBatches();
    });
  }

  get currentBytes(): number {
    return this.#segment?.end ?? 0;
  }

  /** Seals the current segment before it is full, so that it can be compacted or reconciled. */
  seal(): Promise<void> {
    const apply = () => {
      this.#isSealDue = true;
    };
    return this.submit({ blobs: 0, bytes: 0, apply });
  }

  /**
   * Waits for all queued requests, seals the segment, and moves the checkpoint past it, so that the next start replays
   * nothing. Do not call `submit` afterwards.
   */
  async close(): Promise<void> {
    while (this.#running !== undefined) await this.#running;
    // `failStop` records any failure.
    await this.#finishSegment().catch(() => undefined);
    if (this.#segment !== undefined) this.#close(this.#segment);
    this.#segment = undefined;
  }

  async #runBatches(): Promise<void> {
    const { coalescer } = this.#options;
    while (this.#waiting.length > 0) {
      await (coalescer && new Promise<void>((resolve) => coalescer.schedule(resolve)));
      const requests = this.#nextBatch();
      coalescer?.recordBatchSize(requests.reduce((sum, { blobs }) => sum + blobs, 0));
      try {
        await this.#commitBatch(requests);
        for (const request of requests) request.resolve();
      } catch (error) {
        this.#handleFailure(requests, error);
      }
    }
    this.#running = undefined;
  }

  #nextBatch(): readonly QueuedRequest[] {
    const { tuning } = this.#options;
    let count = 0;
    let blobs = 0;
    let bytes = 0;
    for (const request of this.#waiting) {
      blobs += request.blobs;
      bytes += request.bytes;
      const isOverLimit = blobs > tuning.batchBlobs || bytes > tuning.batchBytes;
      if (count > 0 && isOverLimit) break;
      count += 1;
    }
    return this.#waiting.splice(0, count);
  }

  /**
   * Rejects a failed batch. If the disk was full, removals are queued again on their own, since they need no space in a
   * segment.
   */
  #handleFailure(requests: readonly QueuedRequest[], error: unknown): void {
    const removals = requests.filter(({ blobs }) => blobs === 0);
    const retriesRemovals = hasCode(error, "not-enough-space") && removals.length < requests.length;
    for (const request of requests) if (!retriesRemovals || request.blobs > 0) request.reject(error);
    if (retriesRemovals) this.#waiting.unshift(...removals);
  }

  /** Appends and syncs one batch, and updates the index. This is a group commit to disk, not a Raft commit. */
  async #commitBatch(requests: readonly AppendRequest[]): Promise<void> {
    const { failStop, index, usage, metrics, tuning } = this.#options;
    failStop.check();
    if (index.isFull) await index.flush();
    const blobs = requests.reduce((sum, request) => sum + request.blobs, 0);
    if (blobs > 0 && (!this.#hasOpenSegment() || this.#current().end >= tuning.segmentBytes))
      await this.#startSegment();
    const batch = new AppendBatch(index, this.#buffer, this.current, () => this.#current());
    for (const request of requests) request.apply(batch);
    if (!batch.isEmpty) {
      await this.#append(batch.finish());
      metrics.commits.inc(blobs);
    }
    const rows = new Map<BlobId, IndexEntry | undefined>();
    const freed = new Set<number>();
    for (const [blobId, { from, to }] of batch.changes) {
      rows.set(blobId, to);
      usage.recordMove(from, to?.blob === undefined ? undefined : to);
      if (from !== undefined) freed.add(from.segment);
    }
    if (rows.size > 0) index.put(rows);
    if (batch.hasRemovals) await index.sync();
    if (freed.size > 0) this.#options.onFreed(freed);
    this.#buffer.shrink(2 * tuning.batchBytes);
    if (this.#isSealDue) await this.#finishSegment();
  }

  /**
   * Writes and syncs the records of a batch. Usually this is one awaited write (`O_DSYNC` on Linux) over preallocated
   * zeros. Any failure of that write is fatal.
   */
  async #append(records: Buffer): Promise<void> {
    const { disk, failStop, metrics } = this.#options;
    const segment = this.#current();
    const { syncedFd, end, lengthBytes } = segment;
    if (end + records.length <= lengthBytes)
      await failStop.guard("writing a segment", () => disk.writeSynced(syncedFd, [records], end));
    else await this.#extend(segment, records);
    metrics.segmentSyncs.inc();
    segment.footer.addRecords(records, end);
    segment.end += records.length;
  }

  /** Writes and syncs records that do not fit into the preallocated zeros, and preallocates more zeros after them. */
  async #extend(segment: OpenSegment, records: Buffer): Promise<void> {
    const { disk, failStop, tuning } = this.#options;
    const { fd, end } = segment;
    const newEnd = end + records.length;
    const isLast = newEnd + tuning.preallocateBytes > tuning.segmentBytes;
    const isLarge = records.length >= Math.min(tuning.preallocateBytes, skipPreallocationBytes);
    for (const preallocateBytes of isLast || isLarge ? [0] : [tuning.preallocateBytes, 0]) {
      try {
        const parts = [records, ...this.#zerosOf(preallocateBytes)];
        await guardStaging(failStop, "writing a segment", () => disk.write(fd, parts, end));
        segment.lengthBytes = Math.max(segment.lengthBytes, newEnd + preallocateBytes);
        return await failStop.guard("syncing a segment", () => disk.syncFile(fd));
      } catch (error) {
        if (!hasCode(error, "not-enough-space")) throw error;
        await this.#undo(segment, records.length);
      }
    }
    throw new DepositoError("not-enough-space", "writing a segment: the disk is full");
  }

  /**
   * Overwrites partially written records with zeros, so that a replay cannot find them. This needs no new disk space,
   * because it touches only bytes that the file already has.
   */
  async #undo(segment: OpenSegment, recordsBytes: number): Promise<void> {
    const { disk, failStop } = this.#options;
    const { fd, end } = segment;
    segment.lengthBytes = Math.max(end, disk.sizeOf(fd));
    const zeros = this.#zerosOf(Math.min(recordsBytes, segment.lengthBytes - end));
    if (zeros.length === 0) return;
    await failStop.guard("undoing a write", () => disk.write(fd, zeros, end));
    await failStop.guard("syncing a segment", () => disk.syncFile(fd));
  }

  #zerosOf(length: number): Uint8Array[] {
    const parts: Uint8Array[] = [];
    for (let rest = length; rest > 0; rest -= this.#zeros.length) parts.push(this.#zeros.subarray(0, rest));
    return parts;
  }

  /** Seals the current segment and starts the next. */
  async #startSegment(): Promise<void> {
    const { files, index, newSalt } = this.#options;
    const number = this.#nextSegment;
    const salt = newSalt();
    const opened = await files.create(number, salt);
    if (this.#segment === undefined) await index.checkpoint(number);
    await this.#finishSegment();
    // Not earlier: the compactor deletes a segment below `current` that has no live records, and this one is still
    // empty.
    this.#nextSegment += 1;
    this.#segment = {
      number,
      ...opened,
      salt,
      footer: new SegmentFooter(),
      end: firstRecordAt,
      lengthBytes: firstRecordAt,
    };
  }

  /**
   * Seals the current segment before moving the checkpoint past it, because recovery ignores segments before the
   * checkpoint.
   */
  async #finishSegment(): Promise<void> {
    const previous = this.#segment;
    this.#isSealDue = false;
    if (previous === undefined) return;
    await this.#seal(previous);
    // Compaction may delete this segment before the next one exists. The checkpoint prevents reuse of its number, which
    // would make old tombstones cover new blobs.
    await this.#options.index.checkpoint(this.#nextSegment);
    this.#segment = undefined;
    this.#close(previous);
    this.#options.onFreed([previous.number]);
  }

  #seal({ fd, footer, salt, end, lengthBytes }: OpenSegment): Promise<void> {
    return this.#options.files.writeFooter(fd, footer.finish(salt, end, lengthBytes));
  }

  #close({ fd, syncedFd }: OpenSegment): void {
    this.#options.disk.close(fd);
    this.#options.disk.close(syncedFd);
  }

  /** False before the first record, and after the segment's file has disappeared. */
  #hasOpenSegment(): boolean {
    return this.#segment !== undefined && this.#options.files.has(this.#segment.number);
  }

  #current(): OpenSegment {
    invariant(this.#segment !== undefined, () => "no segment is open");
    return this.#segment;
  }
}
