/**
 * Decides which nodes are slow, from what each node has measured (`peers/peer-delays.ts`). The list of problems and the
 * leader's handover both use the result.
 */

import type { NodeId } from "../../base/ids.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { machineOf } from "../../catalog/placement/machines.ts";
import type { Gossip } from "../../consensus/types.ts";
import type { NodeStatus } from "../../peers/streams/node-status.ts";

/**
 * The live peers with which `self` compares `peer`. Peers on the machine of `self` are compared only with each other,
 * because no peer across a network is as quick.
 */
export function comparablePeers(
  self: NodeId,
  peer: NodeId,
  members: readonly MemberRecord[],
  gossip: Pick<Gossip, "isSilent">,
): readonly NodeId[] {
  const machines = new Map(members.map((member) => [member.id, machineOf(member)]));
  const isNear = (node: NodeId) => machines.get(node) === machines.get(self);
  return [...machines.keys()].filter(
    (node) => node !== self && node !== peer && !gossip.isSilent(node) && isNear(node) === isNear(peer),
  );
}

export interface SlowNode {
  readonly node: NodeId;
  /** The nodes that `node` has kept waiting. */
  readonly seenBy: readonly NodeId[];
  /** The kinds of call that were late. */
  readonly kinds: readonly string[];
}

/**
 * `statuses` are those of the nodes that are up. A node that is slow itself may blame a healthy one, so its report
 * counts only against a node with at least as many reports. If n1 and n2 report n3, and n3 reports n1, only n3 is slow.
 */
export function findSlowNodes(statuses: readonly Pick<NodeStatus, "node" | "slowPeers">[]): readonly SlowNode[] {
  const reports = statuses.flatMap(({ node: by, slowPeers = [] }) => slowPeers.map((report) => ({ ...report, by })));
  const against = (node: NodeId) => reports.filter((report) => report.node === node);
  const reporterCount = (node: NodeId) => new Set(against(node).map(({ by }) => by)).size;
  return statuses.flatMap(({ node }) => {
    const valid = against(node).filter(({ by }) => reporterCount(by) <= reporterCount(node));
    if (valid.length === 0) return [];
    return {
      node,
      seenBy: [...new Set(valid.map(({ by }) => by))],
      kinds: [...new Set(valid.map(({ kind }) => kind))],
    };
  });
}
