/**
 * Tracks whether this node is serving clients, so that background work can yield to them. Also owns the node-wide
 * throttles for background work and the memory budgets for client transfers.
 */

import { BufferAccount } from "../base/buffer-pool.ts";
import type { Clock } from "../base/clock.ts";
import { BackgroundThrottle, type Throttle } from "../base/flow/background-throttle.ts";
import { FairSharePool } from "../base/flow/fair-share-pool.ts";
import { Semaphore } from "../base/flow/semaphore.ts";
import { TickLimiter } from "../base/flow/tick-limiter.ts";
import { memoryBudgets } from "../base/memory-budgets.ts";
import type { BlobSink, LocalHolder } from "../storage/local-holder.ts";
import { RemoteReadSlots } from "./remote-read-slots.ts";

/**
 * The node counts as idle this long after the last request. Until then, the client's next request may be in transit.
 */
const idleAfterMs = 200;
const crowdedRequests = 4;
/**
 * After a start, background work is throttled this long, to leave the CPU to catch-up and to other starting processes.
 */
const warmUpMs = 20_000;

/** Client activity on this node, either as the coordinator of a request or as a holder of a deposit. */
export class ClientTraffic {
  readonly #clock: Clock;
  /** For work that nobody waits for: it gets 5 % of the time while clients are active. */
  readonly backgroundThrottle: Throttle;
  /** For work that makes files safe again or establishes what a disk holds: it gets 25 % while clients are active. */
  readonly urgentThrottle: Throttle;
  /** For recurring scans of all files that rarely find anything: they get 5 % of the time, even on an idle node. */
  readonly slowThrottle: Throttle;
  /** Spreads out the cleanup after aborted requests: a proxy that restarts aborts hundreds at once. */
  readonly abortCleanups: TickLimiter;
  /**
   * Memory for deposits. A small file holds it until its holders have received the file. A larger file holds it while a
   * chunk is forwarded or the file is synced. Concurrent deposits queue for it.
   */
  readonly transferMemory: Semaphore;
  /**
   * Memory whose lifetime the client controls: responses being read and request documents being sent. Lock order: a
   * request may wait for `transferMemory` while it holds this memory, but never the reverse.
   */
  readonly bufferMemory = new FairSharePool(memoryBudgets().clientBufferBytes);
  /** For bodies that are forwarded in larger pieces. Each reserves one piece, and holds two unless its client pauses. */
  readonly pieceMemory = new FairSharePool(memoryBudgets().pieceBytes);
  /** Buffers for the file content that clients read. */
  readonly buffers = new BufferAccount("readers", this.bufferMemory);
  /** Slots for the reads that a remote serves. */
  readonly remoteReads: RemoteReadSlots;
  #inFlight = 0;
  #lastActivityMs = Number.NEGATIVE_INFINITY;
  #lastRemoteActivityMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.abortCleanups = new TickLimiter(clock);
    this.transferMemory = new Semaphore(memoryBudgets().transferBytes, clock);
    this.remoteReads = new RemoteReadSlots(clock, this.bufferMemory);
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

  /** Whether so many requests are in flight that they probably wait for each other. */
  get isCrowded(): boolean {
    return this.#inFlight >= crowdedRequests;
  }

  /**
   * Records a read barrier request from another coordinator. Its clients wait for the response, so background work must
   * yield.
   */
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

  /**
   * Wraps `holder` so that writes by peers count as client traffic. Reads do not count: the peer may be making a
   * replica.
   */
  trackHolder(holder: LocalHolder): LocalHolder {
    return {
      openSink: async (...blob) => this.#trackSink(await this.track(() => holder.openSink(...blob))),
      storeSmall: (blobs) => this.track(() => holder.storeSmall(blobs)),
      read: (blobId, range, buffers) => holder.read(blobId, range, buffers),
      pull: (...blob) => this.track(() => holder.pull(...blob)),
      copy: (...blob) => this.track(() => holder.copy(...blob)),
      linkParts: (request, signal) => this.track(() => holder.linkParts(request, signal)),
      discard: (blobIds) => holder.discard(blobIds),
    };
  }

  /** Records client activity that completed synchronously. */
  noteActivity(): void {
    this.#lastActivityMs = this.#clock.monotonicMs();
  }

  /** Passes `chunks` through, and records activity for each chunk that the client consumes. */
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
