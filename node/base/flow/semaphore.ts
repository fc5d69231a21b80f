/**
 * A weighted semaphore that limits the bytes or items in flight. It is fair between owners (clients), and recovers when
 * its permits are stuck behind a hung disk.
 */

import type { Clock } from "../clock.ts";
import { DepositoError } from "../errors.ts";

/** Registers `listener` to be called when the caller aborts. Returns a function that unregisters it. */
export type OnAbort = (listener: () => void) => () => void;

export interface AcquireOptions {
  /** A queue position from `newTicket`. Defaults to a new ticket. */
  readonly ticket?: number;
  readonly onAbort?: OnAbort | undefined;
}

interface Waiter {
  readonly ticket: number;
  readonly size: number;
  readonly grant: () => void;
}

/** One owner's usage and waiters. */
interface Share {
  used: number;
  /** Sorted by ticket. */
  readonly waiters: Waiter[];
}

/** Even on a busy machine some permit is released within this time, unless a disk hangs. */
const stallTimeoutMs = 5000;

/**
 * The waiting owner with the lowest usage is served first, so a client with one request body does not wait behind
 * another client's hundreds.
 *
 * If no permit is released and no progress is reported for `stallTimeoutMs`, all permit holders are assumed to be
 * waiting for a hung disk, possibly for minutes. Their permits are then released for the waiters, whose bytes may go to
 * other disks.
 */
export class Semaphore {
  readonly #capacity: number;
  readonly #clock: Clock;
  /** Owners with permits or waiters, from least to most recently changed. */
  readonly #shares = new Map<string, Share>();
  #used = 0;
  /** The release functions of all held permits. */
  readonly #releasers = new Set<() => void>();
  #cancelStallTimer: (() => void) | undefined;
  #waiterCount = 0;
  #lastTicket = 0;

  constructor(size: number, clock: Clock) {
    this.#capacity = size;
    this.#clock = clock;
  }

  get hasWaiters(): boolean {
    return this.#waiterCount > 0;
  }

  /** Returns a queue position for work that acquires several times. It goes before the same owner's later tickets. */
  newTicket(): number {
    return ++this.#lastTicket;
  }

  /** Whether another owner is waiting that would still use less than `owner` after taking over `size` from it. */
  shouldYield(owner: string, size: number): boolean {
    const [other, share] = this.#nextOwner() ?? [];
    const next = share?.waiters[0];
    if (share === undefined || next === undefined || other === owner) return false;
    const used = this.#shares.get(owner)?.used ?? 0;
    return share.used + size <= used && share.used + next.size < used;
  }

  /** Reports that a permit holder is making progress, which shows that the disk is not hung. */
  noteProgress(): void {
    this.#resetStallTimer();
  }

  /**
   * Waits for capacity, and resolves to an idempotent release function. A request larger than the whole capacity is
   * admitted when no other permit is held.
   * @throws {DepositoError} `upload-aborted`: the caller aborted while waiting.
   */
  async acquire(owner: string, size = 1, options: AcquireOptions = {}): Promise<() => void> {
    const share = this.#shares.get(owner) ?? { used: 0, waiters: [] };
    this.#shares.set(owner, share);
    if (this.hasWaiters || !this.#hasCapacity(size)) await this.#wait(owner, share, size, options);
    else this.#addUsage(share, size);
    const release = (): void => {
      if (!this.#releasers.delete(release)) return;
      this.#addUsage(share, -size);
      if (this.#shares.get(owner) === share) this.#moveToBack(owner, share);
      this.#removeIfIdle(owner, share);
      this.#admitWaiters();
    };
    this.#releasers.add(release);
    return release;
  }

  #addUsage(share: Share, size: number): void {
    share.used += size;
    this.#used += size;
  }

  #moveToBack(owner: string, share: Share): void {
    this.#shares.delete(owner);
    this.#shares.set(owner, share);
  }

  #removeIfIdle(owner: string, share: Share): void {
    // An unused share may already have been removed and replaced by a new one.
    if (share.used === 0 && share.waiters.length === 0 && this.#shares.get(owner) === share) this.#shares.delete(owner);
  }

  #wait(
    owner: string,
    share: Share,
    size: number,
    { ticket = this.newTicket(), onAbort }: AcquireOptions,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      const unsubscribe = onAbort?.(() => {
        const index = share.waiters.indexOf(waiter);
        if (index === -1) return;
        this.#removeWaiter(share, index);
        this.#removeIfIdle(owner, share);
        reject(new DepositoError("upload-aborted", "the client disconnected while its upload was queued"));
        this.#admitWaiters();
      });
      const grant = (): void => {
        unsubscribe?.();
        resolve();
      };
      const waiter: Waiter = { ticket, size, grant };
      share.waiters.splice(share.waiters.findLastIndex((other) => other.ticket <= ticket) + 1, 0, waiter);
      this.#waiterCount += 1;
      if (this.#waiterCount === 1) this.#resetStallTimer();
    });
  }

  #removeWaiter(share: Share, index: number): void {
    share.waiters.splice(index, 1);
    this.#waiterCount -= 1;
  }

  #hasCapacity(size: number): boolean {
    return this.#used === 0 || this.#used + size <= this.#capacity;
  }

  #admitWaiters(): void {
    while (this.hasWaiters) {
      const [owner, share] = this.#nextOwner() ?? [];
      const next = share?.waiters[0];
      if (owner === undefined || share === undefined || next === undefined || !this.#hasCapacity(next.size)) break;
      this.#removeWaiter(share, 0);
      this.#addUsage(share, next.size);
      this.#moveToBack(owner, share);
      next.grant();
    }
    this.#resetStallTimer();
  }

  /** Returns the waiting owner with the lowest usage. Ties go to the least recently changed owner. */
  #nextOwner(): [owner: string, share: Share] | undefined {
    let first: [string, Share] | undefined;
    for (const entry of this.#shares)
      if (entry[1].waiters.length > 0 && entry[1].used < (first?.[1].used ?? Number.POSITIVE_INFINITY)) first = entry;
    return first;
  }

  /** Restarts the stall timeout. It runs only while there are waiters. */
  #resetStallTimer(): void {
    this.#cancelStallTimer?.();
    const releaseAll = () => {
      for (const release of this.#releasers) release();
    };
    this.#cancelStallTimer = this.hasWaiters ? this.#clock.after(stallTimeoutMs, releaseAll) : undefined;
  }
}
