import type { Clock } from "../../base/clock.ts";
import type { Semaphore } from "../../base/flow/semaphore.ts";
import type { RequestContext } from "../types.ts";

/** Pieces have 32 KiB or more, so most bodies need one turn. */
const piecesPerTicket = 32;
/** Two pieces of up to 256 KiB: one being gathered, and one being sent. */
const permitBytes = 512 * 1024;
/**
 * A client that sends nothing for so long, and in so many turns of the event loop, is slower than this node, which in
 * as many turns reads a piece of each body that has a place.
 */
const idleMs = 20;
const idleTicks = 4;

export interface BodyPermitOptions extends Pick<RequestContext, "onAbort" | "hasUnreadBytes"> {
  readonly semaphore: Semaphore;
  readonly clock: Clock;
  readonly owner: string;
}

/**
 * The place of one body among the few that are being written. The others wait at their clients, and take little memory here.
 *
 *   enter ──► write ──► pause ──► enter ──► write ──► … ──► leave
 *                         │         └─ it has had its turn, and others wait: behind them
 *                         └─ its client sends nothing: out, and then ahead of all that began later
 *
 * Few bodies share the node's speed, so these are soon complete. Slow clients take no place from others. A client with less
 * under way than others gets a place between two pieces of their bodies.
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

  /** Whether others wait for a place. */
  get isContended(): boolean {
    return this.#options.semaphore.hasWaiters;
  }

  /** Resolves when it has a place for the next piece. @throws {DepositoError} `upload-aborted`: its client has left before. */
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

  /** The same for the end of a body, which needs no further turn. */
  async acquireForCommit(): Promise<void> {
    this.#remainingPieces = Math.max(1, this.#remainingPieces);
    await this.acquire();
  }

  /** Called while the next piece is awaited; if the client is slow, others get the place. */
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

  /** May be called twice. */
  release(): void {
    this.#cancelIdleWatch?.();
    this.#release?.();
    this.#release = undefined;
  }
}
