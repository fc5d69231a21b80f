import type { NodeId } from "../../../node/base/ids.ts";
import type { Holder, MemberRecord } from "../../../node/catalog/model/types.ts";
import { placementMembers } from "../../../node/catalog/placement/members.ts";
import { assertCheck } from "../checkers/violation.ts";
import { callNode } from "../clients/call-node.ts";
import type { Workload } from "../clients/workload.ts";
import { cancelDrains } from "../faults/members.ts";
import type { World } from "../world.ts";

/**
 * Whether every file has, as `coordinator` shows them, the replicas it wants on nodes that are there, or one on each of these, and
 * nothing besides; and in as many zones as it can. What only nodes that are gone have is not waited for. Nodes to be emptied are not, from now on.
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
      return `${coordinator} calls ${name} safe, with ${present.length} of ${replicas} replicas on nodes that are there`;
    });
    // Only a node that is gone had it: the file comes back with that node.
    if (present.length === 0)
      return holders.some(({ node, state }) => state === "present" && isExpectedGone(node)) || hasLostNode;
    if (present.length < replicas) return present.length === placement.length;
    return present.length === replicas && holders.length === replicas && isSpreadOverZones(present, members);
  });
}

/** Replicas lie in as many zones as they can, and evenly over them as far as there are nodes. */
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
