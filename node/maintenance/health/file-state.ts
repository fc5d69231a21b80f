/**
 * How safe a file is, in one word: whatever tells a person or a program of it asks here.
 *
 *   replicas that can be read now             state          what makes it safe
 *   as many as are wanted                     safe
 *   fewer, but several                        short       ┐  wait, add-node or return-node, by who can take
 *   one                                       at-risk     ┘  as many as are wanted
 *   none; a node that is out of reach has one unreachable    return-node
 *   none, and no node is known to have one    lost           deposit
 */
import type { NodeId } from "../../base/ids.ts";
import type { FileRecord, Holder, MemberRecord } from "../../catalog/model/types.ts";
import { placementMembers } from "../../catalog/placement/members.ts";
import type { Gossip } from "../../consensus/types.ts";

export type FileState = "safe" | "short" | "at-risk" | "unreachable" | "lost";

/** `wait`: it is being done; `add-node`: or make room, or want fewer replicas; `return-node`: bring one back; `deposit`: the bytes, again. */
export type Remedy = "wait" | "add-node" | "return-node" | "deposit";

/** Whether a node's replicas can be read now, may be later, or are given up. */
export type Reachability = "here" | "away" | "gone";

/** The nodes as they are now, as far as this one knows. */
export interface ClusterView {
  readonly members: readonly MemberRecord[];
  readonly gossipOf: Gossip["of"];
  readonly isSilent: Gossip["isSilent"];
}

type FileReplicas = Pick<FileRecord, "replicas" | "holders">;

export function reachabilityOf(
  { members, isSilent }: Pick<ClusterView, "members" | "isSilent">,
  node: NodeId,
): Reachability {
  const member = members.find(({ id }) => id === node);
  if (member === undefined || member.state === "lost") return "gone";
  return member.away || isSilent(node) ? "away" : "here";
}

export function fileStateOf(
  { replicas, holders }: FileReplicas,
  reachability: (node: NodeId) => Reachability,
): FileState {
  let reachable = 0;
  let away = 0;
  for (const { node, state } of holders) {
    if (state !== "present") continue;
    const nodeState = reachability(node);
    if (nodeState === "here") reachable += 1;
    if (nodeState === "away") away += 1;
  }
  if (reachable >= replicas) return "safe";
  if (reachable > 0) return reachable === 1 ? "at-risk" : "short";
  return away > 0 ? "unreachable" : "lost";
}

/** What makes a file safe that is in `state`; undefined where nothing is needed. */
export function remedyOf(file: FileReplicas, state: FileState, nodes: ClusterView): Remedy | undefined {
  switch (state) {
    case "safe":
      return undefined;
    case "lost":
      return "deposit";
    case "unreachable":
      return "return-node";
    case "short":
    case "at-risk":
      return remedyForCount(file, nodes);
  }
}

/** What it takes for as many replicas as are wanted to be on nodes that keep them. */
export function remedyForCount({ replicas, holders }: FileReplicas, nodes: ClusterView): Remedy {
  const isReachable = ({ id }: MemberRecord) => reachabilityOf(nodes, id) === "here";
  const hasReplica = (node: NodeId) =>
    holders.some((holder: Holder) => holder.node === node && holder.state === "present");
  const storing = placementMembers(nodes.members);
  const eligible = storing.filter(
    (member) =>
      isReachable(member) && (hasReplica(member.id) || nodes.gossipOf(member.id)?.status.takesBytes !== false),
  );
  if (eligible.length >= replicas) return "wait";
  return nodes.members.some((member) => reachabilityOf(nodes, member.id) === "away") ? "return-node" : "add-node";
}
