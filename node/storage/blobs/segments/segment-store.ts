import { hash } from "node:crypto";
import { DepositoError } from "../../../base/errors.ts";
import { type Throttle, throttlePages } from "../../../base/flow/background-throttle.ts";
import type { Coalescer } from "../../../base/flow/coalescer.ts";
import { type BlobId, type Staged, staged } from "../../../base/ids.ts";
import type { Logger } from "../../../base/telemetry/logger.ts";
import { readFailure } from "../../disk/disk-errors.ts";
import type { FailStop } from "../../disk/fail-stop.ts";
import type { Layout } from "../../disk/layout.ts";
import type { StorageDisk } from "../../disk/storage-disk.ts";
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
import { inMemoryContent, isFailedRead } from "../blob-reader.ts";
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
  readonly failStop: FailStop;
  readonly logger: Logger;
  readonly metrics: BlobMetrics;
  readonly tuning: SegmentTuning;
  readonly coalescer: Coalescer | undefined;
  readonly newSalt: () => Uint8Array;
  readonly nextStaged: () => Staged;
  /** When there is time for what nobody waits for. */
  readonly throttle: Throttle;
}

/** What became of blobs that were to go: those that lie in no segment are told. */
export interface SegmentCollectResult extends CollectResult {
  readonly notInSegments: readonly BlobId[];
}

/** Told of a read that failed. */
type OnFailure = (error: DepositoError) => void;

/** Fewer than the rows of a catalog that are read at once to be held against them. */
const idsPerPage = 250;
const anyStaged = staged(Number.MAX_SAFE_INTEGER);
const digestMismatch = { failed: "digest-mismatch" } as const;

/**
 * Every small blob, in append-only files that many share (the tree is drawn in `layout.ts`, the file in `segment-format.ts`).
 *
 *   store, remove, collect ──► appender: one write, one sync for all that wait ──► index ──► acknowledged
 *   open ──► index ──► one read of the whole record
 *
 * Segments hold blobs and nothing else; which of them were removed stands in the index. On opening, what was appended since the index was
 * last synced is read again, and the next record goes into a new segment: never behind a tail that is not known. An index made anew from all
 * segments brings removed blobs back that still lie there: they are orphaned, and collected as such.
 *
 * A segment that is not there, or cannot be read, may be there again tomorrow: its rows stay.
 */
export class SegmentStore {
  readonly #options: SegmentStoreOptions;
  readonly #files: SegmentFiles;
  readonly #index: SegmentIndex;
  readonly #usage = new SegmentUsage();
  readonly #appender: SegmentAppender;
  readonly #compactor: SegmentCompactor;
  /** As the index was when the store was opened, until all of it is counted. */
  #initialSnapshot: ReturnType<SegmentIndex["snapshot"]> | undefined;
  #countedThrough: BlobId | undefined;

  private constructor(options: SegmentStoreOptions, files: SegmentFiles, index: SegmentIndex, nextSegment: number) {
    this.#options = options;
    this.#files = files;
    this.#index = index;
    const onFreed = (segments: Iterable<number>) => this.#compactor.schedule(segments);
    const parts = { ...options, files, index, usage: this.#usage };
    this.#appender = new SegmentAppender({ ...parts, nextSegment, onFreed });
    this.#compactor = new SegmentCompactor({ ...parts, appender: this.#appender, folder: options.layout.segments });
    this.#initialSnapshot = index.snapshot();
  }

  /** Makes what is missing of the tree, and brings the index up to what the segments say. */
  static async open(options: SegmentStoreOptions): Promise<SegmentStore> {
    const { layout, disk, failStop, logger, metrics } = options;
    const files = await failStop.guard("opening the segments", () =>
      SegmentFiles.open({ path: layout.segments, disk, failStop }),
    );
    const onDamage = () => metrics.damaged.inc();
    const { index, checkpoint } = await SegmentIndex.open({ layout, disk, failStop, logger, onDamage });
    const nextSegment = await recoverSegments({ files, index, checkpoint, logger });
    return new SegmentStore(options, files, index, nextSegment);
  }

  /**
   * Blobs with their bytes, verified; one result each.
   * @throws {DepositoError} `not-enough-space`: then none of them is kept.
   */
  async store(blobs: readonly SmallBlob[]): Promise<readonly StoreResult[]> {
    const { nextStaged } = this.#options;
    const checksums = blobs.map(verifiedChecksums);
    let [at, count, recordBytes] = [0, 0, 0];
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
        return blobChecksums === undefined ? digestMismatch : batch.store(info, bytes, nextStaged(), blobChecksums);
      });
    };
    await this.#appender.submit({ blobs: count, bytes: recordBytes, apply });
    return results;
  }

  /**
   * The record of a blob, in memory; undefined when it lies in no segment.
   * @throws {DepositoError} `blob-damaged`, `storage-unreadable`
   */
  async open(blobId: BlobId, onFailure: OnFailure): Promise<BlobContent | undefined> {
    try {
      const found = await this.#lookUp(blobId);
      return found && contentOf(found.row, found.read, onFailure);
    } catch (error) {
      if (isFailedRead(error)) onFailure(error);
      throw error;
    }
  }

  /** The plain bytes of a blob, compared with nothing; undefined when it lies in no segment. @throws as `open` */
  async readUnverified(blobId: BlobId): Promise<Buffer | undefined> {
    const found = await this.#lookUp(blobId);
    return found?.read.bytes.subarray(headerBytes, headerBytes + found.row.blob.sizeBytes);
  }

  /** Whether the index has blobs, and their folder may not be the one that is there. */
  async isFolderMissing(): Promise<boolean> {
    if (!this.#files.mayBeUnmounted) return false;
    for (let after: BlobId | undefined; ; ) {
      const { rows, next } = await this.#index.page(after, idsPerPage);
      if (rows.length > 0 || next === undefined) return rows.length > 0;
      after = next;
    }
  }

  /** Whether a blob may lie here of which nothing is known: a segment could not be read to its end. */
  get hasUnknownBlobs(): boolean {
    return this.#index.unread.all.size > 0;
  }

  /** Whether rows of the index are damaged: the blobs that they are of are not counted until they are read from the segments again. */
  get hasDamagedRows(): boolean {
    return this.#index.hasDamaged;
  }

  /** What the index says of a blob. @throws {DepositoError} `storage-unreadable` */
  find(blobId: BlobId): StoredBlob | undefined {
    const row = this.#index.get(blobId);
    return row !== undefined && this.#files.has(row.segment) ? row.blob : undefined;
  }

  /**
   * Lays a blob behind all that was said of it before, since one that was removed may count again: a start reads it from there, and an earlier
   * release finds no older word that it was removed. Whoever is to rely on it asks for this first. False when it lies in no segment.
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

  /** False when the blob lies in no segment for certain. */
  mayHold(blobId: BlobId): boolean {
    try {
      return this.#index.get(blobId) !== undefined;
    } catch {
      return true; // a damaged index cannot tell
    }
  }

  /** Removes blobs; durable when it resolves. Those that lie in no segment are told. */
  async remove(blobIds: readonly BlobId[]): Promise<readonly BlobId[]> {
    return (await this.collect(blobIds, anyStaged)).notInSegments;
  }

  /** Removes those staged at `maxStaged` or before; durable when it resolves. */
  async collect(blobIds: readonly BlobId[], maxStaged: Staged): Promise<SegmentCollectResult> {
    let collected: SegmentCollectResult = { files: 0, bytes: 0, lowestRemaining: undefined, notInSegments: [] };
    await this.#appender.submit({
      blobs: 0,
      bytes: 0,
      apply: (batch) => {
        collected = collectInBatch(batch, blobIds, maxStaged);
      },
    });
    return collected;
  }

  /** Ids after `after` in their order, some hundreds at a time. */
  async *blobIds(after: BlobId | undefined): AsyncGenerator<readonly BlobId[], void, void> {
    const returned = await this.#files.rescan();
    // The index may not know of what is in them.
    if (returned.length > 0) this.#compactor.schedule(returned);
    this.#compactor.retryDeferred();
    yield* this.#idsWhere(after, (segment) => this.#files.has(segment));
  }

  /**
   * Of blobs whose segment is not there. It was taken away or removed, and damage in the index has cost the rows that said
   * that its blobs were: only the catalog can tell whether they are still needed.
   */
  async *missingIds(): AsyncGenerator<readonly BlobId[], void, void> {
    const isMissing = (segment: number) => !this.#files.has(segment);
    if (this.#usage.segments.some(isMissing)) yield* this.#idsWhere(undefined, isMissing);
  }

  /**
   * Counts what there was on opening; `usage` is exact from then on. Called again, it goes on where the disk did not show the index.
   * @throws the signal's reason; {DepositoError} `storage-unreadable`
   */
  async count(throttle: Throttle, signal: AbortSignal): Promise<void> {
    const snapshot = this.#initialSnapshot;
    if (snapshot === undefined) return;
    for await (const rows of throttlePages(throttle, signal, snapshot.rows(this.#countedThrough))) {
      for (const row of rows) this.#usage.recordMove(undefined, row);
      this.#countedThrough = rows.at(-1)?.blob.blobId ?? this.#countedThrough;
    }
    this.#initialSnapshot = undefined;
    await snapshot.close();
    this.#usage.markCounted();
    this.#compactor.schedule(this.#files.numbers);
  }

  /** Until so much of the disk is free, segments go of which most is needed. */
  reclaimSpace(freeBytes: number): void {
    this.#compactor.reclaimSpace(freeBytes);
  }

  usage(): { readonly files: number; readonly bytes: number } {
    return this.#usage.total();
  }

  /** Resolves when every change begun is done. Nothing may be begun afterwards. */
  async close(): Promise<void> {
    await this.#compactor.stop();
    await this.#appender.close();
    await this.#initialSnapshot?.close();
    await this.#index.close();
    this.#files.close();
  }

  async *#idsWhere(after: BlobId | undefined, matches: (segment: number) => boolean) {
    let from = after;
    do {
      const { rows, next } = await this.#index.page(from, idsPerPage);
      yield rows.filter(({ segment }) => matches(segment)).map(({ blob }) => blob.blobId);
      from = next;
    } while (from !== undefined);
  }

  /** Follows a record that is moved while it is read. */
  async #lookUp(blobId: BlobId): Promise<{ readonly row: SegmentRow; readonly read: SegmentBytes } | undefined> {
    for (let row = this.#index.get(blobId); row !== undefined; ) {
      const read = await this.#read(row);
      if (read !== undefined) return { row, read };
      const now = this.#index.get(blobId);
      const hasMoved = now?.segment !== row.segment || now.offset !== row.offset;
      row = hasMoved ? now : undefined;
    }
    return undefined;
  }

  async #read({ blob, segment, offset }: SegmentRow): Promise<SegmentBytes | undefined> {
    try {
      return await this.#files.read(segment, offset, fileBytes(blob.sizeBytes));
    } catch (error) {
      throw readFailure(`blob ${blob.blobId}`, error, "blob-damaged");
    }
  }
}

/**
 * The checksums of the bytes, if they are those of the blob. A wrong checksum may be the mistake of who made it, so only the hash proves
 * the bytes wrong.
 */
function verifiedChecksums({ info, bytes, checksum }: SmallBlob): Checksums | undefined {
  if (bytes.length !== info.sizeBytes) return undefined;
  const checksums = checksumsOf(info.blobId, bytes);
  return checksums.tableCrc === checksum || hash("sha256", bytes) === info.sha256 ? checksums : undefined;
}

/** @throws {DepositoError} `blob-damaged` */
function contentOf({ blob, segment, offset }: SegmentRow, { bytes, salt }: SegmentBytes, onFailure: OnFailure) {
  const { blobId } = blob;
  const damaged = (reason: string) => new DepositoError("blob-damaged", `blob ${blobId}: ${reason}`);
  if (salt === undefined) throw damaged(`the header of segment ${segment} is damaged`);
  const content = inMemoryContent({ blobId, onFailure }, bytes, { location: recordLocation(salt, offset) });
  const { sizeBytes, sha256, staged: number } = content.header.blob;
  if (sizeBytes !== blob.sizeBytes || sha256 !== blob.sha256 || number !== blob.staged)
    throw damaged("the index says other things of it than its header");
  return content;
}

function collectInBatch(batch: AppendBatch, blobIds: readonly BlobId[], maxStaged: Staged): SegmentCollectResult {
  const notInSegments: BlobId[] = [];
  let files = 0;
  let bytes = 0;
  let lowestRemaining: Staged | undefined;
  for (const blobId of blobIds) {
    const row = batch.rowOf(blobId);
    if (row === undefined) notInSegments.push(blobId);
    else if (row === "damaged") {
      // When it was staged is not known: only a removal whatever it is does so.
      if (maxStaged === anyStaged) batch.remove(blobId);
    } else if (row.blob.staged > maxStaged) lowestRemaining = minStaged(lowestRemaining, row.blob.staged);
    else {
      batch.remove(blobId);
      files += 1;
      bytes += row.blob.sizeBytes;
    }
  }
  return { files, bytes, lowestRemaining, notInSegments };
}

/** The lower of two numbers that may not be there. */
export function minStaged(one: Staged | undefined, other: Staged | undefined): Staged | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  return one < other ? one : other;
}
