/**
 * Backpressure for streamed deposits (`stream-copies.ts`). A body needs a permit from the node's transfer-memory
 * semaphore to write a piece. Bodies without a permit are not read, so they use little memory on this node.
 * A ticket is a body's position in the queue for permits. It lasts for `piecesPerTicket` pieces.
 *
 *   acquire ──► write ──► pause ──► acquire ──► write ──► … ──► release
 *                           │         └─ its ticket is used up and others wait: go to the back of the queue
 *                           └─ its client sends nothing: release, later re-enter ahead of all newer tickets
 */

import type { Clock } from "../../base/clock.ts";
import type { Semaphore } from "../../base/flow/semaphore.ts";
import type { RequestContext } from "../types.ts";

/**
 * How many pieces a body may write before it queues again. Pieces have 32 KiB or more, so most bodies need one ticket.
 */
const piecesPerTicket = 32;
/** Two pieces of up to 256 KiB: one being read, and one being sent. Larger pieces also need `pieceMemory`. */
const permitBytes = 512 * 1024;
/**
 * A client that sends nothing for this long, and for this many event loop ticks, is slower than this node. In that many
 * ticks the node reads a piece of every body that holds a permit.
 */
const idleMs = 20;
const idleTicks = 4;

export interface BodyPermitOptions extends Pick<RequestContext, "onAbort" | "hasUnreadBytes"> {
  readonly semaphore: Semaphore;
  readonly clock: Clock;
  readonly owner: string;
}

/**
 * The permit of one body. Only a few bodies share the node's bandwidth at a time, so each finishes quickly. Slow
 * clients do not keep a permit from others. Before each piece, a body gives up its permit if a client with fewer bytes
 * in flight is waiting for one.
 */
export class BodyPermit {
  readonly #options: BodyPermitOptions;
  #release: (() => void) | undefined;
  #cancelIdleWatch: (() => void) | undefined;
  #ticket = 0;
  #remainingPieces = 0;

  constructor(options: BodyPermitOptions) {
    this.#options = options;
  }

  /** Whether other bodies are waiting for a permit. */
  get isContended(): boolean {
    return this.#options.semaphore.hasWaiters;
  }

  /**
   * Resolves when the body may write its next piece.
   * @throws {DepositoError} `upload-aborted` if the client disconnects first.
   */
  async acquire(): Promise<void> {
    const { semaphore, owner, onAbort } = this.#options;
    this.#cancelIdleWatch?.();
    if (this.#remainingPieces === 0) {
      this.release();
      this.#ticket = semaphore.newTicket();
      this.#remainingPieces = piecesPerTicket;
    } else if (semaphore.shouldYield(owner, permitBytes)) this.release();
    this.#remainingPieces -= 1;
    if (this.#release === undefined)
      this.#release = await semaphore.acquire(owner, permitBytes, { ticket: this.#ticket, onAbort });
    else semaphore.noteProgress();
  }

  /**
   * Like `acquire`, for the last step, in which the holders sync their copies (`BlobSink.commit`, not a Raft commit).
   * That step needs no new ticket.
   */
  async acquireForCommit(): Promise<void> {
    this.#remainingPieces = Math.max(1, this.#remainingPieces);
    await this.acquire();
  }

  /** Call this while waiting for the next piece. Gives the permit to others if the client is slow. */
  releaseIfIdle(): void {
    const { clock, hasUnreadBytes } = this.#options;
    if (this.#release === undefined) return;
    if (!this.isContended) return this.release();
    let isCancelled = false;
    let cancel = (): void => undefined;
    const poll = (remainingTicks: number): void => {
      if (isCancelled) return;
      if (hasUnreadBytes?.() === true) wait();
      else if (remainingTicks > 0) clock.defer(() => poll(remainingTicks - 1));
      else this.release();
    };
    const wait = (): void => {
      cancel = clock.after(idleMs, () => poll(idleTicks));
    };
    wait();
    this.#cancelIdleWatch = () => {
      isCancelled = true;
      cancel();
    };
  }

  /** Idempotent. */
  release(): void {
    this.#cancelIdleWatch?.();
    this.#release?.();
    this.#release = undefined;
  }
}
