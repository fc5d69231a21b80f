/**
 * Decides when the leader may raise the cluster's level (the version of the catalog's rules) after an upgrade: once
 * every node has been up for a while with a release that supports the new level.
 */

import type { Clock } from "../../base/clock.ts";
import { currentLevel } from "../../catalog/model/level.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import type { Gossip } from "../../consensus/types.ts";

/**
 * The highest level that every member supports, or undefined until all have reported theirs. Away nodes count too: one
 * might return with its old release and would have to exit. Only lost nodes are ignored.
 */
export function highestCommonLevel(
  members: readonly Pick<MemberRecord, "id" | "state">[],
  gossipOf: Gossip["of"],
): number | undefined {
  let level = currentLevel;
  for (const { id, state } of members) {
    if (state === "lost") continue;
    const reported = gossipOf(id)?.status.build?.level;
    if (reported === undefined) return undefined;
    level = Math.min(level, reported);
  }
  return level;
}

/** How long all nodes must be up, in multiples of the grace period after which a silent node is away. */
const stableGracePeriods = 10;
/** A longer gap between checks means that this node was paused, and cannot know whether the others stayed up. */
const stallThresholdMs = 10_000;

/**
 * Delays the automatic raise, because it rules out a downgrade, and the first minutes show whether the new release
 * works on every node. Followers watch too, so that a change of leader does not restart the wait.
 */
export class LevelWatch {
  readonly #options: { readonly graceMs: number; readonly clock: Clock; readonly gossipOf: Gossip["of"] };
  #stable: { readonly level: number; readonly sinceMs: number } | undefined;
  #lastCheckMs = Number.NEGATIVE_INFINITY;

  constructor(options: { readonly graceMs: number; readonly clock: Clock; readonly gossipOf: Gossip["of"] }) {
    this.#options = options;
  }

  /** The level to which the cluster may be raised now, or undefined if it is too early. */
  check(members: readonly Pick<MemberRecord, "id" | "state">[]): number | undefined {
    const { graceMs, clock, gossipOf } = this.#options;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#lastCheckMs > stallThresholdMs) this.#stable = undefined;
    this.#lastCheckMs = nowMs;
    const allAlive = members.every(({ id, state }) => state === "lost" || gossipOf(id)?.alive === true);
    const level = allAlive ? highestCommonLevel(members, gossipOf) : undefined;
    if (level !== this.#stable?.level) this.#stable = level === undefined ? undefined : { level, sinceMs: nowMs };
    return this.#stable !== undefined && nowMs - this.#stable.sinceMs >= stableGracePeriods * graceMs
      ? level
      : undefined;
  }
}
