import type { Clock } from "../clock.ts";
import { DepositoError } from "../errors.ts";

/** Calls `listener` when the room is not needed any more; the result ends that. */
export type OnAbort = (listener: () => void) => () => void;

export interface AcquireOptions {
  /** A turn from `newTicket`; left out: a new one. */
  readonly ticket?: number;
  readonly onAbort?: OnAbort | undefined;
}

interface Waiter {
  readonly ticket: number;
  readonly size: number;
  readonly grant: () => void;
}

/** What one owner has inside, and what waits. */
interface Share {
  used: number;
  /** In the order of their turns. */
  readonly waiters: Waiter[];
}

/** Something leaves within this time, even on a busy machine, unless a disk hangs. */
const stallTimeoutMs = 5000;

/**
 * Admits a limited number of bytes or pieces at a time; the others wait. The owner with the least inside comes first,
 * so a client with one body does not wait behind hundreds of another.
 *
 * If nothing leaves or makes progress for some seconds, everything inside waits for a disk that hangs, maybe for
 * minutes. Then its room is given to others, whose bytes may go to other disks.
 */
export class Semaphore {
  readonly #capacity: number;
  readonly #clock: Clock;
  /** Owners that have anything here, the one with the latest change last. */
  readonly #shares = new Map<string, Share>();
  #used = 0;
  /** The release functions of all that are inside. */
  readonly #releasers = new Set<() => void>();
  #cancelStallTimer: (() => void) | undefined;
  #waiterCount = 0;
  #lastTicket = 0;

  constructor(size: number, clock: Clock) {
    this.#capacity = size;
    this.#clock = clock;
  }

  /** Whether others wait for room. */
  get hasWaiters(): boolean {
    return this.#waiterCount > 0;
  }

  /** A turn for something that enters several times: it comes before everything of its owner with a later turn. */
  newTicket(): number {
    return ++this.#lastTicket;
  }

  /** Whether another owner waits that would have less inside than this one even after taking over `size` of its room. */
  shouldYield(owner: string, size: number): boolean {
    const [other, share] = this.#nextOwner() ?? [];
    const next = share?.waiters[0];
    if (share === undefined || next === undefined || other === owner) return false;
    const used = this.#shares.get(owner)?.used ?? 0;
    return share.used + size <= used && share.used + next.size < used;
  }

  /** Notes that something inside makes progress, so no disk hangs. */
  noteProgress(): void {
    this.#resetStallTimer();
  }

  /**
   * Resolves when there is room, with its release function, which may be called twice. Something larger than all the
   * room enters alone.
   * @throws {DepositoError} `upload-aborted`: the room is not needed any more.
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
    // A share with nothing inside may have been removed, and replaced by a new one.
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
        reject(new DepositoError("upload-aborted", "the client went away before there was room for its bytes"));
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

  /** The waiting owner with the least inside; among equals, the one with the earliest change. */
  #nextOwner(): [owner: string, share: Share] | undefined {
    let first: [string, Share] | undefined;
    for (const entry of this.#shares)
      if (entry[1].waiters.length > 0 && entry[1].used < (first?.[1].used ?? Number.POSITIVE_INFINITY)) first = entry;
    return first;
  }

  /** Restarts the time limit whenever something leaves or makes progress. */
  #resetStallTimer(): void {
    this.#cancelStallTimer?.();
    const releaseAll = () => {
      for (const release of this.#releasers) release();
    };
    this.#cancelStallTimer = this.hasWaiters ? this.#clock.after(stallTimeoutMs, releaseAll) : undefined;
  }
}
