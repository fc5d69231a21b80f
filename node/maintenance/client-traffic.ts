import type { Clock } from "../base/clock.ts";
import { BackgroundThrottle, type Throttle } from "../base/flow/background-throttle.ts";
import { FairSharePool } from "../base/flow/fair-share-pool.ts";
import { Semaphore } from "../base/flow/semaphore.ts";
import { TickLimiter } from "../base/flow/tick-limiter.ts";
import { ReadBufferPool } from "../storage/blobs/read-buffer-pool.ts";
import type { BlobSink, LocalHolder } from "../storage/local-holder.ts";

/** So long after the last request, the next one of the same client may still be on its way. */
const idleAfterMs = 200;
/** A node that has just been started leaves the processors to others that start beside it, and to what it has to catch up with. */
const warmUpMs = 20_000;
/** Of what leaves this node by itself. */
const transferMemoryBytes = 32 << 20;
/** Of what clients can hold up for as long as they are patient. */
export const bufferMemoryBytes = 64 << 20;
const largeChunkSlotCount = 12;

/** Whether this node does anything for clients now, as their door or as a holder of what they deposit. */
export class ClientTraffic {
  readonly #clock: Clock;
  /** What they leave of this node's time; for work that nobody waits for. */
  readonly backgroundThrottle: Throttle;
  /** The same, but more of it: for work on which it depends how soon files are safe again, or what a node has is known. */
  readonly urgentThrottle: Throttle;
  /** A twentieth of it, whatever clients do: for work that goes over all files again and again, and finds next to nothing. */
  readonly slowThrottle: Throttle;
  /** For what clients leave behind that go away in the middle: a proxy that restarts takes hundreds along. */
  readonly abortCleanups: TickLimiter;
  /**
   * Memory for what clients deposit: for small files from when they leave for their holders until these have them, for larger ones while a piece
   * of them is passed on, or they are synced. Many that come at once wait for each other.
   */
  readonly transferMemory: Semaphore;
  /**
   * Memory for what lasts as long as clients want: answers that they read, documents that they send. What has some may wait for room to travel,
   * and never the other way round.
   */
  readonly bufferMemory = new FairSharePool(bufferMemoryBytes);
  /** Slots for bodies that are passed on in pieces of 1 MiB. Each holds two pieces, and one while its client pauses. */
  readonly largeChunkSlots = new FairSharePool(largeChunkSlotCount);
  /** What clients read is read into. */
  readonly buffers = new ReadBufferPool(this.bufferMemory);
  #inFlight = 0;
  #lastActivityMs = Number.NEGATIVE_INFINITY;
  #lastRemoteActivityMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.abortCleanups = new TickLimiter(clock);
    this.transferMemory = new Semaphore(transferMemoryBytes, clock);
    const warmUpEndMs = clock.monotonicMs() + warmUpMs;
    const isIdle = () =>
      this.isIdle &&
      clock.monotonicMs() >= warmUpEndMs &&
      clock.monotonicMs() - this.#lastRemoteActivityMs > idleAfterMs;
    this.backgroundThrottle = new BackgroundThrottle({ clock, isIdle, busyPauseFactor: 19 });
    this.urgentThrottle = new BackgroundThrottle({ clock, isIdle, busyPauseFactor: 3 });
    this.slowThrottle = new BackgroundThrottle({ clock, isIdle: () => false, busyPauseFactor: 19 });
  }

  get isIdle(): boolean {
    return this.#inFlight === 0 && this.#clock.monotonicMs() - this.#lastActivityMs > idleAfterMs;
  }

  /** Another door asked this node whether it is up to date: its clients wait for the answer, and for no piece of long work. */
  noteRemoteActivity(): void {
    this.#lastRemoteActivityMs = this.#clock.monotonicMs();
  }

  async track<Result>(operation: () => Promise<Result>): Promise<Result> {
    this.#inFlight += 1;
    try {
      return await operation();
    } finally {
      this.#inFlight -= 1;
      this.#lastActivityMs = this.#clock.monotonicMs();
    }
  }

  /** The same holder; what peers store there is noticed. What they read may be for a replica of their own, and is not. */
  trackHolder(holder: LocalHolder): LocalHolder {
    return {
      openSink: async (...blob) => this.#trackSink(await this.track(() => holder.openSink(...blob))),
      storeSmall: (blobs) => this.track(() => holder.storeSmall(blobs)),
      read: (blobId, range, buffers) => holder.read(blobId, range, buffers),
      pull: (from, info, onBytes) => this.track(() => holder.pull(from, info, onBytes)),
      copy: (source, info) => this.track(() => holder.copy(source, info)),
      linkParts: (request, signal) => this.track(() => holder.linkParts(request, signal)),
      discard: (blobIds) => holder.discard(blobIds),
    };
  }

  /** A client took something that needed no waiting. */
  noteActivity(): void {
    this.#lastActivityMs = this.#clock.monotonicMs();
  }

  /** The same chunks; each that a client takes is noticed. */
  async *trackChunks(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    for await (const chunk of chunks) {
      this.noteActivity();
      yield chunk;
    }
  }

  #trackSink(sink: BlobSink): BlobSink {
    return {
      node: sink.node,
      write: (chunks) => this.track(() => sink.write(chunks)),
      commit: (...info) => this.track(() => sink.commit(...info)),
      abort: () => sink.abort(),
    };
  }
}
