/** Divides a limited resource, such as slots or bytes, among competing owners so that no owner can exhaust it. */

/** An owner that is identified by several names, some of which other owners may have too. */
export interface Share {
  /** For example a store, a user and one of the user's links. A name is compared only with those at its position. */
  readonly names: readonly string[];
  /** Set for a long transfer, which holds its units for as long as its client likes. */
  readonly isLong?: boolean;
}

export type Owner = string | Share;

/** Receiving or sending more than this is a long transfer. */
export const maxShortBytes = 1 << 20;
/** The part of a pool that long transfers can never take. */
const shortFraction = 1 / 5;

/**
 * An owner may acquire more only while its usage does not exceed the free amount. So a single owner can take half of
 * the pool, and a new owner always finds some free (dynamic thresholds, Choudhury and Hahne 1998).
 *
 * The usage of a `Share` is the mean of the usages of its names. For example, with the names store, user and link, one
 * link can take 1/2 of the pool, all links of a user 3/5, and all users of a store 3/4. So a user gains little by
 * making more links. And the fewer names an owner has in common with a greedy one, the more it may still acquire.
 *
 * An owner's long transfers and its short work have separate usages. All long transfers together leave `shortFraction`
 * of the pool to short work.
 */
export class FairSharePool {
  readonly #short = new Usage();
  readonly #long = new Usage();
  readonly #releaseListeners: (() => void)[] = [];
  readonly #capacity: number;
  readonly #longCapacity: number;

  constructor(count: number) {
    this.#capacity = count;
    this.#longCapacity = Math.ceil(count * (1 - shortFraction));
  }

  /** How many units long transfers leave to short work. What they `charge` beyond their part is not subtracted. */
  get leftByTransfers(): number {
    return this.#capacity - Math.min(this.#long.total, this.#longCapacity);
  }

  /** Returns false if the owner would exceed its share, or if fewer than `count` units are free. */
  tryAcquire(owner: Owner, count = 1): boolean {
    if (!this.canAcquire(owner, count)) return false;
    this.charge(owner, count);
    return true;
  }

  canAcquire(owner: Owner, count = 1): boolean {
    const free = this.leftByTransfers - this.#short.total;
    if (!isLong(owner)) return this.#short.of(owner) + count <= free;
    // The threshold falls to zero as long transfers use up their part of the pool. `room` is doubled so that a single
    // owner can still take half of the whole pool.
    const room = this.#longCapacity - this.#long.total;
    return count <= room && this.#long.of(owner) + count <= Math.min(free, 2 * room);
  }

  /**
   * Adds to an owner's usage without checking its share, for work that cannot wait. A negative count releases units.
   */
  charge(owner: Owner, count: number): void {
    (isLong(owner) ? this.#long : this.#short).add(owner, count);
    if (count < 0) for (const listener of this.#releaseListeners) listener();
  }

  /** Whether any units count against the owner. */
  has(owner: Owner): boolean {
    return (isLong(owner) ? this.#long : this.#short).of(owner) > 0;
  }

  /** Releases units acquired with `tryAcquire`. */
  release(owner: Owner, count = 1): void {
    this.charge(owner, -count);
  }

  /** Calls `listener` whenever units are released. */
  onRelease(listener: () => void): void {
    this.#releaseListeners.push(listener);
  }
}

export function isLong(owner: Owner): boolean {
  return typeof owner !== "string" && owner.isLong === true;
}

/** The same owner, for a long transfer. */
export function asLong(owner: Owner): Share {
  return { names: typeof owner === "string" ? [owner] : owner.names, isLong: true };
}

/** The units that each name holds. */
class Usage {
  total = 0;
  readonly #byPosition: Map<string, number>[] = [];

  of(owner: Owner): number {
    if (typeof owner === "string") return this.#byPosition[0]?.get(owner) ?? 0;
    const { names } = owner;
    let sum = 0;
    for (let position = 0; position < names.length; position++)
      sum += this.#byPosition[position]?.get(names[position] as string) ?? 0;
    return sum / names.length;
  }

  add(owner: Owner, count: number): void {
    this.total += count;
    const names = typeof owner === "string" ? [owner] : owner.names;
    for (let position = 0; position < names.length; position++) {
      const name = names[position] as string;
      const usages = (this.#byPosition[position] ??= new Map());
      const used = (usages.get(name) ?? 0) + count;
      if (used > 0) usages.set(name, used);
      else usages.delete(name);
    }
  }
}
