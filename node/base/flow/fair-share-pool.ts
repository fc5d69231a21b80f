/**
 * Places, or bytes, that owners compete for. An owner gets more only while at least as much is free as it has: alone it
 * can take half of them, and a new owner always finds some free (dynamic thresholds, Choudhury and Hahne 1998).
 */
export class FairSharePool {
  readonly #used = new Map<string, number>();
  readonly #releaseListeners: (() => void)[] = [];
  #free: number;

  constructor(count: number) {
    this.#free = count;
  }

  /** False if the owner has its share, or so many are not free. */
  tryAcquire(owner: string, count = 1): boolean {
    if (!this.canAcquire(owner, count)) return false;
    this.charge(owner, count);
    return true;
  }

  canAcquire(owner: string, count = 1): boolean {
    return (this.#used.get(owner) ?? 0) + count <= this.#free;
  }

  /** Counts places of an owner that cannot wait; a negative number gives them back. */
  charge(owner: string, count: number): void {
    const used = (this.#used.get(owner) ?? 0) + count;
    if (used > 0) this.#used.set(owner, used);
    else this.#used.delete(owner);
    this.#free -= count;
    if (count < 0) for (const listener of this.#releaseListeners) listener();
  }

  /** Whether an owner has any. */
  has(owner: string): boolean {
    return this.#used.has(owner);
  }

  /** Gives back what `tryAcquire` gave. */
  release(owner: string, count = 1): void {
    this.charge(owner, -count);
  }

  /** Calls `listener` whenever some are free again. */
  onRelease(listener: () => void): void {
    this.#releaseListeners.push(listener);
  }
}
