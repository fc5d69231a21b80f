import { hash } from "node:crypto";
import { DepositoError, hasCode } from "../../../base/errors.ts";
import type { Throttle } from "../../../base/flow/background-throttle.ts";
import type { BlobId } from "../../../base/ids.ts";
import type { Logger } from "../../../base/telemetry/logger.ts";
import type { StorageDisk } from "../../disk/storage-disk.ts";
import { type BlobHeader, fileBytes, findHeader, headerBytes, isIntact } from "../blob-format.ts";
import type { BlobMetrics } from "../blob-metrics.ts";
import type { AppendBatch } from "./append-batch.ts";
import type { SegmentAppender } from "./segment-appender.ts";
import { isUnreadable, type SegmentFiles } from "./segment-files.ts";
import { scanSegment } from "./segment-footer.ts";
import { blobRecordBytes, recordLocation } from "./segment-format.ts";
import type { SegmentIndex, SegmentRow } from "./segment-index.ts";
import { reconcileSegment } from "./segment-reconciliation.ts";
import type { SegmentTuning } from "./segment-tuning.ts";
import type { SegmentUsage } from "./segment-usage.ts";

export interface SegmentCompactorOptions {
  readonly files: SegmentFiles;
  readonly index: SegmentIndex;
  readonly usage: SegmentUsage;
  readonly appender: Pick<SegmentAppender, "current" | "currentBytes" | "seal" | "submit">;
  readonly disk: StorageDisk;
  /** Where the segments lie: it may be a volume of its own. */
  readonly folder: string;
  readonly throttle: Throttle;
  readonly tuning: SegmentTuning;
  readonly logger: Logger;
  readonly metrics: BlobMetrics;
}

interface ReadRecord {
  readonly record: Buffer;
  readonly header: BlobHeader | undefined;
}

/** A live record on its way to the current segment. */
interface LiveRecord extends ReadRecord {
  readonly row: SegmentRow;
  readonly header: BlobHeader;
}

/** Sealed segments of less than this share of a whole one are brought together when there are so many. */
const tinyShare = 1 / 4;
const tinySegments = 8;
/** Where room is scarce, a segment is moved for so much of it. */
const minGain = 1 / 8;
/** The current segment is ended early where less than half of so many bytes is needed, or of what is written ahead. */
const minSealBytes = 16 << 10;
/** Nothing waits for more than so many blobs. */
const blobsPerBatch = 128;

/**
 * Gives back the room of blobs that were removed, one sealed segment at a time:
 *
 *   less than half of it is needed ──► (the current one is sealed first)
 *   more, but room is scarce ────────► the poorest first, until there is enough
 *      │
 *      └─► held against the index ──► what is needed is appended to the current segment ──► unlinked
 *             └ something counts again that the index did not know: it stays until that was compared with the catalog
 *
 * This is the only way in which a segment goes. One that cannot be read to its end now stays, and is looked at again later.
 *
 * Records keep the number they were staged with, and damage in their bytes: the scrub finds that where they are now. What
 * is moved shares the rounds of what is stored, a batch at a time, and is looked for in pieces, so nothing waits for long. Nothing is synced
 * for it but the rounds: a replay begins at the segment that they are in.
 */
export class SegmentCompactor {
  readonly #options: SegmentCompactorOptions;
  /** Segments that may have become worth it since they were looked at. */
  readonly #dirty = new Set<number>();
  /** Those that could not be looked at. */
  readonly #deferred = new Set<number>();
  readonly #tiny = new Set<number>();
  #running: Promise<void> | undefined;
  /** Since the running look began. */
  #isRequested = false;
  /** So much of the disk shall be free. */
  #targetFreeBytes = 0;
  readonly #stopping = new AbortController();

  constructor(options: SegmentCompactorOptions) {
    this.#options = options;
  }

  /** Something in these segments is not needed any more, or they were sealed. */
  schedule(segments: Iterable<number>): void {
    for (const segment of segments) this.#dirty.add(segment);
    this.#start();
  }

  /** What could not be read is tried again, and what the index is in doubt of is read from the segments. */
  retryDeferred(): void {
    if (this.#deferred.size > 0 || this.#needsReconciling) this.schedule(this.#deferred);
    this.#deferred.clear();
  }

  /** Room is scarce: until so much is free, segments are moved of which little is not needed any more. */
  reclaimSpace(freeBytes: number): void {
    this.#targetFreeBytes = freeBytes;
    this.#start();
  }

  #start(): void {
    if (this.#isStopped || !this.#options.usage.isCounted) return;
    this.#isRequested = true;
    if (this.#running !== undefined) return;
    this.#running = this.#run().finally(() => {
      this.#running = undefined;
      // It may have been past what it was asked for, and perhaps it is not asked again.
      if (this.#isRequested) this.#start();
    });
  }

  /** Resolves when nothing is moved any more. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  get #isStopped(): boolean {
    return this.#stopping.signal.aborted;
  }

  async #run(): Promise<void> {
    const { appender } = this.#options;
    this.#isRequested = false;
    if (this.#needsReconciling && !(await this.#try(undefined, () => this.#reconcileIndex()))) return;
    for (const segment of this.#options.index.compacting.all)
      if (!(await this.#try(segment, () => this.#compact(segment)))) return;
    for (const segment of this.#dirty) {
      if (segment === appender.current && this.#isCurrentSparse(1 / 2)) await appender.seal().catch(() => undefined);
      if (segment >= appender.current) continue; // looked at again when it is sealed
      this.#dirty.delete(segment);
      if (!(await this.#try(segment, () => this.#compactIfSparse(segment)))) return;
    }
    const targetFreeBytes = this.#targetFreeBytes;
    this.#targetFreeBytes = 0;
    // This is not awaited, so what fails in it must end here; the next measure of the room asks again.
    if (targetFreeBytes > 0) await this.#try(undefined, () => this.#reclaimSpace(targetFreeBytes));
  }

  /** False when nothing more is to be done. */
  async #try(segment: number | undefined, task: () => Promise<void>): Promise<boolean> {
    if (this.#isStopped) return false;
    try {
      await task();
    } catch (error) {
      if (this.#isStopped || hasCode(error, "storage-failed")) return false;
      if (segment !== undefined) this.#deferred.add(segment);
      this.#options.logger.info({ segment, err: error }, "room in segments could not be given back yet");
    }
    return !this.#isStopped;
  }

  async #reclaimSpace(targetFreeBytes: number): Promise<void> {
    const { disk, folder, appender } = this.#options;
    const isEnough = async () => (await disk.space(folder)).freeBytes >= targetFreeBytes;
    if (await isEnough()) return;
    if (this.#isCurrentSparse(minGain)) await appender.seal().catch(() => undefined);
    for (const segment of await this.#sparsestSegments()) {
      if ((await isEnough()) || !(await this.#try(segment, () => this.#compact(segment)))) return;
    }
  }

  /** Sealed segments that are worth it where room is scarce; first those of which least is needed. */
  async #sparsestSegments(): Promise<readonly number[]> {
    const { files, usage, tuning, appender } = this.#options;
    const found: { readonly segment: number; readonly share: number }[] = [];
    for (const segment of files.numbers) {
      const { recordBytes } = usage.liveIn(segment);
      // Most are full, and not even looked at.
      if (segment >= appender.current || recordBytes > (1 - minGain) * tuning.segmentBytes) continue;
      const share = recordBytes / ((await files.sizeOf(segment)) ?? recordBytes);
      if (share <= 1 - minGain) found.push({ segment, share });
    }
    return found.toSorted((one, other) => one.share - other.share).map(({ segment }) => segment);
  }

  /** Whether at least such a share of what was written of the current segment is not needed any more. */
  #isCurrentSparse(share: number): boolean {
    const { appender, usage, tuning } = this.#options;
    const { current, currentBytes } = appender;
    const isLargeEnough = currentBytes >= Math.max(tuning.preallocateBytes, minSealBytes);
    return isLargeEnough && usage.liveIn(current).recordBytes < (1 - share) * currentBytes;
  }

  get #needsReconciling(): boolean {
    const { unread, hasDamaged } = this.#options.index;
    return unread.all.size > 0 || hasDamaged;
  }

  /** A damaged row may be of any segment. */
  async #reconcileIndex(): Promise<void> {
    const { index, files, appender, logger } = this.#options;
    const { hasDamaged } = index;
    // The current one too has what a damaged row may be of.
    if (hasDamaged) await appender.seal();
    const segments = hasDamaged ? files.numbers.filter((number) => number < appender.current) : [...index.unread.all];
    for (const segment of segments) {
      if (this.#isStopped) return;
      let isRead = true;
      try {
        const { reindexed } = await reconcileSegment(this.#options, segment, this.#stopping.signal);
        if (reindexed > 0)
          logger.warn({ segment, blobs: reindexed }, "the index of the segments did not know of blobs that are there");
      } catch (error) {
        if (!isUnreadable(error) && !hasCode(error, "storage-unreadable")) throw error;
        // What was taken away is not waited for: it is compared anew when it is back.
        isRead = !files.has(segment);
      }
      // A kill must not take what was found, and leave that nothing is to be looked for.
      await index.flush();
      await (isRead ? index.unread.delete(segment) : index.unread.add(segment));
    }
    if (hasDamaged) await index.dropDamagedRows();
  }

  async #compactIfSparse(segment: number): Promise<void> {
    const { files, usage, tuning } = this.#options;
    const sizeBytes = files.has(segment) ? await files.sizeOf(segment) : undefined;
    if (sizeBytes === undefined) return;
    const live = usage.liveIn(segment);
    if (2 * live.recordBytes < sizeBytes) return await this.#compact(segment);
    if (live.recordBytes < tinyShare * tuning.segmentBytes) this.#tiny.add(segment);
    if (this.#tiny.size < tinySegments) return;
    for (const tiny of this.#tiny) if (!this.#isStopped) await this.#compact(tiny);
  }

  async #compact(segment: number): Promise<void> {
    const { files, usage, metrics, index } = this.#options;
    this.#tiny.delete(segment);
    if (!files.has(segment)) return await index.compacting.delete(segment);
    const { recordBytes } = usage.liveIn(segment);
    if (recordBytes > 0 && !(await this.#hasSpaceFor(recordBytes))) return;
    const { reindexed, blobIds, hasLiveRecords } = await reconcileSegment(
      this.#options,
      segment,
      this.#stopping.signal,
    );
    if (reindexed > 0) return;
    const moved = new Set<BlobId>();
    // What a rewrite had moved before it was interrupted is not known any more, and would be back, were it forgotten that it was removed.
    const isResumed = index.compacting.all.has(segment);
    // A rewrite that is interrupted leaves records of blobs that have another: they must go before that is removed and forgotten.
    if (hasLiveRecords || recordBytes > 0) await index.compacting.add(segment);
    // The sum may lack a row that was once read wrong: what is still needed is told by the index itself.
    if (hasLiveRecords) await this.#moveListed(segment, moved);
    if (usage.liveIn(segment).count > 0) await this.#moveRest(segment, moved);
    metrics.rewrittenBytes.inc(recordBytes);
    if (this.#isStopped) return;
    if (usage.liveIn(segment).count > 0) return;
    await this.#remove(segment);
    await index.compacting.delete(segment);
    if (!isResumed && index.compacting.all.size === 0)
      await this.#dropTombstones(blobIds.filter((blobId) => !moved.has(blobId)));
  }

  /** LevelDB on the same disk must not meet its end for it. */
  async #hasSpaceFor(bytes: number): Promise<boolean> {
    const { disk, folder, tuning } = this.#options;
    return (await disk.space(folder)).freeBytes - bytes >= tuning.compactionReserveBytes;
  }

  /** All that the segment says of itself and the index still needs. */
  async #moveListed(segment: number, moved: Set<BlobId>): Promise<void> {
    const { files, throttle, tuning } = this.#options;
    let hasDamaged = false;
    let batch: LiveRecord[] = [];
    let batchBytes = 0;
    const append = async () => {
      for (const { row } of batch) moved.add(row.blob.blobId);
      if (batch.length > 0) await this.#append(batch);
      [batch, batchBytes] = [[], 0];
    };
    for await (const events of scanSegment(files, segment))
      await throttle.run(this.#stopping.signal, async () => {
        for (const event of events) {
          if (this.#isStopped) return;
          if (event.type !== "stored" || !this.#isLive(event.row)) continue;
          const { record, header } = await this.#read(event.row);
          if (header === undefined) {
            hasDamaged = true;
            continue;
          }
          batch.push({ row: event.row, record, header });
          batchBytes += record.length;
          if (batch.length >= blobsPerBatch || batchBytes >= tuning.compactionBatchBytes) await append();
        }
      });
    await append();
    if (hasDamaged) await this.#moveRest(segment, moved);
  }

  /** Those whose header is damaged, and those of which the contents of the segment say nothing. */
  async #moveRest(segment: number, moved: Set<BlobId>): Promise<void> {
    const { index, usage } = this.#options;
    await index.flush();
    const snapshot = index.snapshot();
    try {
      for await (const rows of snapshot.rows())
        for (const row of rows) {
          if (this.#isStopped) return;
          if (row.segment !== segment || !this.#isLive(row)) continue;
          if (await this.#moveDamaged(row)) moved.add(row.blob.blobId);
        }
    } finally {
      await snapshot.close();
    }
    // The sum has a blob twice whose row was replaced while it could not be read.
    if (!index.hasDamaged) usage.forget(segment);
  }

  /** Right bytes get a new header where theirs is damaged. False: neither is right, and the blob is missing from then on. */
  async #moveDamaged(row: SegmentRow): Promise<boolean> {
    const { appender } = this.#options;
    const { record, header } = await this.#read(row);
    if (header !== undefined) {
      await this.#append([{ row, record, header }]);
      return true;
    }
    const bytes = record.subarray(headerBytes, headerBytes + row.blob.sizeBytes);
    const isIntactPayload = hash("sha256", bytes) === row.blob.sha256;
    if (!isIntactPayload) await appender.submit({ blobs: 0, bytes: 0, apply: (appendBatch) => appendBatch.drop(row) });
    else {
      const recordBytes = blobRecordBytes(bytes.length);
      await appender.submit({
        blobs: 1,
        bytes: recordBytes,
        apply: (appendBatch) => appendBatch.rebuildRecord(row, bytes),
      });
    }
    this.#requireMoved(row);
    return isIntactPayload;
  }

  /** Whether the blob still lies there. @throws {DepositoError} `storage-unreadable` when the index cannot tell */
  #isLive(row: SegmentRow): boolean {
    const now = this.#options.index.get(row.blob.blobId);
    return now?.segment === row.segment && now.offset === row.offset;
  }

  /** A round passes over a blob whose row it cannot read. @throws {DepositoError} `storage-unreadable` */
  #requireMoved(row: SegmentRow): void {
    if (this.#isLive(row)) throw new DepositoError("storage-unreadable", `blob ${row.blob.blobId} was not moved`);
  }

  /**
   * A record as it lies there; `header` is undefined when that is damaged. What looks damaged is read again: the record that it was
   * read from goes, so an error on the way from the disk would become lasting damage.
   * @throws what the disk says when it does not show the record
   */
  async #read(row: SegmentRow): Promise<ReadRecord> {
    const first = await this.#readOnce(row);
    return first.header !== undefined && isIntact(first.record, first.header) ? first : await this.#readOnce(row);
  }

  async #readOnce(row: SegmentRow): Promise<ReadRecord> {
    const { segment, offset, blob } = row;
    const read = await this.#options.files.read(segment, offset, fileBytes(blob.sizeBytes));
    if (read === undefined) throw new DepositoError("storage-unreadable", `segment ${segment} is not there now`);
    const record = read.bytes;
    const header = read.salt && findHeader(record, recordLocation(read.salt, offset));
    const matches = header?.blob.blobId === blob.blobId && header.blob.sizeBytes === blob.sizeBytes;
    return { record, header: matches && record.length === fileBytes(blob.sizeBytes) ? header : undefined };
  }

  async #append(batch: readonly LiveRecord[]): Promise<void> {
    await this.#options.appender.submit({
      blobs: batch.length,
      bytes: batch.reduce((sum, { row }) => sum + blobRecordBytes(row.blob.sizeBytes), 0),
      apply: (appendBatch) => {
        for (const { row, record, header } of batch) appendBatch.copyRecord(row, record, header);
      },
    });
    for (const { row } of batch) this.#requireMoved(row);
  }

  async #remove(segment: number): Promise<void> {
    const { files, usage, index } = this.#options;
    this.#tiny.delete(segment);
    // Rows that LevelDB has not got yet would point to a segment that is gone, after a kill.
    await index.flush();
    await files.remove(segment);
    usage.forget(segment);
  }

  /** With the records went the need to know that they were removed. */
  async #dropTombstones(blobIds: readonly BlobId[]): Promise<void> {
    for (let at = 0; at < blobIds.length; at += blobsPerBatch) {
      const page = blobIds.slice(at, at + blobsPerBatch);
      const apply = (appendBatch: AppendBatch) => {
        for (const blobId of page) appendBatch.dropTombstone(blobId);
      };
      await this.#options.appender.submit({ blobs: 0, bytes: 0, apply });
    }
  }
}
