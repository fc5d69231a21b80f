import type { NodeId } from "../../node/base/ids.ts";
import type { Holder, MemberRecord } from "../../node/catalog/model/types.ts";
import { placementMembers } from "../../node/catalog/placement/members.ts";
import { callDoor } from "./client.ts";
import { cancelDrains } from "./faults/members.ts";
import { must } from "./violation.ts";
import type { Workload } from "./workload.ts";
import type { World } from "./world.ts";

/**
 * Whether every file has, as `door` shows them, the replicas it wants on nodes that are there, or one on each of these, and
 * nothing besides; and in as many zones as it can. What only nodes that are gone have is not waited for. Nodes to be emptied are not, from now on.
 */
export async function hasWantedReplicas(
  world: World,
  { door, gone }: { readonly door: NodeId; readonly gone?: NodeId },
  workload: Workload,
): Promise<boolean> {
  await cancelDrains(world, door);
  const answer = await callDoor(world, door, async (service) => {
    const { nodes } = await service.clusterStatus();
    const records = await workload.recordsBy(service);
    const files = records.map((record) => ({ record, said: service.health(record).state }));
    return { members: nodes.map(({ member }) => member), files };
  });
  if (answer.type !== "done") return false;
  const { members, files } = answer.value;
  const placement = placementMembers(members).map(({ id }) => id);
  const isThere = (node: NodeId) => placement.includes(node);
  const shallBeGone = (node: NodeId) => node === gone || world.node(node).isLost;
  if (members.some(({ id }) => isThere(id) === shallBeGone(id))) return false;
  const isLoss = world.nodes.some(({ isLost }) => isLost);
  return files.every(({ record: { name, holders, replicas }, said }) => {
    const present = holders.filter(({ node, state }) => state === "present" && isThere(node));
    must("SafeIsSafe", said !== "safe" || present.length >= replicas, () => {
      return `${door} calls ${name} safe, with ${present.length} of ${replicas} replicas on nodes that are there`;
    });
    // Only a node that is gone had it: the file comes back with that node.
    if (present.length === 0)
      return holders.some(({ node, state }) => state === "present" && shallBeGone(node)) || isLoss;
    if (present.length < replicas) return present.length === placement.length;
    return present.length === replicas && holders.length === replicas && liesInMostZones(present, members);
  });
}

/** Replicas lie in as many zones as they can, and evenly over them as far as there are nodes. */
function liesInMostZones(present: readonly Holder[], members: readonly MemberRecord[]): boolean {
  const zones = Map.groupBy(placementMembers(members), ({ zone }) => zone);
  const has = ({ id }: MemberRecord) => present.some(({ node }) => node === id);
  const taken = [...zones.values()].map((nodes) => ({ nodes: nodes.length, having: nodes.filter(has).length }));
  const most = Math.max(...taken.map(({ having }) => having));
  return taken.every(({ nodes, having }) => having === nodes || having >= most - 1);
}
