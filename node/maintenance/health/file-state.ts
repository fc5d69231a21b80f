/**
 * Classifies a file's health by its readable replicas, and names the remedy. Everything that reports file health to a
 * person or a program uses this module.
 *
 *   replicas readable now              state          remedy
 *   as many as the replica count       safe
 *   fewer, but at least two            short       ┐  wait, add-node or return-node, depending on
 *   fewer, and only one                at-risk     ┘  whether enough nodes can take a replica
 *   none; an unreachable node has one  unreachable    return-node
 *   none known on any node             lost           deposit
 */
import type { NodeId } from "../../base/ids.ts";
import type { FileRecord, Holder, MemberRecord } from "../../catalog/model/types.ts";
import { placementMembers } from "../../catalog/placement/members.ts";
import type { Gossip } from "../../consensus/types.ts";

export type FileState = "safe" | "short" | "at-risk" | "unreachable" | "lost";

/**
 * What makes a file safe again:
 * - `wait`: repair is in progress.
 * - `add-node`: add a node, free up space, or lower the replica count.
 * - `return-node`: bring an unreachable node back.
 * - `deposit`: deposit the file again.
 */
export type Remedy = "wait" | "add-node" | "return-node" | "deposit";

/** Whether a node's replicas are readable now (`here`), may be readable later (`away`), or are given up (`gone`). */
export type Reachability = "here" | "away" | "gone";

/** This node's current view of the members and their liveness. */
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

/** The remedy for a file in `state`, or undefined if the file is safe. */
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

/** What is needed for the file to reach its replica count on nodes that are eligible for placement. */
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
