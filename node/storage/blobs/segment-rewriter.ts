import { hash } from "node:crypto";
import { DepositoError, hasCode } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import type { Logger } from "../../base/logger.ts";
import type { Pace } from "../../base/spare-time.ts";
import type { StorageDisk } from "../disk.ts";
import type { BlobMetrics } from "./blob-metrics.ts";
import { fileBytes, findHeader, type Header, headerBytes, isIntact } from "./format.ts";
import { adoptSegment } from "./segment-adoption.ts";
import type { SegmentAppender } from "./segment-appender.ts";
import { eventsIn } from "./segment-contents.ts";
import { isUnreadable, type SegmentFiles } from "./segment-files.ts";
import { blobRecordBytes, spotOf } from "./segment-format.ts";
import type { SegmentIndex, SegmentRow } from "./segment-index.ts";
import type { Round } from "./segment-round.ts";
import type { SegmentTuning } from "./segment-tuning.ts";
import type { SegmentUsage } from "./segment-usage.ts";

export interface SegmentRewriterOptions {
  readonly files: SegmentFiles;
  readonly index: SegmentIndex;
  readonly usage: SegmentUsage;
  readonly appender: Pick<SegmentAppender, "current" | "currentBytes" | "seal" | "take">;
  readonly disk: StorageDisk;
  /** Where the segments lie: it may be a volume of its own. */
  readonly folder: string;
  readonly pace: Pace;
  readonly tuning: SegmentTuning;
  readonly logger: Logger;
  readonly metrics: BlobMetrics;
}

interface ReadRecord {
  readonly record: Buffer;
  readonly header: Header | undefined;
}

/** A live record on its way to the current segment. */
interface Carried extends ReadRecord {
  readonly row: SegmentRow;
  readonly header: Header;
}

/** Sealed segments of less than this share of a whole one are brought together when there are so many. */
const tinyShare = 1 / 4;
const tinySegments = 8;
/** Where room is scarce, a segment is moved for so much of it. */
const leastGain = 1 / 8;
/** The current segment is ended early where less than half of so many bytes is needed, or of what is written ahead. */
const leastSealed = 16 << 10;
/** Nothing waits for more than so many blobs. */
const blobsAtOnce = 128;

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
export class SegmentRewriter {
  readonly #options: SegmentRewriterOptions;
  /** Segments that may have become worth it since they were looked at. */
  readonly #dirty = new Set<number>();
  /** Those that could not be looked at. */
  readonly #later = new Set<number>();
  readonly #tiny = new Set<number>();
  #running: Promise<void> | undefined;
  /** Since the running look began. */
  #isAsked = false;
  /** So much of the disk shall be free. */
  #wantedBytes = 0;
  readonly #stopping = new AbortController();

  constructor(options: SegmentRewriterOptions) {
    this.#options = options;
  }

  /** Something in these segments is not needed any more, or they were sealed. */
  look(segments: Iterable<number>): void {
    for (const segment of segments) this.#dirty.add(segment);
    this.#begin();
  }

  /** What could not be read is tried again, and what the index is in doubt of is read from the segments. */
  again(): void {
    if (this.#later.size > 0 || this.#isInDoubt) this.look(this.#later);
    this.#later.clear();
  }

  /** Room is scarce: until so much is free, segments are moved of which little is not needed any more. */
  makeRoom(freeBytes: number): void {
    this.#wantedBytes = freeBytes;
    this.#begin();
  }

  #begin(): void {
    if (this.#isStopped || !this.#options.usage.isCounted) return;
    this.#isAsked = true;
    if (this.#running !== undefined) return;
    this.#running = this.#run().finally(() => {
      this.#running = undefined;
      // It may have been past what it was asked for, and perhaps it is not asked again.
      if (this.#isAsked) this.#begin();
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
    this.#isAsked = false;
    if (this.#isInDoubt && !(await this.#try(undefined, () => this.#settleDoubts()))) return;
    for (const segment of this.#options.index.halfMoved.all)
      if (!(await this.#try(segment, () => this.#rewrite(segment)))) return;
    for (const segment of this.#dirty) {
      if (segment === appender.current && this.#isCurrentPoor(1 / 2)) await appender.seal().catch(() => undefined);
      if (segment >= appender.current) continue; // looked at again when it is sealed
      this.#dirty.delete(segment);
      if (!(await this.#try(segment, () => this.#lookAt(segment)))) return;
    }
    const wantedBytes = this.#wantedBytes;
    this.#wantedBytes = 0;
    // This is not awaited, so what fails in it must end here; the next measure of the room asks again.
    if (wantedBytes > 0) await this.#try(undefined, () => this.#makeRoom(wantedBytes));
  }

  /** False when nothing more is to be done. */
  async #try(segment: number | undefined, act: () => Promise<void>): Promise<boolean> {
    if (this.#isStopped) return false;
    try {
      await act();
    } catch (error) {
      if (this.#isStopped || hasCode(error, "storage-failed")) return false;
      if (segment !== undefined) this.#later.add(segment);
      this.#options.logger.info({ segment, err: error }, "room in segments could not be given back yet");
    }
    return !this.#isStopped;
  }

  async #makeRoom(wantedBytes: number): Promise<void> {
    const { disk, folder, appender } = this.#options;
    const isEnough = async () => (await disk.room(folder)).freeBytes >= wantedBytes;
    if (await isEnough()) return;
    if (this.#isCurrentPoor(leastGain)) await appender.seal().catch(() => undefined);
    for (const segment of await this.#poorest()) {
      if ((await isEnough()) || !(await this.#try(segment, () => this.#rewrite(segment)))) return;
    }
  }

  /** Sealed segments that are worth it where room is scarce; first those of which least is needed. */
  async #poorest(): Promise<readonly number[]> {
    const { files, usage, tuning, appender } = this.#options;
    const found: { readonly segment: number; readonly share: number }[] = [];
    for (const segment of files.numbers) {
      const { recordBytes } = usage.liveIn(segment);
      // Most are full, and not even looked at.
      if (segment >= appender.current || recordBytes > (1 - leastGain) * tuning.segmentBytes) continue;
      const share = recordBytes / ((await files.sizeOf(segment)) ?? recordBytes);
      if (share <= 1 - leastGain) found.push({ segment, share });
    }
    return found.toSorted((one, other) => one.share - other.share).map(({ segment }) => segment);
  }

  /** Whether at least such a share of what was written of the current segment is not needed any more. */
  #isCurrentPoor(share: number): boolean {
    const { appender, usage, tuning } = this.#options;
    const { current, currentBytes } = appender;
    const isWorthIt = currentBytes >= Math.max(tuning.aheadBytes, leastSealed);
    return isWorthIt && usage.liveIn(current).recordBytes < (1 - share) * currentBytes;
  }

  get #isInDoubt(): boolean {
    const { unread, hasDamaged } = this.#options.index;
    return unread.all.size > 0 || hasDamaged;
  }

  /** A damaged row may be of any segment. */
  async #settleDoubts(): Promise<void> {
    const { index, files, appender, logger } = this.#options;
    const { hasDamaged } = index;
    // The current one too has what a damaged row may be of.
    if (hasDamaged) await appender.seal();
    const segments = hasDamaged ? files.numbers.filter((number) => number < appender.current) : [...index.unread.all];
    for (const segment of segments) {
      if (this.#isStopped) return;
      let isRead = true;
      try {
        const { adopted } = await adoptSegment(this.#options, segment, this.#stopping.signal);
        if (adopted > 0)
          logger.warn({ segment, blobs: adopted }, "the index of the segments did not know of blobs that are there");
      } catch (error) {
        if (!isUnreadable(error) && !hasCode(error, "storage-unreadable")) throw error;
        // What was taken away is not waited for: it is compared anew when it is back.
        isRead = !files.has(segment);
      }
      // A kill must not take what was found, and leave that nothing is to be looked for.
      await index.flushed();
      await (isRead ? index.unread.delete(segment) : index.unread.add(segment));
    }
    if (hasDamaged) await index.forgetDamaged();
  }

  async #lookAt(segment: number): Promise<void> {
    const { files, usage, tuning } = this.#options;
    const sizeBytes = files.has(segment) ? await files.sizeOf(segment) : undefined;
    if (sizeBytes === undefined) return;
    const live = usage.liveIn(segment);
    if (2 * live.recordBytes < sizeBytes) return await this.#rewrite(segment);
    if (live.recordBytes < tinyShare * tuning.segmentBytes) this.#tiny.add(segment);
    if (this.#tiny.size < tinySegments) return;
    for (const tiny of this.#tiny) if (!this.#isStopped) await this.#rewrite(tiny);
  }

  async #rewrite(segment: number): Promise<void> {
    const { files, usage, metrics, index } = this.#options;
    this.#tiny.delete(segment);
    if (!files.has(segment)) return await index.halfMoved.delete(segment);
    const { recordBytes } = usage.liveIn(segment);
    if (recordBytes > 0 && !(await this.#hasRoomFor(recordBytes))) return;
    const { adopted, here, isNeeded } = await adoptSegment(this.#options, segment, this.#stopping.signal);
    if (adopted > 0) return;
    const moved = new Set<BlobId>();
    // What a rewrite had moved before it was interrupted is not known any more, and would be back, were it forgotten that it was removed.
    const isResumed = index.halfMoved.all.has(segment);
    // A rewrite that is interrupted leaves records of blobs that have another: they must go before that is removed and forgotten.
    if (isNeeded || recordBytes > 0) await index.halfMoved.add(segment);
    // The sum may lack a row that was once read wrong: what is still needed is told by the index itself.
    if (isNeeded) await this.#moveListed(segment, moved);
    if (usage.liveIn(segment).count > 0) await this.#moveRest(segment, moved);
    metrics.rewrittenBytes.inc(recordBytes);
    if (this.#isStopped) return;
    if (usage.liveIn(segment).count > 0) return;
    await this.#remove(segment);
    await index.halfMoved.delete(segment);
    if (!isResumed && index.halfMoved.all.size === 0)
      await this.#forgetRemovals(here.filter((blobId) => !moved.has(blobId)));
  }

  /** LevelDB on the same disk must not meet its end for it. */
  async #hasRoomFor(bytes: number): Promise<boolean> {
    const { disk, folder, tuning } = this.#options;
    return (await disk.room(folder)).freeBytes - bytes >= tuning.rewriteRoomBytes;
  }

  /** All that the segment says of itself and the index still needs. */
  async #moveListed(segment: number, moved: Set<BlobId>): Promise<void> {
    const { files, pace, tuning } = this.#options;
    let hasDamaged = false;
    let batch: Carried[] = [];
    let batchBytes = 0;
    const append = async () => {
      for (const { row } of batch) moved.add(row.blob.blobId);
      if (batch.length > 0) await this.#append(batch);
      [batch, batchBytes] = [[], 0];
    };
    for await (const events of eventsIn(files, segment))
      await pace.piece(this.#stopping.signal, async () => {
        for (const event of events) {
          if (this.#isStopped) return;
          if (event.type !== "stored" || !this.#isNeeded(event.row)) continue;
          const { record, header } = await this.#read(event.row);
          if (header === undefined) {
            hasDamaged = true;
            continue;
          }
          batch.push({ row: event.row, record, header });
          batchBytes += record.length;
          if (batch.length >= blobsAtOnce || batchBytes >= tuning.rewriteBytes) await append();
        }
      });
    await append();
    if (hasDamaged) await this.#moveRest(segment, moved);
  }

  /** Those whose header is damaged, and those of which the contents of the segment say nothing. */
  async #moveRest(segment: number, moved: Set<BlobId>): Promise<void> {
    const { index, usage } = this.#options;
    await index.flushed();
    const snapshot = index.snapshot();
    try {
      for await (const rows of snapshot.rows())
        for (const row of rows) {
          if (this.#isStopped) return;
          if (row.segment !== segment || !this.#isNeeded(row)) continue;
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
    const isRight = hash("sha256", bytes) === row.blob.sha256;
    if (!isRight) await appender.take({ blobs: 0, bytes: 0, lay: (round) => round.drop(row) });
    else {
      const recordBytes = blobRecordBytes(bytes.length);
      await appender.take({ blobs: 1, bytes: recordBytes, lay: (round) => round.renew(row, bytes) });
    }
    this.#requireMoved(row);
    return isRight;
  }

  /** Whether the blob still lies there. @throws {DepositoError} `storage-unreadable` when the index cannot tell */
  #isNeeded(row: SegmentRow): boolean {
    const now = this.#options.index.get(row.blob.blobId);
    return now?.segment === row.segment && now.offset === row.offset;
  }

  /** A round passes over a blob whose row it cannot read. @throws {DepositoError} `storage-unreadable` */
  #requireMoved(row: SegmentRow): void {
    if (this.#isNeeded(row)) throw new DepositoError("storage-unreadable", `blob ${row.blob.blobId} was not moved`);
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
    const header = read.salt && findHeader(record, spotOf(read.salt, offset));
    const isIt = header?.blob.blobId === blob.blobId && header.blob.sizeBytes === blob.sizeBytes;
    return { record, header: isIt && record.length === fileBytes(blob.sizeBytes) ? header : undefined };
  }

  async #append(batch: readonly Carried[]): Promise<void> {
    await this.#options.appender.take({
      blobs: batch.length,
      bytes: batch.reduce((sum, { row }) => sum + blobRecordBytes(row.blob.sizeBytes), 0),
      lay: (round) => {
        for (const { row, record, header } of batch) round.carry(row, record, header);
      },
    });
    for (const { row } of batch) this.#requireMoved(row);
  }

  async #remove(segment: number): Promise<void> {
    const { files, usage, index } = this.#options;
    this.#tiny.delete(segment);
    // Rows that LevelDB has not got yet would point to a segment that is gone, after a kill.
    await index.flushed();
    await files.remove(segment);
    usage.forget(segment);
  }

  /** With the records went the need to know that they were removed. */
  async #forgetRemovals(blobIds: readonly BlobId[]): Promise<void> {
    for (let at = 0; at < blobIds.length; at += blobsAtOnce) {
      const some = blobIds.slice(at, at + blobsAtOnce);
      const lay = (round: Round) => {
        for (const blobId of some) round.forgetRemoval(blobId);
      };
      await this.#options.appender.take({ blobs: 0, bytes: 0, lay });
    }
  }
}
