import type { NodeId } from "../../base/ids.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";

/** A node that is to be noted as away, or as back. */
export type AwayChange = Pick<MemberRecord, "id" | "life" | "away">;

/** Between two looks no more than this counts as silence: a leader that slept itself has not heard any node. */
const maxElapsedPerCheckMs = 1000;

/**
 * Nodes that the leader has not heard of for so long that their replicas are made elsewhere. Silence counts from when this leader
 * began to listen: what a former one heard is not known any more.
 */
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

  /** Begins anew, with the next leader. */
  reset(): void {
    this.#silentMs.clear();
    this.#lastCheckMs = undefined;
  }

  /** Called again and again while this node leads, in `term`: what is to be noted now. */
  check(
    at: { readonly nowMs: number; readonly term: number },
    members: readonly MemberRecord[],
    isAlive: (node: NodeId) => boolean,
  ): readonly AwayChange[] {
    if (at.term !== this.#term) this.reset();
    this.#term = at.term;
    const elapsedMs = Math.min(at.nowMs - (this.#lastCheckMs ?? at.nowMs), maxElapsedPerCheckMs);
    this.#lastCheckMs = at.nowMs;
    return members.flatMap(({ id, life, away: wasAway }) => {
      const isUp = id === this.#self || isAlive(id);
      const silentMs = isUp ? 0 : (this.#silentMs.get(id) ?? 0) + elapsedMs;
      this.#silentMs.set(id, silentMs);
      // A node that was noted by a former leader stays away until it is heard of.
      const away = !isUp && (wasAway || silentMs >= this.#graceMs);
      return away === wasAway ? [] : { id, life, away };
    });
  }
}
