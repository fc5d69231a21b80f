import { createHash } from "node:crypto";
import { pause } from "../../base/aborting.ts";
import { sizeOfAll } from "../../base/chunks.ts";
import type { Clock } from "../../base/clock.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { hashBeside, hashHere } from "../../base/hash-thread.ts";
import type { BlobId, NodeId, Staged } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { Logger } from "../../base/logger.ts";
import type { BlobFacts } from "../../catalog/types.ts";
import type { PeerClient } from "../../peers/types.ts";
import type { ChunkBuffers } from "../../storage/blobs/chunk-buffers.ts";
import type { BlobSink, LinkedParts, LinkRequest } from "../../storage/holder.ts";
import type {
  BlobReader,
  BlobStore,
  BlobWriter,
  Collected,
  FileExtent,
  SmallBlob,
  StoreResult,
} from "../../storage/types.ts";
import type { OwnDisk } from "../types.ts";
import { AwaitedCopies } from "./awaited-copies.ts";
import { SmallPulls } from "./small-pulls.ts";
import { type Reservation, SpaceBudget } from "./space-budget.ts";

export interface BlobHolderOptions {
  readonly self: NodeId;
  readonly blobs: BlobStore;
  readonly peers: PeerClient;
  /** Free bytes of this node's disk, as last measured. */
  readonly freeBytes: () => number;
  readonly minFreeBytes: number;
  /** The applied fence of this node: a blob staged up to there can no longer be named, though it is here. */
  readonly collectionFence: () => Staged;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** What is pulled and has no more bytes than this is read, held in memory and stored together with others: a call each costs more. */
const maxWholeBytes = 2 * 1024 * 1024;
const maxWaitingBytes = 64 * 1024 * 1024;
/** A node that is started again is back before. */
const longestWaitMs = 60_000;
const retryMs = 500;

/** This node's disk behind the low-water mark: blobs in by stream, in groups or from a peer; verified bytes out. */
export class BlobHolder implements OwnDisk {
  readonly #options: BlobHolderOptions;
  readonly #budget: SpaceBudget;
  /** Of small blobs that wait for the disk. */
  #waitingBytes = 0;
  readonly #smallPulls: SmallPulls;
  readonly #awaited: AwaitedCopies;
  readonly #pulls = new Map<BlobId, Promise<Staged>>();
  readonly #closing = new AbortController();

  constructor(options: BlobHolderOptions) {
    this.#options = options;
    this.#budget = new SpaceBudget(options);
    this.#awaited = new AwaitedCopies(options.clock);
    this.#smallPulls = new SmallPulls({
      held: (facts) => this.#heldWhole(facts),
      read: (from, blobs) => options.peers.readBlobs(from, blobs, this.#closing.signal),
      store: (blobs) => this.storeSmall(blobs),
    });
  }

  async openSink(
    blobId: BlobId,
    expectedBytes: number | undefined,
    hasChecksum = false,
    spool?: FileExtent,
  ): Promise<BlobSink> {
    const reservation = this.#budget.reserve(expectedBytes);
    try {
      const linking = spool && hasChecksum ? await this.#stageOver(blobId, spool) : undefined;
      const writer = linking ?? (await this.#options.blobs.stage(blobId, expectedBytes, hasChecksum));
      return this.#sink(writer, reservation);
    } catch (error) {
      reservation.release();
      throw error;
    }
  }

  async linkParts({ blobId, parts, hashes }: LinkRequest, signal: AbortSignal): Promise<LinkedParts> {
    // Nothing is set aside: only a part that cannot be linked takes space.
    const reservation = this.#budget.reserve(undefined);
    const writer = await this.#options.blobs.stageLinked(blobId);
    const sink = this.#sink(writer, reservation);
    const isLarge = parts.reduce((sum, part) => sum + part.sizeBytes, 0) > maxWholeBytes;
    const hash = hashes ? (isLarge ? hashBeside() : hashHere()) : undefined;
    const onChunk = async (chunk: Uint8Array, isCopied: boolean) => {
      signal.throwIfAborted();
      this.#requireOpen();
      if (isCopied) reservation.take(chunk.length);
      await hash?.add([chunk]);
    };
    try {
      for (const part of parts) await writer.append(part, onChunk);
      return { ...sink, checksum: writer.finish(), sha256: await hash?.digest() };
    } catch (error) {
      await sink.abort();
      throw error;
    } finally {
      hash?.drop();
    }
  }

  /** @throws {DepositoError} `not-enough-space`; `too-many-requests` when too much waits for the disk already. */
  async storeSmall(blobs: readonly SmallBlob[]): Promise<readonly StoreResult[]> {
    let bytes = 0;
    for (const blob of blobs) bytes += blob.bytes.length;
    if (this.#waitingBytes > 0 && this.#waitingBytes + bytes > maxWaitingBytes)
      throw new DepositoError("too-many-requests", `${this.#waitingBytes} bytes wait for this node's disk already`);
    const reservation = this.#budget.reserve(bytes);
    this.#waitingBytes += bytes;
    try {
      reservation.take(bytes);
      return await this.#options.blobs.store(blobs);
    } finally {
      reservation.release();
      this.#waitingBytes -= bytes;
    }
  }

  /** The result must be iterated or returned from: until then it may hold a file open. */
  async read(
    blobId: BlobId,
    range: { readonly start: number; readonly end: number },
    buffers?: ChunkBuffers,
  ): Promise<AsyncIterable<Uint8Array>> {
    const reader = await this.#options.blobs.open(blobId);
    try {
      return reader.read(range, buffers);
    } catch (error) {
      await reader.close();
      throw error;
    }
  }

  pull(from: NodeId, facts: BlobFacts, onBytes?: (bytes: number) => void): Promise<Staged> {
    const underWay = this.#pulls.get(facts.blobId);
    if (underWay !== undefined) return underWay;
    const pull = this.#pull(from, facts, onBytes).finally(() => this.#pulls.delete(facts.blobId));
    this.#pulls.set(facts.blobId, pull);
    return pull;
  }

  async copy(source: BlobId, facts: BlobFacts): Promise<Staged> {
    const read = () => this.read(source, { start: 0, end: facts.sizeBytes });
    if (facts.sizeBytes > maxWholeBytes) return await this.#keep(facts, read);
    const bytes = Buffer.concat(await Array.fromAsync(await read()));
    const [stored] = await this.storeSmall([{ facts, bytes }]);
    if (stored !== undefined && !("failed" in stored)) return stored.staged;
    throw new DepositoError(
      "digest-mismatch",
      `blob ${source} has other bytes than its copy ${facts.blobId} is to have`,
    );
  }

  blobIds(after?: BlobId): AsyncIterable<readonly BlobId[]> {
    return this.#options.blobs.blobIds(after);
  }

  awayIds(): AsyncIterable<readonly BlobId[]> {
    return this.#options.blobs.awayIds();
  }

  get lastStaged(): Staged {
    return this.#options.blobs.lastStaged;
  }

  lowestAwaited(isNamed: (blobId: BlobId) => boolean): Staged | undefined {
    return this.#awaited.lowest(isNamed);
  }

  collect(blobIds: readonly BlobId[], upTo: Staged): Promise<Collected> {
    return this.#options.blobs.collect(blobIds, upTo);
  }

  reserve(bytes: number): Reservation {
    return this.#budget.reserve(bytes);
  }

  discard(blobIds: readonly BlobId[]): Promise<void> {
    this.#awaited.discard(blobIds);
    return this.#options.blobs.remove(blobIds);
  }

  /** Ends pulls. The blob store stays open, and waits for what is being stored when it closes. */
  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.allSettled(this.#pulls.values());
  }

  /** Undefined where the spool is better copied into a segment, or cannot be linked. */
  async #stageOver(blobId: BlobId, spool: FileExtent): Promise<BlobWriter | undefined> {
    const { blobs } = this.#options;
    if (spool.sizeBytes <= blobs.smallBytes) return undefined;
    const writer = await blobs.stageLinked(blobId);
    if (await writer.link(spool)) return writer;
    await writer.cancel();
    return undefined;
  }

  #sink(writer: BlobWriter, reservation: Reservation): BlobSink {
    const { clock } = this.#options;
    const beganMs = clock.monotonicMs();
    return {
      node: this.#options.self,
      write: async (chunks) => {
        const sizeBytes = sizeOfAll(chunks);
        if (sizeBytes === 0) return;
        reservation.take(sizeBytes);
        for (const chunk of chunks) await writer.write(chunk);
      },
      commit: async (facts, checksum) => {
        invariant(facts.blobId === writer.blobId, () => `${facts.blobId} committed into the sink of ${writer.blobId}`);
        try {
          const { staged } = await writer.commit(facts, checksum);
          this.#awaited.made(facts.blobId, staged, clock.monotonicMs() - beganMs);
          return staged;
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

  async #pull(from: NodeId, facts: BlobFacts, onBytes?: (bytes: number) => void): Promise<Staged> {
    const isOwn = from === this.#options.self;
    if (facts.sizeBytes <= maxWholeBytes && !isOwn) return await this.#smallPulls.pull(from, facts);
    const held = await this.#heldWhole(facts);
    if (held !== undefined) return held;
    if (isOwn) return await this.#storeAnew(facts, onBytes);
    const stop = new AbortController();
    const signal = AbortSignal.any([stop.signal, this.#closing.signal]);
    try {
      return await this.#keep(facts, async () => this.#readFrom(from, facts, signal), onBytes);
    } catch (error) {
      stop.abort();
      throw error;
    }
  }

  /** Right bytes get another number where they lie behind the fence, and a new header and checksums where only those have rotted. */
  async #storeAnew(facts: BlobFacts, onBytes?: (bytes: number) => void): Promise<Staged> {
    try {
      return await this.#keep(facts, async () => this.#unchecked(facts), onBytes);
    } catch (error) {
      if (!hasCode(error, "digest-mismatch") && !hasCode(error, "size-mismatch")) throw error;
      throw new DepositoError("blob-damaged", `blob ${facts.blobId}: its bytes are wrong`, { cause: error });
    }
  }

  async *#unchecked({ blobId, sizeBytes }: BlobFacts): AsyncGenerator<Uint8Array, void, undefined> {
    for (let at = 0; at < sizeBytes; at += maxWholeBytes)
      yield await this.#options.blobs.unchecked(blobId, at, Math.min(maxWholeBytes, sizeBytes - at));
  }

  async #keep(
    facts: BlobFacts,
    read: () => Promise<AsyncIterable<Uint8Array>>,
    onBytes?: (bytes: number) => void,
  ): Promise<Staged> {
    const sink = await this.openSink(facts.blobId, facts.sizeBytes);
    try {
      for await (const chunk of await read()) {
        this.#requireOpen();
        onBytes?.(chunk.length);
        await sink.write([chunk]);
      }
      return await sink.commit(facts);
    } catch (error) {
      await sink.abort();
      throw error;
    }
  }

  /**
   * A peer's replica. A copy that takes hours goes on after a connection that broke, instead of beginning anew; the peer is waited for as
   * long as the copy has taken, since that is what the beginning costs.
   */
  async *#readFrom(
    from: NodeId,
    { blobId, sizeBytes: end }: BlobFacts,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const { peers, clock } = this.#options;
    const beganMs = clock.monotonicMs();
    for (let at = 0, brokeMs = beganMs; ; ) {
      const start = at;
      try {
        for await (const chunk of await peers.readBlob(from, blobId, { start, end }, signal)) {
          at += chunk.length;
          yield chunk;
        }
        return;
      } catch (error) {
        if (signal.aborted || !hasCode(error, "peer-unreachable")) throw error;
        const nowMs = clock.monotonicMs();
        if (at > start) brokeMs = nowMs;
        else if (nowMs - brokeMs >= Math.min(brokeMs - beganMs, longestWaitMs)) throw error;
        else await pause(clock, retryMs, signal);
      }
    }
  }

  /**
   * The staged number of the blob if every byte of it is here, and the number can still be named. Its bytes are read, not
   * only its header: a pull is asked for when a replica was found damaged, and the damaged one still stands in its place.
   */
  async #heldWhole(facts: BlobFacts): Promise<Staged | undefined> {
    let reader: BlobReader;
    try {
      reader = await this.#options.blobs.open(facts.blobId);
    } catch (error) {
      return this.#notHeld(facts, error);
    }
    const { sizeBytes, sha256, staged } = reader.blob;
    // What lies behind the fence may be deleted at any moment; a new copy takes its place under a new number.
    const isCollected = staged <= this.#options.collectionFence();
    if (isCollected || sizeBytes !== facts.sizeBytes || sha256 !== facts.sha256) {
      await reader.close();
      return undefined;
    }
    try {
      const digest = createHash("sha256");
      for await (const chunk of reader.read({ start: 0, end: sizeBytes })) {
        this.#requireOpen();
        digest.update(chunk);
      }
      if (digest.digest("hex") !== sha256) return undefined;
      // Another request may be storing it right now: it can be read before it is durable.
      await this.#options.blobs.settled(facts.blobId);
      return (await this.#isStillHere(facts.blobId, staged)) ? staged : undefined;
    } catch (error) {
      return this.#notHeld(facts, error);
    }
  }

  /** What is deleted, or replaced, can be read to its end by who has opened it before. @throws as `BlobStore.open` */
  async #isStillHere(blobId: BlobId, staged: Staged): Promise<boolean> {
    const reader = await this.#options.blobs.open(blobId);
    await reader.close();
    return reader.blob.staged === staged;
  }

  #requireOpen(): void {
    if (this.#closing.signal.aborted) throw new DepositoError("upload-aborted", "this node is closing");
  }

  #notHeld(facts: BlobFacts, error: unknown): undefined {
    if (hasCode(error, "blob-not-found")) return;
    if (!hasCode(error, "blob-damaged") && !hasCode(error, "storage-unreadable")) throw error;
    this.#options.logger.warn({ blobId: facts.blobId, why: error.code }, "a replica that cannot be read is replaced");
  }
}
