import { join } from "node:path";
import { type Chance, systemChance } from "../../base/chance.ts";
import type { Clock } from "../../base/clock.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { Gathering } from "../../base/gathering.ts";
import { type BlobId, type Staged } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { Logger } from "../../base/logger.ts";
import type { Metrics } from "../../base/metrics.ts";
import { defaultMinFreeBytes } from "../../base/settings.ts";
import { SharedPlaces } from "../../base/shared-places.ts";
import { atOnce, type Pace } from "../../base/spare-time.ts";
import type { StorageDisk } from "../disk.ts";
import { FailStop } from "../fail-stop.ts";
import { layoutOf } from "../layout.ts";
import type {
  BlobReader,
  BlobStore,
  BlobWriter,
  Collected,
  LinkingWriter,
  SmallBlob,
  StoredBlob,
  StoreResult,
} from "../types.ts";
import { BlobCount } from "./blob-count.ts";
import type { BlobFile } from "./blob-file.ts";
import { type BlobMetrics, createBlobMetrics, noteFailedRead, showUsage } from "./blob-metrics.ts";
import { isPlainFile, readHeader, readUnchecked, VerifyingReader } from "./blob-reader.ts";
import { FileBlobWriter } from "./blob-writer.ts";
import { ChunkBuffers } from "./chunk-buffers.ts";
import { awayError, refuseMissing, requireFolders } from "./folders.ts";
import { HeldBack } from "./held-back.ts";
import { readUncheckedExtents } from "./linked-reader.ts";
import { LinkedBlobWriter } from "./linked-writer.ts";
import { mergedIds } from "./merged-ids.ts";
import { storeMixed } from "./mixed-store.ts";
import { inParallel } from "./parallel.ts";
import { type SegmentTuning, segmentTuningFor } from "./segment-tuning.ts";
import { lower, Segments } from "./segments.ts";
import { Shelves } from "./shelves.ts";
import { SizedWriter } from "./sized-writer.ts";
import { StagedNumbers } from "./staged-numbers.ts";

export interface BlobStoreOptions {
  readonly dataDir: string;
  /** How often the data directory was opened. */
  readonly boots: number;
  /** Whether a folder that is away is made anew, instead of refusing to open: for tests of what becomes of the blobs then. */
  readonly makesMissingFolders?: boolean;
  readonly disk: StorageDisk;
  readonly logger: Logger;
  readonly metrics: Metrics | undefined;
  /** Told once, at the first failed write or sync: the process must end. Until the store is open, opening it rejects instead. */
  readonly onFatal: (error: unknown) => void;
  readonly chance?: Chance | undefined;
  readonly segments?: Partial<SegmentTuning> | undefined;
  /** By which small blobs gather, so that more share a sync, and by which is counted anew what the disk did not show; neither, if left out. */
  readonly clock?: Clock | undefined;
  /** When what is there may be counted, and the room of removed blobs given back; at once, if left out. */
  readonly pace?: Pace | undefined;
  /** Of which writers keep some, to write more at a time. */
  readonly memory?: SharedPlaces | undefined;
}

const usualMemoryBytes = 64 << 20;
const parallelHeaderReads = 8;
const saltBytes = 16;

/**
 * Opens the store of a node's blobs, below a directory locked for this process. The size of a blob decides where it lies:
 *
 *   small ──► segments.ts: many to a file, one write and one sync for all that wait
 *   large ──► shelves.ts: a file each; stage ──► bytes, table, header ──► fdatasync ──► rename ──► fsync of the shelf
 *             linked-writer.ts: or hard links to files that have the bytes already, and a file that lists them
 *
 * Reading looks into the segments first. A blob that was stored when other sizes were small is found where it lies, and
 * whatever takes its place there stands for it from then on.
 *
 * @throws {DepositoError} `storage-failed`
 */
export async function openBlobStore(options: BlobStoreOptions): Promise<BlobStoreOnDisk> {
  const { dataDir, boots, disk, logger, clock, chance = systemChance, pace = atOnce } = options;
  const memory = options.memory ?? new SharedPlaces(usualMemoryBytes);
  const [heldBack, buffers] = [new HeldBack(memory), new ChunkBuffers(memory)];
  const failStop = new FailStop();
  const metrics = createBlobMetrics(options.metrics);
  const tuning: SegmentTuning = { ...segmentTuningFor(defaultMinFreeBytes), ...options.segments };
  const layout = layoutOf(dataDir);
  const shared = { disk, failStop, metrics };
  if (options.makesMissingFolders !== true) await requireFolders(disk, layout);
  const numbers = await StagedNumbers.open({ layout, disk, failStop, boots });
  const shelves = await failStop.guard("opening the blob store", () =>
    Shelves.open(dataDir, { ...shared, smallBytes: tuning.limitBytes }),
  );
  const segments = await Segments.open({
    ...shared,
    layout,
    logger,
    tuning,
    gathering: clock && new Gathering(clock),
    newSalt: () => chance.secret(saltBytes),
    nextStaged: () => numbers.next(),
    pace,
  });
  const smallBytes = tuning.limitBytes;
  const parts = { ...shared, segments, shelves, logger, numbers, stage: layout.stage, smallBytes, heldBack, buffers };
  if (options.makesMissingFolders !== true && (await segments.areAway())) {
    await Promise.all([segments.close(), shelves.close()]);
    throw awayError(layout.segments, layout);
  }
  failStop.watch(options.onFatal);
  const store = new BlobStoreOnDisk(parts, new BlobCount({ segments, shelves, logger, pace, clock }));
  showUsage(options.metrics, () => store.usage());
  return store;
}

interface Parts {
  readonly segments: Segments;
  readonly shelves: Shelves;
  /** Blobs of more bytes are a file each. */
  readonly smallBytes: number;
  readonly stage: string;
  readonly disk: StorageDisk;
  readonly failStop: FailStop;
  readonly logger: Logger;
  readonly metrics: BlobMetrics;
  readonly numbers: StagedNumbers;
  readonly heldBack: HeldBack;
  readonly buffers: ChunkBuffers;
}

/** See `openBlobStore`. */
export class BlobStoreOnDisk implements BlobStore {
  readonly #parts: Parts;
  readonly #count: BlobCount;
  readonly #writers = new Set<BlobWriter>();
  readonly #readers = new Set<VerifyingReader>();
  #stages = 0;
  /** Calls that have not ended: files may be closed only behind them. */
  readonly #underWay = new Set<Promise<unknown>>();
  readonly #closing = new AbortController();

  constructor(parts: Parts, count: BlobCount) {
    this.#parts = parts;
    this.#count = count;
  }

  stage(blobId: BlobId, expectedBytes: number | undefined, hasChecksum = false): Promise<BlobWriter> {
    return this.#call(async () => {
      const { smallBytes, failStop, numbers, heldBack } = this.#parts;
      await numbers.ready();
      if ((expectedBytes ?? 0) > smallBytes) return await this.#stage(blobId, hasChecksum);
      const writer = new SizedWriter({
        blobId,
        expectedBytes,
        limitBytes: smallBytes,
        heldBack,
        failStop,
        stage: () => this.#call(() => this.#stage(blobId, hasChecksum)),
        store: (blob) => this.#call(() => this.#storeOne(blob)),
        onEnd: (ended) => this.#writers.delete(ended),
      });
      this.#writers.add(writer);
      return writer;
    });
  }

  stageLinked(blobId: BlobId): Promise<LinkingWriter> {
    return this.#call(async () => {
      await this.#parts.numbers.ready();
      const writer = await LinkedBlobWriter.open({
        ...this.#writerOptions(blobId),
        fileOf: (part) => this.#file(part),
        openPart: (part) => this.open(part),
        onEnd: (ended) => this.#writers.delete(ended),
      });
      this.#writers.add(writer);
      return writer;
    });
  }

  get smallBytes(): number {
    return this.#parts.smallBytes;
  }

  store(blobs: readonly SmallBlob[]): Promise<readonly StoreResult[]> {
    return this.#call(async () => {
      const { segments, smallBytes, numbers } = this.#parts;
      await numbers.ready();
      if (blobs.every(({ facts }) => facts.sizeBytes <= smallBytes)) return await segments.store(blobs);
      return await storeMixed({ segments, smallBytes, stage: (blobId) => this.#stage(blobId) }, blobs);
    });
  }

  open(blobId: BlobId): Promise<BlobReader> {
    return this.#call(() => this.#open(blobId));
  }

  unchecked(blobId: BlobId, start: number, length: number): Promise<Uint8Array> {
    return this.#call(async () => {
      const small = await this.#parts.segments.unchecked(blobId);
      if (small !== undefined) return small.subarray(start, start + length);
      const onMissing = (error: unknown) => refuseMissing(error, this.#parts);
      const file = this.#file(blobId);
      const isPlain = await isPlainFile(file).catch(onMissing);
      const linked = isPlain ? undefined : await readUncheckedExtents(file, start, length);
      return linked ?? (await readUnchecked(file, start, length).catch(onMissing));
    });
  }

  settled(blobId: BlobId): Promise<void> {
    return this.#call(async () => {
      const { segments, shelves } = this.#parts;
      if (!(await segments.settled(blobId))) await shelves.of(blobId).settled();
    });
  }

  remove(blobIds: readonly BlobId[]): Promise<void> {
    return this.#call(async () => {
      const { segments, shelves } = this.#parts;
      const elsewhere = new Set(await segments.remove(blobIds));
      await shelves.remove(blobIds.filter((blobId) => elsewhere.has(blobId) || shelves.of(blobId).mayHoldSmall));
    });
  }

  /** Files whose header is damaged are left out: there is nothing to say of them but what the log says. */
  list(after: BlobId | undefined, limit: number): Promise<readonly StoredBlob[]> {
    return this.#call(() => this.#list(after, limit));
  }

  blobIds(after?: BlobId): AsyncIterable<readonly BlobId[]> {
    return this.#blobIds(after);
  }

  awayIds(): AsyncIterable<readonly BlobId[]> {
    return this.#parts.segments.awayIds();
  }

  get lastStaged(): Staged {
    return this.#parts.numbers.last;
  }

  collect(blobIds: readonly BlobId[], upTo: Staged): Promise<Collected> {
    return this.#call(async () => {
      const { segments, shelves } = this.#parts;
      const small = await segments.collect(blobIds, upTo);
      const elsewhere = new Set(small.elsewhere);
      const rest = blobIds.filter((blobId) => elsewhere.has(blobId) || shelves.of(blobId).mayHoldSmall);
      const large = await shelves.collect(rest, upTo, () => this.lastStaged);
      return {
        files: small.files + large.files,
        bytes: small.bytes + large.bytes,
        lowestLeft: lower(small.lowestLeft, large.lowestLeft),
      };
    });
  }

  makeRoom(freeBytes: number): void {
    if (!this.#isClosed) this.#parts.segments.makeRoom(freeBytes);
  }

  /** Resolves when `usage` has all that the disk shows now; the count runs behind everything else. */
  get counted(): Promise<void> {
    return this.#count.ended;
  }

  get isCounted(): boolean {
    return this.#count.isComplete;
  }

  get mayHoldMore(): boolean {
    const { segments, shelves } = this.#parts;
    return segments.mayHoldMore || segments.hasDamagedRows || shelves.mayHoldMore;
  }

  usage(): { readonly files: number; readonly bytes: number } {
    const { segments, shelves } = this.#parts;
    const [small, large] = [segments.usage(), shelves.usage()];
    return { files: small.files + large.files, bytes: small.bytes + large.bytes };
  }

  /** Removes the stages of uploads under way, waits for commits and removals, and closes every file. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#closing.abort(closed());
    await Promise.allSettled(this.#underWay);
    await Promise.allSettled([...this.#writers].map((writer) => writer.cancel()));
    await Promise.all([...this.#readers].map((reader) => reader.close()));
    await this.#count.close();
    await this.#parts.segments.close();
    await this.#parts.shelves.close();
    await this.#parts.numbers.close();
  }

  async #stage(blobId: BlobId, hasChecksum = false): Promise<FileBlobWriter> {
    const onEnd = (ended: BlobWriter) => this.#writers.delete(ended);
    const writer = await FileBlobWriter.open({ ...this.#writerOptions(blobId), hasChecksum, onEnd });
    this.#writers.add(writer);
    return writer;
  }

  #writerOptions(blobId: BlobId) {
    const { shelves, stage, numbers } = this.#parts;
    return {
      ...this.#parts,
      blobId,
      stagePath: join(stage, `${blobId}.${this.#stages++}`),
      shelf: shelves.of(blobId),
      nextStaged: () => numbers.next(),
      onPublished: (published: BlobId) => this.#forgetSmall(published),
    };
  }

  /** What was stored in a segment when its size was small must not stand before the file that takes its place. */
  async #forgetSmall(blobId: BlobId): Promise<void> {
    const { segments } = this.#parts;
    if (segments.mayHold(blobId)) await segments.remove([blobId]);
  }

  async #storeOne(blob: SmallBlob): Promise<StoredBlob> {
    const stored = only(await this.#parts.segments.store([blob]));
    if ("failed" in stored)
      throw new DepositoError("digest-mismatch", `the bytes do not have sha256 ${blob.facts.sha256}`);
    return stored;
  }

  async #open(blobId: BlobId): Promise<BlobReader> {
    const file = this.#file(blobId);
    const { segments, shelves } = this.#parts;
    const onMissing = (error: unknown) => refuseMissing(error, this.#parts);
    const content =
      (await segments.open(blobId, file.onFailure)) ?? (await shelves.of(blobId).links.open(file).catch(onMissing));
    const reader = new VerifyingReader(content, (closed) => this.#readers.delete(closed));
    this.#readers.add(reader);
    return reader;
  }

  #blobIds(after: BlobId | undefined): AsyncGenerator<readonly BlobId[], void, void> {
    const { segments, shelves } = this.#parts;
    return mergedIds(segments.blobIds(after), shelves.blobIds(after));
  }

  async #list(after: BlobId | undefined, limit: number): Promise<readonly StoredBlob[]> {
    const listed: StoredBlob[] = [];
    for await (const blobIds of this.#blobIds(after)) {
      for (let from = 0; from < blobIds.length && listed.length < limit; ) {
        const some = blobIds.slice(from, from + limit - listed.length);
        const blobs = await inParallel(some, parallelHeaderReads, (blobId) => this.#header(blobId));
        listed.push(...blobs.filter((blob) => blob !== undefined));
        from += some.length;
      }
      if (listed.length >= limit) break;
    }
    return listed;
  }

  /** What the header of a visible blob says; undefined when it was removed meanwhile or is damaged. */
  async #header(blobId: BlobId): Promise<StoredBlob | undefined> {
    try {
      return this.#parts.segments.find(blobId) ?? (await readHeader(this.#file(blobId)));
    } catch (error) {
      if (hasCode(error, "blob-not-found") || hasCode(error, "blob-damaged")) return undefined;
      throw error;
    }
  }

  #file(blobId: BlobId): BlobFile {
    const { shelves, disk } = this.#parts;
    const onFailure = (error: DepositoError) => noteFailedRead(this.#parts, blobId, error);
    return { blobId, path: shelves.of(blobId).pathOf(blobId), disk, onFailure };
  }

  get #isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  async #call<Result>(task: () => Promise<Result>): Promise<Result> {
    if (this.#isClosed) throw closed();
    this.#parts.failStop.check();
    const running = task();
    this.#underWay.add(running);
    try {
      return await running;
    } finally {
      this.#underWay.delete(running);
    }
  }
}

function closed(): DepositoError {
  return new DepositoError("internal-error", "the blob store is closed");
}

function only<T>(items: readonly T[]): T {
  invariant(items.length === 1, () => `${items.length} items instead of one`);
  return items[0] as T;
}
