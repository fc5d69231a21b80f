/**
 * Estimates how full each node's disk will be once the replica moves in flight have finished. The leader uses the
 * estimates to plan rebalancing.
 */

import type { NodeId } from "../../base/ids.ts";
import type { Limits } from "../../base/settings.ts";
import { placementMembers } from "../../catalog/placement/members.ts";
import { type Domains, domainsOf } from "../../catalog/placement/spread.ts";
import type { Gossip, Replication } from "../../consensus/types.ts";
import { hasRoomForOptionalWork } from "../disk/capacity.ts";

/** The projected disk usage of a node that is eligible for new replicas. */
export interface DiskFill extends Domains {
  readonly node: NodeId;
  /** The fraction of the node's space that would be used with `extraBytes` more. */
  usedRatio(extraBytes: number): number;
  /** Whether the node has room for optional work of this size, in addition to its pending pulls. */
  accepts(sizeBytes: number): boolean;
}

export interface DiskFillOptions {
  readonly cluster: Pick<Replication, "members" | "totals">;
  readonly gossipOf: Gossip["of"];
  readonly limits: Pick<Limits, "minFreeBytes">;
}

/** The estimates for all live nodes. `movingBytes` returns a node's incoming minus outgoing bytes. */
export function diskFills(
  { cluster, gossipOf, limits }: DiskFillOptions,
  movingBytes: (node: NodeId) => number,
): readonly DiskFill[] {
  const { nodes } = cluster.totals();
  return placementMembers(cluster.members()).flatMap((member): readonly DiskFill[] => {
    const node = member.id;
    const peer = gossipOf(node);
    if (peer?.alive !== true) return [];
    const { bytes, freeBytes, takesBytes } = peer.status;
    const pendingBytes = nodes.get(node)?.missingBytes ?? 0;
    return [
      {
        node,
        ...domainsOf(member),
        usedRatio: (extraBytes) => (bytes + movingBytes(node) + extraBytes) / Math.max(1, bytes + freeBytes),
        accepts: (sizeBytes) =>
          takesBytes && hasRoomForOptionalWork({ freeBytes, usedBytes: bytes }, pendingBytes + sizeBytes, limits),
      },
    ];
  });
}
