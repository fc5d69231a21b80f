import type { Clock } from "../../base/clock.ts";
import { ByteThrottle } from "../../base/flow/byte-throttle.ts";
import type { ReplicaLane } from "../../catalog/model/types.ts";

/** What a lane may have at most: repair everything, since files are at risk; rebalancing is never in a hurry. */
const laneShares: Readonly<Record<ReplicaLane, number>> = { repair: 1, change: 1 / 2, rebalance: 1 / 4 };
/** Debts up to this hold nothing up: without it a timer would have to end for each small replica. */
const slackMs = 20;

/** The byte limits of the lanes: one for each, and one for all of them together. */
export class PullRateLimiter {
  readonly #total: ByteThrottle;
  readonly #lanes: Readonly<Record<ReplicaLane, ByteThrottle>>;

  constructor(clock: Clock, maxMiBPerSecond: number) {
    const rateOf = (lane: ReplicaLane) => new ByteThrottle(clock, maxMiBPerSecond * laneShares[lane]);
    this.#total = new ByteThrottle(clock, maxMiBPerSecond);
    this.#lanes = { repair: rateOf("repair"), change: rateOf("change"), rebalance: rateOf("rebalance") };
  }

  /** After how many milliseconds something of this lane may begin. */
  waitMs(lane: ReplicaLane): number {
    return Math.max(0, Math.max(this.#total.debtMs, this.#lanes[lane].debtMs) - slackMs);
  }

  charge(lane: ReplicaLane, bytes: number): void {
    this.#total.charge(bytes);
    this.#lanes[lane].charge(bytes);
  }
}
