import type { NodeId } from "../../base/ids.ts";
import type { Limits } from "../../base/settings.ts";
import { placementMembers } from "../../catalog/placement/members.ts";
import type { Gossip, Replication } from "../../consensus/types.ts";
import { fitsInto, usableBytesOf } from "../disk/capacity.ts";

/** How full the disk of a node is that takes replicas, once all moves under way have ended. */
export interface DiskFill {
  readonly node: NodeId;
  readonly zone: string;
  /** The share of its room that is used, with so many bytes more. */
  usedRatio(extraBytes: number): number;
  /** Whether a replica of this size fits besides all that the node is still to make. */
  accepts(sizeBytes: number): boolean;
}

export interface DiskFillOptions {
  readonly cluster: Pick<Replication, "members" | "totals">;
  readonly gossipOf: Gossip["of"];
  readonly limits: Pick<Limits, "minFreeBytes">;
}

/** Of the nodes that live; `movingBytes`: what is to come to a node, less what is to go. */
export function diskFills(
  { cluster, gossipOf, limits }: DiskFillOptions,
  movingBytes: (node: NodeId) => number,
): readonly DiskFill[] {
  const { nodes } = cluster.totals();
  return placementMembers(cluster.members()).flatMap(({ id: node, zone }): readonly DiskFill[] => {
    const peer = gossipOf(node);
    if (peer?.alive !== true) return [];
    const { bytes, freeBytes, takesBytes } = peer.status;
    const usableBytes = usableBytesOf(freeBytes, limits) - (nodes.get(node)?.missingBytes ?? 0);
    return [
      {
        node,
        zone,
        usedRatio: (extraBytes) => (bytes + movingBytes(node) + extraBytes) / Math.max(1, bytes + freeBytes),
        accepts: (sizeBytes) => takesBytes && fitsInto(usableBytes, sizeBytes),
      },
    ];
  });
}
