/**
 * The leader's failure detector. It decides when a node has been silent long enough to be marked away, so that its
 * replicas are rebuilt elsewhere, and when the node is back.
 */

import type { NodeId } from "../../base/ids.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import type { Replacement } from "../health/listed-members.ts";

/** A node to mark as away or as back. */
export type AwayChange = Pick<MemberRecord, "id" | "membershipEpoch" | "away">;

/** At most this much silence counts between two checks: a leader that was itself paused could not hear any node. */
const maxElapsedPerCheckMs = 1000;

/** Measures silence from the start of this leader's term, since it does not know what the previous leader received. */
export class AwayDetector {
  readonly #self: NodeId;
  readonly #graceMs: number;
  readonly #silentMs = new Map<NodeId, number>();
  #lastCheckMs: number | undefined;
  #term: number | undefined;

  constructor(options: { readonly self: NodeId; readonly graceMs: number }) {
    this.#self = options.self;
    this.#graceMs = options.graceMs;
  }

  /** Polled while this node is the leader in `term`. Returns the changes to propose. */
  check(
    at: { readonly nowMs: number; readonly term: number },
    members: readonly MemberRecord[],
    isAlive: (node: NodeId) => boolean,
    replacements: readonly Replacement[],
  ): readonly AwayChange[] {
    if (at.term !== this.#term) {
      this.#silentMs.clear();
      this.#lastCheckMs = undefined;
    }
    this.#term = at.term;
    const elapsedMs = Math.min(at.nowMs - (this.#lastCheckMs ?? at.nowMs), maxElapsedPerCheckMs);
    this.#lastCheckMs = at.nowMs;
    return members.flatMap(({ id, membershipEpoch, away: wasAway, isStarting }) => {
      const isUp = id === this.#self || isAlive(id);
      // A node that has been replaced is not just restarting, and until its vote moves, one more failure stops the cluster.
      const isReplaced = replacements.some(({ replaced }) => replaced.id === id);
      const silentMs = isUp ? 0 : isReplaced ? this.#graceMs : (this.#silentMs.get(id) ?? 0) + elapsedMs;
      this.#silentMs.set(id, silentMs);
      // A node that a previous leader marked away stays away until it responds.
      const away = !isUp && (wasAway || silentMs >= this.#graceMs);
      // The first note that a node is up ends its start, and raises default replica counts. A successor and the node that
      // it replaces must count as one, or files would want more replicas than there are machines.
      const isCounted = replacements.some(
        ({ replaced, successor }) => successor.id === id && replaced.state === "member",
      );
      return away === wasAway && !(isStarting && isUp && !isCounted) ? [] : { id, membershipEpoch, away };
    });
  }
}
