/** Divides a limited resource, such as slots or bytes, among competing owners so that no owner can exhaust it. */

/**
 * An owner may acquire more only while its usage does not exceed the free amount. So a single owner can take half of
 * the pool, and a new owner always finds some free (dynamic thresholds, Choudhury and Hahne 1998).
 */
export class FairSharePool {
  readonly #used = new Map<string, number>();
  readonly #releaseListeners: (() => void)[] = [];
  #free: number;

  constructor(count: number) {
    this.#free = count;
  }

  /** Returns false if the owner would exceed its share, or if fewer than `count` units are free. */
  tryAcquire(owner: string, count = 1): boolean {
    if (!this.canAcquire(owner, count)) return false;
    this.charge(owner, count);
    return true;
  }

  canAcquire(owner: string, count = 1): boolean {
    return (this.#used.get(owner) ?? 0) + count <= this.#free;
  }

  /**
   * Adds to an owner's usage without checking its share, for work that cannot wait. A negative count releases units.
   */
  charge(owner: string, count: number): void {
    const used = (this.#used.get(owner) ?? 0) + count;
    if (used > 0) this.#used.set(owner, used);
    else this.#used.delete(owner);
    this.#free -= count;
    if (count < 0) for (const listener of this.#releaseListeners) listener();
  }

  /** Whether the owner holds any units. */
  has(owner: string): boolean {
    return this.#used.has(owner);
  }

  /** Releases units acquired with `tryAcquire`. */
  release(owner: string, count = 1): void {
    this.charge(owner, -count);
  }

  /** Calls `listener` whenever units are released. */
  onRelease(listener: () => void): void {
    this.#releaseListeners.push(listener);
  }
}
