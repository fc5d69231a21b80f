/**
 * The priority queue that decides which missing replica `PullScheduler` pulls next. Repairs come before replica count
 * changes and rebalancing, and files with fewer copies come first.
 */

import type { ReplicaLane } from "../../catalog/model/types.ts";

/** The urgency and size of a pull. */
export interface PullPriority {
  readonly lane: ReplicaLane;
  /** The file's present replicas. Fewer means more urgent. */
  readonly copies: number;
  readonly bytes: number;
}

export interface Pull<K> {
  readonly key: K;
  readonly priority: PullPriority;
}

/** The most urgent lane first. */
export const pullLanes = ["repair", "change", "rebalance"] as const satisfies readonly ReplicaLane[];

/** Files with this many copies or more are equally urgent. */
const maxRankedCopies = 3;
/** A lane that was skipped this many times is served next, however urgent the others are. */
const starvationLimit = 16;

/**
 * Holds each key at most once. Orders by lane, then by fewest copies, then first in, first out.
 *
 *   repair     ▒▒ 0 copies ▒▒▒▒ 1 ▒▒▒ 2 …      against starvation, one pick in 16 is the oldest of its lane,
 *   change     ▒ …                              and one in 16 comes from a lower lane
 *   rebalance  ▒▒▒ …
 */
export class PullPriorityQueue<K> {
  readonly #priorities = new Map<K, PullPriority>();
  readonly #lanes: Readonly<Record<ReplicaLane, Lane<K>>> = {
    repair: new Lane(),
    change: new Lane(),
    rebalance: new Lane(),
  };

  get size(): number {
    return this.#priorities.size;
  }

  sizeOf(lane: ReplicaLane): number {
    return this.#lanes[lane].size;
  }

  has(key: K): boolean {
    return this.#priorities.has(key);
  }

  /** Adds the key or changes its priority. If its lane and urgency are unchanged, it keeps its position. */
  set(key: K, priority: PullPriority): void {
    const existing = this.#priorities.get(key);
    if (existing?.lane === priority.lane && urgencyOf(existing) === urgencyOf(priority)) return;
    this.delete(key);
    this.#priorities.set(key, priority);
    this.#lanes[priority.lane].add(key, urgencyOf(priority));
  }

  delete(key: K): void {
    const priority = this.#priorities.get(key);
    if (priority === undefined) return;
    this.#priorities.delete(key);
    this.#lanes[priority.lane].delete(key, urgencyOf(priority));
  }

  clear(): void {
    for (const key of this.#priorities.keys()) this.delete(key);
  }

  /** Removes and returns the next pull from the lanes that `mayStart` allows. */
  take(mayStart: (lane: ReplicaLane) => boolean): Pull<K> | undefined {
    const eligible = pullLanes
      .filter((name) => this.#lanes[name].size > 0 && mayStart(name))
      .map((name) => this.#lanes[name]);
    const lane = eligible.findLast(({ skipCount }) => skipCount >= starvationLimit) ?? eligible[0];
    if (lane === undefined) return undefined;
    for (const other of eligible) other.skipCount = other === lane ? 0 : other.skipCount + 1;
    const key = lane.next();
    const priority = key === undefined ? undefined : this.#priorities.get(key);
    if (key === undefined || priority === undefined) return undefined;
    this.delete(key);
    return { key, priority };
  }

  /** Removes and returns the least urgent key, if it is less urgent than `priority`. */
  evictLessUrgent(priority: PullPriority): K | undefined {
    const name = pullLanes.findLast((each) => this.#lanes[each].size > 0);
    if (name === undefined) return undefined;
    const last = this.#lanes[name].last();
    if (last === undefined) return undefined;
    const byLane = pullLanes.indexOf(name) - pullLanes.indexOf(priority.lane);
    const isLessUrgent = byLane > 0 || (byLane === 0 && last.urgency > urgencyOf(priority));
    if (!isLessUrgent) return undefined;
    this.delete(last.key);
    return last.key;
  }
}

function urgencyOf({ copies }: PullPriority): number {
  return Math.min(copies, maxRankedCopies);
}

/** The keys of one lane, grouped by number of copies. */
class Lane<K> {
  /** In insertion order. */
  readonly #keys = new Set<K>();
  readonly #byUrgency = Array.from({ length: maxRankedCopies + 1 }, () => new Set<K>());
  #picksSinceOldest = 0;
  skipCount = 0;

  get size(): number {
    return this.#keys.size;
  }

  add(key: K, urgency: number): void {
    this.#keys.add(key);
    this.#byUrgency[urgency]?.add(key);
  }

  delete(key: K, urgency: number): void {
    this.#keys.delete(key);
    this.#byUrgency[urgency]?.delete(key);
    if (this.size === 0) this.skipCount = 0;
  }

  next(): K | undefined {
    this.#picksSinceOldest = (this.#picksSinceOldest + 1) % starvationLimit;
    const keys = this.#picksSinceOldest === 0 ? this.#keys : this.#byUrgency.find(({ size }) => size > 0);
    return keys?.values().next().value;
  }

  last(): { readonly key: K; readonly urgency: number } | undefined {
    const urgency = this.#byUrgency.findLastIndex(({ size }) => size > 0);
    const key = this.#byUrgency[urgency]?.values().next().value;
    return key === undefined ? undefined : { key, urgency };
  }
}
