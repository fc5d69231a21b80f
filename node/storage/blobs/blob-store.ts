/**
 * The on-disk `BlobStore`, which holds a node's replicas, and the entry point to this folder. It packs blobs of up to
 * 256 KiB into shared segment files (`segments/`) and gives each larger blob a file of its own (`shards/`). This limit
 * is independent of the 64 KiB above which a coordinator streams a body: a streamed blob may end up in a segment too.
 */

import { join } from "node:path";
import { BufferAccount } from "../../base/buffer-pool.ts";
import { type Clock, systemClock } from "../../base/clock.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { type Throttle, unthrottled } from "../../base/flow/background-throttle.ts";
import { Coalescer } from "../../base/flow/coalescer.ts";
import { FairSharePool } from "../../base/flow/fair-share-pool.ts";
import { Jobs } from "../../base/flow/job.ts";
import { type DigestScheme, schemeOf } from "../../base/hash/blob-digest.ts";
import type { BlobId, WriteSequence } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { memoryBudgets } from "../../base/memory-budgets.ts";
import { type RandomSource, systemRandom } from "../../base/random-source.ts";
import { defaultMinFreeBytes } from "../../base/settings.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { Metrics } from "../../base/telemetry/metrics.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import type { RepairRecorder } from "../disk/checked-json-file.ts";
import { FailStop } from "../disk/fail-stop.ts";
import { layoutOf } from "../disk/layout.ts";
import type { StorageDisk } from "../disk/storage-disk.ts";
import type { SavedCounts } from "../saved-counts.ts";
import type {
  BlobReader,
  BlobStore,
  BlobWriter,
  CollectResult,
  LinkingWriter,
  SmallBlob,
  StoreResult,
  WriteHints,
} from "../types.ts";
import { BlobCounter } from "./blob-counter.ts";
import { type BlobFile, damagedError } from "./blob-file.ts";
import {
  type BlockTable,
  blockBytes,
  type CallerChecksum,
  type StoredBlob,
  type VerifiedBlock,
} from "./blob-format.ts";
import { type BlobMetrics, createBlobMetrics, recordFailedRead, registerUsageGauges } from "./blob-metrics.ts";
import { isPlainFile, readHeader, readUnverified, VerifyingReader } from "./blob-reader.ts";
import { inParallel } from "./in-parallel.ts";
import { readUnverifiedExtents } from "./linked-reader.ts";
import { mergeSortedIds } from "./merge-sorted-ids.ts";
import { missingFolderError, requireBlobFolders, rethrowNotFound, writeMountMarkers } from "./mount-checks.ts";
import { minWriteSequence, SegmentStore } from "./segments/segment-store.ts";
import { type SegmentTuning, segmentTuningFor } from "./segments/segment-tuning.ts";
import { FileBlobWriter } from "./shards/file-blob-writer.ts";
import { LinkedBlobWriter } from "./shards/linked-writer.ts";
import { ShardStore } from "./shards/shard-store.ts";
import { SpillingWriter } from "./spilling-writer.ts";
import { StagingSequence } from "./staging-sequence.ts";

export interface BlobStoreOptions {
  readonly dataDir: string;
  /** The number of times the data directory has been opened. */
  readonly boots: number;
  /** Recreates a missing folder instead of refusing to open. For tests of what happens to the blobs in that case. */
  readonly createsMissingFolders?: boolean;
  readonly disk: StorageDisk;
  readonly repairs?: RepairRecorder | undefined;
  readonly logger: Logger;
  readonly metrics: Metrics | undefined;
  /**
   * Called once, on the first failed write or sync; the process must then exit. Running out of space or file
   * descriptors while writing unacknowledged data is exempt (`guardStaging`). A failure during opening rejects
   * `openBlobStore`.
   */
  readonly onFatal: (error: unknown) => void;
  readonly random?: RandomSource | undefined;
  readonly segments?: Partial<SegmentTuning> | undefined;
  /** Times the coalescing of small writes, so that more of them share a sync. Without a clock, there is none. */
  readonly clock?: Clock | undefined;
  /** The node's jobs, which the initial count and compaction join. */
  readonly jobs?: Jobs | undefined;
  /** Throttles the initial count and compaction. By default they run at full speed. */
  readonly throttle?: Throttle | undefined;
  /** Without them, the store counts its blobs after each opening. */
  readonly counts?: SavedCounts | undefined;
  /** The memory budget for read and write buffers. */
  readonly memory?: FairSharePool | undefined;
}

const parallelHeaderReads = 8;
const saltBytes = 16;

/**
 * Opens a node's blob store in a data directory that this process has locked. A blob's size decides where it is stored:
 *
 *   small ──► segment-store.ts: many per file; one write and one sync for all queued blobs
 *   large ──► shard-store.ts: one file each; stage ──► payload, table, header ──► rename and fdatasync ──► fsync of the shard
 *             linked-writer.ts: or hard links to files that already hold the bytes, and a file that lists them
 *
 * Reads check the segments first. A blob that was stored under a different size threshold is still found, and a new
 * copy of it supersedes the old one.
 *
 * @throws {DepositoError} `storage-failed`
 */
export async function openBlobStore(options: BlobStoreOptions): Promise<BlobStoreOnDisk> {
  const { dataDir, boots, disk, logger, clock, random = systemRandom, throttle = unthrottled } = options;
  const memory = options.memory ?? new FairSharePool(memoryBudgets().clientBufferBytes);
  const [writeBuffers, buffers] = [new BufferAccount("writers", memory), new BufferAccount("readers", memory)];
  const jobs = options.jobs ?? new Jobs({ clock: clock ?? systemClock, logger, onFatal: options.onFatal });
  const failStop = new FailStop();
  const metrics = createBlobMetrics(options.metrics);
  const tuning: SegmentTuning = { ...segmentTuningFor(defaultMinFreeBytes), ...options.segments };
  const layout = layoutOf(dataDir);
  const shared = { disk, failStop, metrics };
  if (options.createsMissingFolders !== true) await requireBlobFolders(disk, layout);
  const sequence = await StagingSequence.open({ layout, disk, failStop, boots, repairs: options.repairs });
  const shards = await failStop.guard("opening the blob store", () =>
    ShardStore.open(dataDir, { ...shared, maxSegmentBlobBytes: tuning.limitBytes }, options.counts),
  );
  const segments = await SegmentStore.open({
    ...shared,
    layout,
    logger,
    tuning,
    coalescer: clock && new Coalescer(clock),
    newSalt: () => random.secret(saltBytes),
    nextWriteSequence: () => sequence.next(),
    throttle,
    jobs,
    counts: options.counts,
    repairs: options.repairs,
  });
  const maxSegmentBlobBytes = tuning.limitBytes;
  const parts = {
    ...shared,
    segments,
    shards,
    logger,
    sequence,
    stage: layout.stage,
    maxSegmentBlobBytes,
    writeBuffers,
    buffers,
  };
  try {
    if (options.createsMissingFolders !== true && (await segments.isFolderMissing()))
      throw missingFolderError(layout.segments, layout);
    await writeMountMarkers(disk, layout, failStop);
  } catch (error) {
    await Promise.all([segments.close(), shards.close()]);
    throw error;
  }
  failStop.watch(options.onFatal);
  const store = new BlobStoreOnDisk(parts, new BlobCounter({ segments, shards, logger, throttle, jobs }));
  registerUsageGauges(options.metrics, () => store.usage());
  return store;
}

interface BlobStoreParts {
  readonly segments: SegmentStore;
  readonly shards: ShardStore;
  /** A blob larger than this gets a file of its own. */
  readonly maxSegmentBlobBytes: number;
  readonly stage: string;
  readonly disk: StorageDisk;
  readonly failStop: FailStop;
  readonly logger: Logger;
  readonly metrics: BlobMetrics;
  readonly sequence: StagingSequence;
  readonly writeBuffers: BufferAccount;
  readonly buffers: BufferAccount;
}

/** See `openBlobStore`. */
export class BlobStoreOnDisk implements BlobStore {
  readonly #parts: BlobStoreParts;
  readonly #counter: BlobCounter;
  readonly #writers = new Set<BlobWriter>();
  readonly #readers = new Set<VerifyingReader>();
  /** Makes the names of staging files unique. Unrelated to the blobs' sequence numbers. */
  #stageSequence = 0;
  /** Calls in flight. `close` waits for them before it closes any file. */
  readonly #inFlight = new Set<Promise<unknown>>();
  readonly #closing = new AbortController();

  constructor(parts: BlobStoreParts, counter: BlobCounter) {
    this.#parts = parts;
    this.#counter = counter;
  }

  stage(
    blobId: BlobId,
    expectedBytes: number | undefined,
    hasChecksum: CallerChecksum = false,
    hints?: WriteHints,
  ): Promise<BlobWriter> {
    return this.#track(async () => {
      const { maxSegmentBlobBytes, failStop, sequence, writeBuffers } = this.#parts;
      await sequence.reserve();
      if ((expectedBytes ?? 0) > maxSegmentBlobBytes) return await this.#stage(blobId, hasChecksum, hints);
      const writer = new SpillingWriter({
        blobId,
        expectedBytes,
        limitBytes: maxSegmentBlobBytes,
        writeBuffers,
        failStop,
        stage: () => this.#track(() => this.#stage(blobId, hasChecksum, hints)),
        store: (blob) => this.#track(() => this.#storeOne(blob)),
        onEnd: (finishedWriter) => this.#writers.delete(finishedWriter),
      });
      this.#writers.add(writer);
      return writer;
    });
  }

  stageLinked(blobId: BlobId): Promise<LinkingWriter> {
    return this.#track(async () => {
      await this.#parts.sequence.reserve();
      const writer = await LinkedBlobWriter.open({
        ...this.#writerOptions(blobId),
        fileOf: (part) => this.#file(part),
        readPart: (part) => this.readPart(part),
        onEnd: (finishedWriter) => this.#writers.delete(finishedWriter),
      });
      this.#writers.add(writer);
      return writer;
    });
  }

  get maxSegmentBlobBytes(): number {
    return this.#parts.maxSegmentBlobBytes;
  }

  store(blobs: readonly SmallBlob[]): Promise<readonly StoreResult[]> {
    return this.#track(async () => {
      const { segments, maxSegmentBlobBytes, sequence } = this.#parts;
      await sequence.reserve();
      if (blobs.every(({ info }) => info.sizeBytes <= maxSegmentBlobBytes)) return await segments.store(blobs);
      return await storeMixedSizes({ segments, maxSegmentBlobBytes, stage: (...blob) => this.#stage(...blob) }, blobs);
    });
  }

  open(blobId: BlobId): Promise<BlobReader> {
    return this.#track(() => this.#open(blobId));
  }

  mayHoldSmall(blobId: BlobId): boolean {
    const { segments, shards } = this.#parts;
    return segments.mayHold(blobId) || shards.shardFor(blobId).mayHoldSmall;
  }

  async *readPart(
    { blobId, sizeBytes, sha256 }: BlobInfo,
    table?: BlockTable,
    skipsBlocks = false,
  ): AsyncGenerator<Uint8Array> {
    if (sizeBytes === 0) return;
    const reader = await this.#track(() => this.#open(blobId, (block) => table?.addBlock(block)));
    try {
      if (reader.blob.sha256 !== sha256 || reader.blob.sizeBytes !== sizeBytes)
        throw damagedError(blobId, "its size or sha256 does not match the catalog");
      const skips = skipsBlocks && table?.isAligned === true;
      if (skips) table.addCrcs(blobId, await reader.crcsOfFullBlocks());
      const start = skips ? sizeBytes - (sizeBytes % blockBytes) : 0;
      yield* reader.read({ start, end: sizeBytes }, this.#parts.buffers);
    } finally {
      await reader.close();
    }
  }

  readUnverified(blobId: BlobId, start: number, length: number): Promise<Uint8Array> {
    return this.#track(async () => {
      const small = await this.#parts.segments.readUnverified(blobId);
      if (small !== undefined) return small.subarray(start, start + length);
      const onMissing = (error: unknown) => rethrowNotFound(error, this.#parts);
      const file = this.#file(blobId);
      const isPlain = await isPlainFile(file).catch(onMissing);
      const linked = isPlain ? undefined : await readUnverifiedExtents(file, start, length);
      return linked ?? (await readUnverified(file, start, length).catch(onMissing));
    });
  }

  ensureDurable(blobId: BlobId): Promise<void> {
    return this.#track(async () => {
      const { segments, shards } = this.#parts;
      if (!(await segments.ensureDurable(blobId))) await shards.shardFor(blobId).ensureDurable(blobId);
    });
  }

  remove(blobIds: readonly BlobId[]): Promise<void> {
    return this.#track(async () => {
      const { segments, shards } = this.#parts;
      const notInSegments = new Set(await segments.remove(blobIds));
      await shards.remove(
        blobIds.filter((blobId) => notInSegments.has(blobId) || shards.shardFor(blobId).mayHoldSmall),
      );
    });
  }

  /** Omits files with a damaged header, because their metadata is unknown. The damage is logged. */
  list(after: BlobId | undefined, limit: number): Promise<readonly StoredBlob[]> {
    return this.#track(() => this.#list(after, limit));
  }

  blobIds(after?: BlobId): AsyncIterable<readonly BlobId[]> {
    const { segments, shards } = this.#parts;
    return mergeSortedIds(segments.blobIds(after), shards.blobIds(after));
  }

  missingIds(): AsyncIterable<readonly BlobId[]> {
    return this.#parts.segments.missingIds();
  }

  headerOf(blobId: BlobId): Promise<StoredBlob> {
    return this.#track(async () => this.#parts.segments.findIndexed(blobId) ?? (await readHeader(this.#file(blobId))));
  }

  separateEarlierBlobs(): Promise<WriteSequence> {
    return this.#track(async () => {
      const { sequence } = this.#parts;
      let highest = 0;
      // Reading every header is slow, but only blobs that were copied without the rest of their directory need it.
      for await (const blobIds of sequence.wasSaved ? [] : this.blobIds())
        for (const blob of await inParallel(blobIds, parallelHeaderReads, (blobId) => this.#readHeader(blobId)))
          highest = Math.max(highest, blob?.writeSequence ?? 0);
      await sequence.skipPast(highest);
      return sequence.last;
    });
  }

  get lastWriteSequence(): WriteSequence {
    return this.#parts.sequence.last;
  }

  collect(blobIds: readonly BlobId[], maxWriteSequence: WriteSequence): Promise<CollectResult> {
    return this.#track(async () => {
      const { segments, shards } = this.#parts;
      const small = await segments.collect(blobIds, maxWriteSequence);
      const notInSegments = new Set(small.notInSegments);
      const rest = blobIds.filter((blobId) => notInSegments.has(blobId) || shards.shardFor(blobId).mayHoldSmall);
      const large = await shards.collect(rest, maxWriteSequence, () => this.lastWriteSequence);
      return {
        files: small.files + large.files,
        bytes: small.bytes + large.bytes,
        lowestRemaining: minWriteSequence(small.lowestRemaining, large.lowestRemaining),
      };
    });
  }

  packedBytes(): number {
    return this.#parts.segments.usage().bytes;
  }

  reclaimableBytes(): number {
    return this.#parts.segments.reclaimableBytes();
  }

  eraseRemoved(): Promise<boolean> {
    return this.#parts.segments.eraseRemoved();
  }

  async eraseIndex(signal: AbortSignal): Promise<boolean> {
    return !this.#isClosed && (await this.#parts.segments.eraseIndex(signal));
  }

  reclaimSpace(freeBytes: number): void {
    if (!this.#isClosed) this.#parts.segments.reclaimSpace(freeBytes);
  }

  /** Resolves when the background count has added every readable blob to `usage`. */
  get counted(): Promise<void> {
    return this.#counter.finished;
  }

  get isCounted(): boolean {
    return this.#counter.isComplete;
  }

  get hasUnknownBlobs(): boolean {
    const { segments, shards } = this.#parts;
    return segments.hasUnknownBlobs || segments.hasDamagedRows || shards.hasUnknownBlobs;
  }

  usage(): { readonly files: number; readonly bytes: number } {
    const { segments, shards } = this.#parts;
    const [small, large] = [segments.usage(), shards.usage()];
    return { files: small.files + large.files, bytes: small.bytes + large.bytes };
  }

  /** Removes the staging files of uploads in flight, waits for commits and removals, and closes every file. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#closing.abort(closed());
    await Promise.allSettled(this.#inFlight);
    await Promise.allSettled([...this.#writers].map((writer) => writer.cancel()));
    await Promise.all([...this.#readers].map((reader) => reader.close()));
    await this.#counter.close();
    await this.#parts.segments.close();
    await this.#parts.shards.close();
    await this.#parts.sequence.close();
  }

  async #stage(blobId: BlobId, hasChecksum: CallerChecksum = false, hints?: WriteHints): Promise<FileBlobWriter> {
    const onEnd = (finishedWriter: BlobWriter) => this.#writers.delete(finishedWriter);
    const writer = await FileBlobWriter.open({
      ...this.#writerOptions(blobId),
      isReadSoon: hints?.isReadSoon,
      hasChecksum,
      onEnd,
    });
    this.#writers.add(writer);
    return writer;
  }

  #writerOptions(blobId: BlobId) {
    const { shards, stage, sequence } = this.#parts;
    return {
      ...this.#parts,
      blobId,
      stagePath: join(stage, `${blobId}.${this.#stageSequence++}`),
      shard: shards.shardFor(blobId),
      nextWriteSequence: () => sequence.next(),
      onPublished: (published: BlobId) => this.#removeFromSegments(published),
    };
  }

  /** Reads check the segments first, so a copy stored there under a higher size threshold would shadow the new file. */
  async #removeFromSegments(blobId: BlobId): Promise<void> {
    const { segments } = this.#parts;
    if (segments.mayHold(blobId)) await segments.remove([blobId]);
  }

  async #storeOne(blob: SmallBlob): Promise<StoredBlob> {
    const stored = single(await this.#parts.segments.store([blob]));
    if ("failed" in stored)
      throw new DepositoError("digest-mismatch", `the bytes do not match sha256 ${blob.info.sha256}`);
    return stored;
  }

  async #open(blobId: BlobId, onBlock?: (block: VerifiedBlock) => void): Promise<VerifyingReader> {
    const file = this.#file(blobId);
    const { segments, shards } = this.#parts;
    const onMissing = (error: unknown) => rethrowNotFound(error, this.#parts);
    const content =
      (await segments.open(blobId, file.onFailure)) ??
      (await shards.shardFor(blobId).links.open(file).catch(onMissing));
    const reader = new VerifyingReader(content, (closed) => this.#readers.delete(closed), onBlock);
    this.#readers.add(reader);
    return reader;
  }

  async #list(after: BlobId | undefined, limit: number): Promise<readonly StoredBlob[]> {
    const listed: StoredBlob[] = [];
    for await (const blobIds of this.blobIds(after)) {
      for (let from = 0; from < blobIds.length && listed.length < limit;) {
        const page = blobIds.slice(from, from + limit - listed.length);
        const blobs = await inParallel(page, parallelHeaderReads, (blobId) => this.#readHeader(blobId));
        listed.push(...blobs.filter((blob) => blob !== undefined));
        from += page.length;
      }
      if (listed.length >= limit) break;
    }
    return listed;
  }

  /** Returns the metadata of a published blob, or undefined if the blob was removed concurrently or is damaged. */
  async #readHeader(blobId: BlobId): Promise<StoredBlob | undefined> {
    try {
      return this.#parts.segments.find(blobId) ?? (await readHeader(this.#file(blobId)));
    } catch (error) {
      if (hasCode(error, "blob-not-found") || hasCode(error, "blob-damaged")) return undefined;
      throw error;
    }
  }

  #file(blobId: BlobId): BlobFile {
    const { shards, disk } = this.#parts;
    const onFailure = (error: DepositoError) => recordFailedRead(this.#parts, blobId, error);
    return { blobId, path: shards.shardFor(blobId).pathOf(blobId), disk, onFailure };
  }

  get #isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  async #track<Result>(task: () => Promise<Result>): Promise<Result> {
    if (this.#isClosed) throw closed();
    this.#parts.failStop.check();
    const running = task();
    this.#inFlight.add(running);
    try {
      return await running;
    } finally {
      this.#inFlight.delete(running);
    }
  }
}

function closed(): DepositoError {
  return new DepositoError("internal-error", "the blob store is closed");
}

function single<T>(items: readonly T[]): T {
  invariant(items.length === 1, () => `expected one item, found ${items.length}`);
  return items[0] as T;
}

interface MixedSizeOptions {
  readonly segments: Pick<SegmentStore, "store">;
  /** A blob larger than this gets a file of its own. */
  readonly maxSegmentBlobBytes: number;
  readonly stage: (blobId: BlobId, scheme: DigestScheme) => Promise<FileBlobWriter>;
}

interface Sealed {
  readonly writer: FileBlobWriter;
  readonly result: StoreResult;
}

/** The number of staging files written and synced concurrently. */
const parallelStages = 32;

/**
 * Stores in-memory blobs, some of which are too large for a segment. The large ones are staged and synced first but
 * published last, so that running out of space leaves none of the blobs stored.
 */
async function storeMixedSizes(store: MixedSizeOptions, blobs: readonly SmallBlob[]): Promise<readonly StoreResult[]> {
  const { segments, maxSegmentBlobBytes } = store;
  const sealed = new Map<SmallBlob, Sealed>();
  try {
    const large = blobs.filter(({ info }) => info.sizeBytes > maxSegmentBlobBytes);
    await inParallel(large, parallelStages, async (blob) => sealed.set(blob, await seal(store, blob)));
    const small = [...(await segments.store(blobs.filter((blob) => !sealed.has(blob))))];
    const verified = sealed.values().flatMap(({ writer, result }) => ("failed" in result ? [] : [{ writer, result }]));
    await Promise.all(verified.map(({ writer, result }) => writer.publish(result)));
    return blobs.map((blob) => sealed.get(blob)?.result ?? (small.shift() as StoreResult));
  } finally {
    for (const { writer } of sealed.values()) await writer.cancel();
  }
}

async function seal({ stage }: MixedSizeOptions, { info, bytes }: SmallBlob): Promise<Sealed> {
  const writer = await stage(info.blobId, schemeOf(info.sha256));
  try {
    return { writer, result: await writer.seal(bytes, info) };
  } catch (error) {
    if (!hasCode(error, "digest-mismatch") && !hasCode(error, "size-mismatch")) throw error;
    return { writer, result: { failed: "digest-mismatch" } };
  }
}
