/** Checks whether replica placement has converged. */

import type { NodeId } from "../../../node/base/ids.ts";
import type { Holder, MemberRecord } from "../../../node/catalog/model/types.ts";
import { placementMembers } from "../../../node/catalog/placement/members.ts";
import { assertCheck } from "../checkers/violation.ts";
import { callNode } from "../clients/call-node.ts";
import type { Workload } from "../clients/workload.ts";
import { cancelDrains } from "../faults/members.ts";
import type { World } from "../world.ts";

/**
 * Whether, according to `coordinator`, every file has exactly its replica count on available nodes, spread over as many
 * zones as possible, or else a replica on every available node. Files held only by nodes that are gone are ignored.
 * Cancels all drains first.
 */
export async function hasWantedReplicas(
  world: World,
  { coordinator, gone }: { readonly coordinator: NodeId; readonly gone?: NodeId },
  workload: Workload,
): Promise<boolean> {
  await cancelDrains(world, coordinator);
  const response = await callNode(world, coordinator, async (service) => {
    const { nodes } = await service.clusterStatus();
    const records = await workload.listRecords(service);
    const files = records.map((record) => ({ record, healthState: service.health(record).state }));
    return { members: nodes.map(({ member }) => member), files };
  });
  if (response.type !== "done") return false;
  const { members, files } = response.value;
  const placement = placementMembers(members).map(({ id }) => id);
  const isPlaceable = (node: NodeId) => placement.includes(node);
  const isExpectedGone = (node: NodeId) => node === gone || world.node(node).isLost;
  if (members.some(({ id }) => isPlaceable(id) === isExpectedGone(id))) return false;
  const hasLostNode = world.nodes.some(({ isLost }) => isLost);
  return files.every(({ record: { name, holders, replicas }, healthState }) => {
    const present = holders.filter(({ node, state }) => state === "present" && isPlaceable(node));
    assertCheck("SafeIsSafe", healthState !== "safe" || present.length >= replicas, () => {
      return `${coordinator} reports ${name} as safe, with ${present.length} of ${replicas} replicas on available nodes`;
    });
    // Only a node that is gone held the file, so it returns with that node.
    if (present.length === 0)
      return holders.some(({ node, state }) => state === "present" && isExpectedGone(node)) || hasLostNode;
    if (present.length < replicas) return present.length === placement.length;
    return present.length === replicas && holders.length === replicas && isSpreadOverZones(present, members);
  });
}

/** Whether the replicas are spread over the zones as evenly as the number of nodes in each zone allows. */
function isSpreadOverZones(present: readonly Holder[], members: readonly MemberRecord[]): boolean {
  const zones = Map.groupBy(placementMembers(members), ({ zone }) => zone);
  const hasReplica = ({ id }: MemberRecord) => present.some(({ node }) => node === id);
  const zoneCounts = [...zones.values()].map((nodes) => ({
    nodes: nodes.length,
    holders: nodes.filter(hasReplica).length,
  }));
  const maxHolders = Math.max(...zoneCounts.map(({ holders }) => holders));
  return zoneCounts.every(({ nodes, holders }) => holders === nodes || holders >= maxHolders - 1);
}
