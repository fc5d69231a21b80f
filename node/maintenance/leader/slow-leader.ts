/**
 * Makes a slow leader hand over. Every request waits for the leader, and Raft replaces it only if it is silent for a
 * whole election timeout.
 */

import type { Clock } from "../../base/clock.ts";
import type { NodeId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { isStaying } from "../../catalog/placement/members.ts";
import type { Gossip, Replication } from "../../consensus/types.ts";
import { findSlowNodes } from "../health/slow-nodes.ts";

export interface SlowLeaderOptions {
  readonly self: NodeId;
  readonly cluster: Pick<Replication, "members" | "raft" | "transferLeadership">;
  readonly gossipOf: Gossip["of"];
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The least time between two attempts to hand over. One that fails holds up all writes for an election timeout. */
const retryMs = 5000;

export class SlowLeaderWatch {
  readonly #options: SlowLeaderOptions;
  #triedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: SlowLeaderOptions) {
    this.#options = options;
  }

  /** Hands over if other nodes find this one slow, and a successor is fit. Polled while this node leads. */
  check(): void {
    const { cluster, clock, logger } = this.#options;
    const successor = clock.monotonicMs() - this.#triedAtMs < retryMs ? undefined : this.#successorIfSlow();
    if (successor === undefined) return;
    this.#triedAtMs = clock.monotonicMs();
    logger.warn({ successor }, "other nodes find this leader slow: handing over");
    cluster.transferLeadership(successor);
  }

  #successorIfSlow(): NodeId | undefined {
    const { self, cluster, gossipOf } = this.#options;
    const members = cluster.members();
    const up = members.map(({ id }) => gossipOf(id)).flatMap((report) => (report?.alive === true ? report.status : []));
    const slow = findSlowNodes(up).map(({ node }) => node);
    if (!slow.includes(self)) return undefined;
    const { configuration, progress } = cluster.raft();
    const isFit = (node: NodeId) =>
      configuration.voters.includes(node) && progress.get(node)?.isActive === true && progress.get(node)?.isCaughtUp;
    return members.find((member) => isStaying(member) && !slow.includes(member.id) && isFit(member.id))?.id;
  }
}
