/**
 * The node's gateway to its blob store, used by local requests, peers and repair. It writes blobs from a stream, in
 * batches or by pulling them from a peer, always keeps `minFreeBytes` free, and serves verified reads.
 */

import type { BufferAccount } from "../../base/buffer-pool.ts";
import { totalLength } from "../../base/chunks.ts";
import type { Clock } from "../../base/clock.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { sleep, unlessAborted } from "../../base/flow/abort.ts";
import { crcScheme, DigestVerifier, schemeOf, sha256Scheme } from "../../base/hash/blob-digest.ts";
import type { BlobId, NodeId, Sha256, WriteSequence } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { memoryBudgets } from "../../base/memory-budgets.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import type { PeerClient } from "../../peers/types.ts";
import { type CallerChecksum, schemeToVerify } from "../../storage/blobs/blob-format.ts";
import type { BlobSink, LinkedParts, LinkRequest, SinkHints } from "../../storage/local-holder.ts";
import type {
  BlobRange,
  BlobReader,
  BlobStore,
  BlobWriter,
  CollectResult,
  FileExtent,
  SmallBlob,
  SpaceTerms,
  StoreResult,
} from "../../storage/types.ts";
import type { LocalDisk } from "../local-disk.ts";
import { type Assembled, Assembly, type AssemblyPlan } from "./assembly.ts";
import { PullBatcher } from "./pull-batcher.ts";
import { type Reservation, SpaceBudget, type SpaceBudgetOptions } from "./space-budget.ts";
import { UncommittedCopies } from "./uncommitted-copies.ts";

export interface BlobHolderOptions extends SpaceBudgetOptions {
  readonly self: NodeId;
  readonly blobs: BlobStore;
  readonly peers: PeerClient;
  /**
   * This node's applied GC fence. No command can reference a blob staged at or below it, even if the blob is on disk.
   */
  readonly collectionFence: () => WriteSequence;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Pulled blobs up to this size are buffered in memory and batched, because one call for each blob costs more. */
const maxBufferedBytes = 2 * 1024 * 1024;
/** What a file is assumed to add to the log, the catalog and their spares, until the next measurement. */
const metadataBytes = 4096;
/** Long enough for a peer to restart. */
const maxReconnectWaitMs = 60_000;
const retryMs = 500;

export class BlobHolder implements LocalDisk {
  readonly #options: BlobHolderOptions;
  readonly #budget: SpaceBudget;
  /** Bytes of small blobs that are queued for the disk. */
  #waitingBytes = 0;
  readonly #pullBatcher: PullBatcher;
  readonly #uncommitted: UncommittedCopies;
  readonly #pulls = new Map<BlobId, Promise<WriteSequence>>();
  readonly #assemblies = new Set<Assembly>();
  readonly #closing = new AbortController();

  constructor(options: BlobHolderOptions) {
    this.#options = options;
    this.#budget = new SpaceBudget(options);
    this.#uncommitted = new UncommittedCopies(options.clock);
    this.#pullBatcher = new PullBatcher({
      findLocal: (info) => this.#findIntactCopy(info),
      read: (from, blobs) => options.peers.readBlobs(from, blobs, this.#closing.signal),
      store: (blobs) => this.storeSmall(blobs),
    });
  }

  async openSink(
    blobId: BlobId,
    expectedBytes: number | undefined,
    hasChecksum: CallerChecksum = false,
    { spool, sparesUndo, ...hints }: SinkHints = {},
  ): Promise<BlobSink> {
    const reservation = this.#budget.reserve(expectedBytes, { sparesUndo });
    try {
      const linkedWriter =
        spool && schemeToVerify(hasChecksum) === undefined ? await this.#stageFromSpool(blobId, spool) : undefined;
      const writer = linkedWriter ?? (await this.#options.blobs.stage(blobId, expectedBytes, hasChecksum, hints));
      return this.#createSink(writer, reservation);
    } catch (error) {
      reservation.release();
      throw error;
    }
  }

  startAssembly(plan: AssemblyPlan): Assembly {
    this.#requireOpen();
    const assembly = new Assembly(this.#options, plan);
    this.#assemblies.add(assembly);
    assembly.ended.addEventListener("abort", () => this.#assemblies.delete(assembly));
    return assembly;
  }

  async linkParts({ blobId, parts, hashes, usesCrc }: LinkRequest, signal: AbortSignal): Promise<LinkedParts> {
    const scheme = usesCrc === true ? crcScheme(blobId) : sha256Scheme;
    const { checksumsFor, readMs, digest } = await this.#assemble(parts, hashes ? scheme.algorithm : undefined, signal);
    const checksums = checksumsFor(blobId);
    // Reserve nothing up front: only a part that cannot be linked takes space.
    const reservation = this.#budget.reserve(undefined);
    const writer = await this.#options.blobs.stageLinked(blobId);
    const sink = this.#createSink(writer, reservation, readMs);
    try {
      await writer.join(parts, checksums, (sizeBytes) => {
        signal.throwIfAborted();
        this.#requireOpen();
        reservation.take(sizeBytes);
      });
      const sha256 = hashes && digest !== undefined ? ((scheme.prefix + digest) as Sha256) : undefined;
      return { ...sink, checksum: checksums.tableCrc, sha256 };
    } catch (error) {
      await sink.abort();
      throw error;
    }
  }

  /** @throws {DepositoError} `not-enough-space`; `too-many-requests` if the disk's write queue is full. */
  async storeSmall(blobs: readonly SmallBlob[]): Promise<readonly StoreResult[]> {
    let bytes = 0;
    for (const blob of blobs) bytes += blob.bytes.length;
    if (this.#waitingBytes > 0 && this.#waitingBytes + bytes > memoryBudgets().backlogBytes)
      throw new DepositoError(
        "too-many-requests",
        `${this.#waitingBytes} bytes are already queued for this node's disk; retry the request`,
      );
    const sparesUndo = blobs.some((blob) => blob.sparesUndo === true);
    const reservation = this.#budget.reserve(bytes + (sparesUndo ? blobs.length * metadataBytes : 0), { sparesUndo });
    this.#waitingBytes += bytes;
    try {
      return await this.#options.blobs.store(blobs);
    } finally {
      // Only now, because a measurement while the blobs were queued has not seen them.
      reservation.spend();
      this.#waitingBytes -= bytes;
    }
  }

  /** The caller must iterate the result or call its `return`; until then it may hold a file open. */
  async read(blobId: BlobId, range: BlobRange, buffers?: BufferAccount): Promise<AsyncIterable<Uint8Array>> {
    const reader = await this.#options.blobs.open(blobId);
    try {
      return reader.read(range, buffers);
    } catch (error) {
      await reader.close();
      throw error;
    }
  }

  pull(from: NodeId, info: BlobInfo, onBytes?: (bytes: number) => void, terms?: SpaceTerms): Promise<WriteSequence> {
    const inFlight = this.#pulls.get(info.blobId);
    if (inFlight !== undefined) return inFlight;
    const pull = this.#pull(from, info, onBytes, terms).finally(() => this.#pulls.delete(info.blobId));
    this.#pulls.set(info.blobId, pull);
    return pull;
  }

  async copy(source: BlobId, info: BlobInfo, terms: SpaceTerms = {}): Promise<WriteSequence> {
    const read = () => this.read(source, { start: 0, end: info.sizeBytes });
    if (info.sizeBytes > maxBufferedBytes) return await this.#storeStream(info, read, undefined, terms);
    const bytes = Buffer.concat(await Array.fromAsync(await read()));
    const [stored] = await this.storeSmall([{ info, bytes, ...terms }]);
    if (stored !== undefined && !("failed" in stored)) return stored.writeSequence;
    throw new DepositoError(
      "digest-mismatch",
      `cannot copy blob ${source} to ${info.blobId}: its content does not match the expected digest`,
    );
  }

  blobIds(after?: BlobId): AsyncIterable<readonly BlobId[]> {
    return this.#options.blobs.blobIds(after);
  }

  blobCount(): number | undefined {
    const { blobs } = this.#options;
    return blobs.isCounted ? blobs.usage().files : undefined;
  }

  missingIds(): AsyncIterable<readonly BlobId[]> {
    return this.#options.blobs.missingIds();
  }

  get lastWriteSequence(): WriteSequence {
    return this.#options.blobs.lastWriteSequence;
  }

  lowestUncommitted(isReferenced: (blobId: BlobId) => boolean): WriteSequence | undefined {
    return this.#uncommitted.lowestWriteSequence(isReferenced);
  }

  collect(blobIds: readonly BlobId[], upTo: WriteSequence): Promise<CollectResult> {
    return this.#options.blobs.collect(blobIds, upTo);
  }

  freeBytes(): number {
    return this.#budget.freeBytes();
  }

  reserve(bytes: number, terms?: SpaceTerms): Reservation {
    return this.#budget.reserve(bytes, terms);
  }

  discard(blobIds: readonly BlobId[]): Promise<void> {
    this.#uncommitted.discard(blobIds);
    return this.#options.blobs.remove(blobIds);
  }

  /** Aborts pulls. The blob store stays open; its own `close` waits for in-flight writes. */
  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.allSettled(this.#pulls.values());
  }

  /** Finishes the assembly that has followed the upload. Without one, a new assembly reads all the parts. */
  async #assemble(
    parts: readonly BlobInfo[],
    algorithm: AssemblyPlan["algorithm"],
    signal: AbortSignal,
  ): Promise<Assembled> {
    const partIds = parts.map(({ blobId }) => blobId);
    const begun = this.#assemblies
      .values()
      .find((each) => (algorithm === undefined || each.algorithm === algorithm) && each.leadsTo(partIds));
    const minBytes = parts.reduce((sum, part) => sum + part.sizeBytes, 0);
    const assembly = begun ?? new Assembly(this.#options, { algorithm, minBytes });
    try {
      const finished = assembly.finish(parts.slice(assembly.partIds.length));
      return await unlessAborted(signal, unlessAborted(this.#closing.signal, finished));
    } catch (error) {
      this.#requireOpen();
      throw error;
    } finally {
      // The upload's own assembly stays for a retry of the completion.
      if (begun === undefined) assembly.drop();
    }
  }

  /**
   * Stages the blob by linking the spool file. Returns undefined if it is small enough for a segment, or cannot be
   * linked.
   */
  async #stageFromSpool(blobId: BlobId, spool: FileExtent): Promise<BlobWriter | undefined> {
    const { blobs } = this.#options;
    if (spool.sizeBytes <= blobs.maxSegmentBlobBytes) return undefined;
    const writer = await blobs.stageLinked(blobId);
    if (await writer.link(spool)) return writer;
    await writer.cancel();
    return undefined;
  }

  /** `earlierMs` is the time that the bytes have taken already, from which `UncommittedCopies` estimates a pull. */
  #createSink(writer: BlobWriter, reservation: Reservation, earlierMs = 0): BlobSink {
    const { clock } = this.#options;
    const startedMs = clock.monotonicMs() - earlierMs;
    return {
      node: this.#options.self,
      write: async (chunks) => {
        const sizeBytes = totalLength(chunks);
        if (sizeBytes === 0) return;
        reservation.take(sizeBytes);
        for (const chunk of chunks) await writer.write(chunk);
      },
      commit: async (info, checksum) => {
        invariant(
          info.blobId === writer.blobId,
          () => `blob ${info.blobId} was committed to the sink of ${writer.blobId}`,
        );
        try {
          const { writeSequence } = await writer.commit(info, checksum);
          this.#uncommitted.add(info.blobId, writeSequence, clock.monotonicMs() - startedMs);
          return writeSequence;
        } finally {
          reservation.release();
        }
      },
      abort: async () => {
        reservation.release();
        await writer.cancel();
      },
    };
  }

  async #pull(
    from: NodeId,
    info: BlobInfo,
    onBytes?: (bytes: number) => void,
    terms?: SpaceTerms,
  ): Promise<WriteSequence> {
    const isLocal = from === this.#options.self;
    if (info.sizeBytes <= maxBufferedBytes && !isLocal) return await this.#pullBatcher.pull(from, info, terms);
    const existing = await this.#findIntactCopy(info);
    if (existing !== undefined) return existing;
    if (isLocal) return await this.#rewriteLocalCopy(info, onBytes);
    const stop = new AbortController();
    const signal = AbortSignal.any([stop.signal, this.#closing.signal]);
    try {
      return await this.#storeStream(info, async () => this.#readFrom(from, info, signal), onBytes, terms);
    } catch (error) {
      stop.abort();
      throw error;
    }
  }

  /**
   * Rewrites a local copy whose content is intact. The new copy gets a staged number above the GC fence, and a new
   * header and checksums in case only those were corrupt.
   */
  async #rewriteLocalCopy(info: BlobInfo, onBytes?: (bytes: number) => void): Promise<WriteSequence> {
    try {
      return await this.#storeStream(info, async () => this.#readUnverified(info), onBytes);
    } catch (error) {
      if (!hasCode(error, "digest-mismatch") && !hasCode(error, "size-mismatch")) throw error;
      throw new DepositoError("blob-damaged", `blob ${info.blobId}: its content is corrupt`, { cause: error });
    }
  }

  async *#readUnverified({ blobId, sizeBytes }: BlobInfo): AsyncGenerator<Uint8Array, void, undefined> {
    for (let offset = 0; offset < sizeBytes; offset += maxBufferedBytes)
      yield await this.#options.blobs.readUnverified(blobId, offset, Math.min(maxBufferedBytes, sizeBytes - offset));
  }

  async #storeStream(
    info: BlobInfo,
    read: () => Promise<AsyncIterable<Uint8Array>>,
    onBytes?: (bytes: number) => void,
    terms?: SpaceTerms,
  ): Promise<WriteSequence> {
    const sink = await this.openSink(info.blobId, info.sizeBytes, schemeOf(info.sha256), terms);
    try {
      for await (const chunk of await read()) {
        this.#requireOpen();
        onBytes?.(chunk.length);
        await sink.write([chunk]);
      }
      return await sink.commit(info);
    } catch (error) {
      await sink.abort();
      throw error;
    }
  }

  /**
   * Streams a peer's replica, and resumes at the same offset after a broken connection. It waits for the peer as long
   * as the copy has taken so far (at most `maxReconnectWaitMs`), since starting over would cost that much.
   */
  async *#readFrom(
    from: NodeId,
    { blobId, sizeBytes: end }: BlobInfo,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const { peers, clock } = this.#options;
    const startedMs = clock.monotonicMs();
    for (let offset = 0, disconnectedMs = startedMs; ;) {
      const start = offset;
      try {
        for await (const chunk of await peers.readBlob(from, blobId, { start, end }, signal)) {
          offset += chunk.length;
          yield chunk;
        }
        return;
      } catch (error) {
        if (signal.aborted || !hasCode(error, "peer-unreachable")) throw error;
        const nowMs = clock.monotonicMs();
        if (offset > start) disconnectedMs = nowMs;
        else if (nowMs - disconnectedMs >= Math.min(disconnectedMs - startedMs, maxReconnectWaitMs)) throw error;
        else await sleep(clock, retryMs, signal);
      }
    }
  }

  /**
   * Returns the blob's staged number if an intact copy is on disk and above the GC fence. Verifies the whole content,
   * not just the header: a pull often follows the discovery of a damaged replica, which is still on disk.
   */
  async #findIntactCopy(info: BlobInfo): Promise<WriteSequence | undefined> {
    const { blobs } = this.#options;
    // Nearly every pulled blob is absent, and `open` needs several system calls to be sure of that.
    if (info.sizeBytes <= blobs.maxSegmentBlobBytes && !blobs.mayHoldSmall(info.blobId)) return undefined;
    let reader: BlobReader;
    try {
      reader = await blobs.open(info.blobId);
    } catch (error) {
      return this.#handleUnreadable(info, error);
    }
    const { sizeBytes, sha256, writeSequence } = reader.blob;
    // A copy at or below the fence may be deleted at any moment, so a new copy with a new number must replace it.
    const isCollected = writeSequence <= this.#options.collectionFence();
    if (isCollected || sizeBytes !== info.sizeBytes || sha256 !== info.sha256) {
      await reader.close();
      return undefined;
    }
    try {
      const digest = new DigestVerifier(schemeOf(sha256));
      for await (const chunk of reader.read({ start: 0, end: sizeBytes })) {
        this.#requireOpen();
        digest.update(chunk);
      }
      if (!digest.matches(sha256)) return undefined;
      // A concurrent request may be storing the blob, which is readable before it is durable.
      await blobs.ensureDurable(info.blobId);
      return (await this.#isStillStored(info.blobId, writeSequence)) ? writeSequence : undefined;
    } catch (error) {
      return this.#handleUnreadable(info, error);
    }
  }

  /**
   * An open reader survives the deletion or replacement of its blob, so this opens the blob again.
   * @throws as `BlobStore.open`
   */
  async #isStillStored(blobId: BlobId, writeSequence: WriteSequence): Promise<boolean> {
    const reader = await this.#options.blobs.open(blobId);
    await reader.close();
    return reader.blob.writeSequence === writeSequence;
  }

  #requireOpen(): void {
    if (this.#closing.signal.aborted) throw new DepositoError("upload-aborted", "this node is stopping");
  }

  #handleUnreadable(info: BlobInfo, error: unknown): undefined {
    if (hasCode(error, "blob-not-found")) return;
    if (!hasCode(error, "blob-damaged") && !hasCode(error, "storage-unreadable")) throw error;
    this.#options.logger.warn({ blobId: info.blobId, why: error.code }, "replacing an unreadable replica");
  }
}
