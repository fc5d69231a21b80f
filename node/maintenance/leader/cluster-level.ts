import type { Clock } from "../../base/clock.ts";
import { currentLevel } from "../../catalog/model/level.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import type { Gossip } from "../../consensus/types.ts";

/**
 * The highest level that every node of the group can follow; undefined while one has not told. A node that is away counts as well: it may
 * come back as it was, and would end at once. Only one that was given up holds up no other.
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

/** So many times as long as a node may be silent before it is away. */
const stableGracePeriods = 10;
/** With more time between two looks this node was paused itself, and does not know how the others were. */
const stallThresholdMs = 10_000;

/**
 * When the leader raises the group's level by itself: once every node has been up for a while, with a release that can follow. There is
 * no way back to an older release afterwards, and the first minutes show whether a node bears the new one. Followers watch as
 * well, so that a change of leader does not begin the wait anew.
 */
export class LevelWatch {
  readonly #options: { readonly graceMs: number; readonly clock: Clock; readonly gossipOf: Gossip["of"] };
  #stable: { readonly level: number; readonly sinceMs: number } | undefined;
  #lastCheckMs = Number.NEGATIVE_INFINITY;

  constructor(options: { readonly graceMs: number; readonly clock: Clock; readonly gossipOf: Gossip["of"] }) {
    this.#options = options;
  }

  /** The level that the group may have now; undefined while that is too early to say. */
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
