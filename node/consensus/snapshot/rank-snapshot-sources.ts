import type { LogIndex, NodeId } from "../../base/ids.ts";
import type { Gossip } from "../types.ts";

export interface SourceRankingOptions {
  readonly self: NodeId;
  readonly leader: NodeId | undefined;
  readonly members: readonly NodeId[];
  /** What a source must have applied. */
  readonly minIndex: LogIndex;
  readonly gossipOf: Gossip["of"];
}

/**
 * Nodes to pull a snapshot from, best first: followers that have applied enough, then the leader, which is busier, then
 * nodes that may be down or behind. Each node begins with another follower, so that two do not choose the same source.
 */
export function rankSnapshotSources({
  self,
  leader,
  members,
  minIndex,
  gossipOf,
}: SourceRankingOptions): readonly NodeId[] {
  const peers = [...members.filter((id) => id > self), ...members.filter((id) => id < self)];
  const isReady = (node: NodeId): boolean => {
    const peer = gossipOf(node);
    return peer?.alive === true && peer.status.applied >= minIndex;
  };
  const rank = (node: NodeId): number => (node === leader ? 1 : isReady(node) ? 0 : 2);
  return peers.sort((one, other) => rank(one) - rank(other));
}
