import type { Clock } from "../base/clock.ts";
import { Room } from "../base/room.ts";
import { SharedPlaces } from "../base/shared-places.ts";
import { type Pace, SpareTime } from "../base/spare-time.ts";
import { Turns } from "../base/turns.ts";
import { ChunkBuffers } from "../storage/blobs/chunk-buffers.ts";
import type { BlobSink, LocalHolder } from "../storage/holder.ts";

/** So long after the last request, the next one of the same client may still be on its way. */
const quietAfterMs = 200;
/** A node that has just been started leaves the processors to others that start beside it, and to what it has to catch up with. */
const startingMs = 20_000;
/** Of what leaves this node by itself. */
const travellingBytes = 32 << 20;
/** Of what clients can hold up for as long as they are patient. */
export const heldBytes = 64 << 20;
const largePieceBodies = 12;

/** Whether this node does anything for clients now, as their door or as a holder of what they deposit. */
export class ClientTraffic {
  readonly #clock: Clock;
  /** What they leave of this node's time; for work that nobody waits for. */
  readonly spareTime: Pace;
  /** The same, but more of it: for work on which it depends how soon files are safe again, or what a node has is known. */
  readonly promptTime: Pace;
  /** A twentieth of it, whatever clients do: for work that goes over all files again and again, and finds next to nothing. */
  readonly unhurriedTime: Pace;
  /** For what clients leave behind that go away in the middle: a proxy that restarts takes hundreds along. */
  readonly partings: Turns;
  /**
   * Memory for what clients deposit: for small files from when they leave for their holders until these have them, for larger ones while a piece
   * of them is passed on, or they are synced. Many that come at once wait for each other.
   */
  readonly travelling: Room;
  /**
   * Memory for what lasts as long as clients want: answers that they read, documents that they send. What has some may wait for room to travel,
   * and never the other way round.
   */
  readonly held = new SharedPlaces(heldBytes);
  /** Slots for bodies that are passed on in pieces of 1 MiB. Each holds two pieces, and one while its client pauses. */
  readonly largePieces = new SharedPlaces(largePieceBodies);
  /** What clients read is read into. */
  readonly buffers = new ChunkBuffers(this.held);
  #underWay = 0;
  #lastMs = Number.NEGATIVE_INFINITY;
  #lastElsewhereMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.partings = new Turns(clock);
    this.travelling = new Room(travellingBytes, clock);
    const startedMs = clock.monotonicMs() + startingMs;
    const isQuiet = () =>
      this.isQuiet && clock.monotonicMs() >= startedMs && clock.monotonicMs() - this.#lastElsewhereMs > quietAfterMs;
    this.spareTime = new SpareTime({ clock, isQuiet, restBesideClients: 19 });
    this.promptTime = new SpareTime({ clock, isQuiet, restBesideClients: 3 });
    this.unhurriedTime = new SpareTime({ clock, isQuiet: () => false, restBesideClients: 19 });
  }

  get isQuiet(): boolean {
    return this.#underWay === 0 && this.#clock.monotonicMs() - this.#lastMs > quietAfterMs;
  }

  /** Another door asked this node whether it is up to date: its clients wait for the answer, and for no piece of long work. */
  waitElsewhere(): void {
    this.#lastElsewhereMs = this.#clock.monotonicMs();
  }

  async during<Result>(act: () => Promise<Result>): Promise<Result> {
    this.#underWay += 1;
    try {
      return await act();
    } finally {
      this.#underWay -= 1;
      this.#lastMs = this.#clock.monotonicMs();
    }
  }

  /** The same holder; what peers store there is noticed. What they read may be for a replica of their own, and is not. */
  watched(holder: LocalHolder): LocalHolder {
    return {
      openSink: async (...blob) => this.#watchedSink(await this.during(() => holder.openSink(...blob))),
      storeSmall: (blobs) => this.during(() => holder.storeSmall(blobs)),
      read: (blobId, range, buffers) => holder.read(blobId, range, buffers),
      pull: (from, facts, onBytes) => this.during(() => holder.pull(from, facts, onBytes)),
      copy: (source, facts) => this.during(() => holder.copy(source, facts)),
      linkParts: (request, signal) => this.during(() => holder.linkParts(request, signal)),
      discard: (blobIds) => holder.discard(blobIds),
    };
  }

  /** A client took something that needed no waiting. */
  noticed(): void {
    this.#lastMs = this.#clock.monotonicMs();
  }

  /** The same chunks; each that a client takes is noticed. */
  async *passing(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    for await (const chunk of chunks) {
      this.noticed();
      yield chunk;
    }
  }

  #watchedSink(sink: BlobSink): BlobSink {
    return {
      node: sink.node,
      write: (chunks) => this.during(() => sink.write(chunks)),
      commit: (...facts) => this.during(() => sink.commit(...facts)),
      abort: () => sink.abort(),
    };
  }
}
