/** Checks whether replica placement has converged. */

import type { NodeId } from "../../../node/base/ids.ts";
import type { MemberRecord } from "../../../node/catalog/model/types.ts";
import { machineOf } from "../../../node/catalog/placement/machines.ts";
import { placementMembers, storingMembers } from "../../../node/catalog/placement/members.ts";
import { assertCheck } from "../checkers/violation.ts";
import { callNode } from "../clients/call-node.ts";
import type { Workload } from "../clients/workload.ts";
import { cancelDrains } from "../faults/members.ts";
import { minFreeBytes, type World } from "../world.ts";

/**
 * Whether, according to `coordinator`, every file has exactly its replica count on available nodes, spread over as many
 * machines and zones as possible, or else a replica on every available node. Files held only by nodes that are gone
 * are ignored. Cancels all drains first.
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
    return { nodes, files };
  });
  if (response.type !== "done") return false;
  const { nodes, files } = response.value;
  const members = nodes.map(({ member }) => member);
  // A shrunk disk stays small, and no replica is spread onto it. The margin covers the file system's overhead.
  const hasSpaceFor = (sizeBytes: number) => (member: MemberRecord) =>
    (nodes.find((node) => node.member === member)?.status?.freeBytes ?? 0) >= minFreeBytes + 2 * sizeBytes;
  const placement = placementMembers(members).map(({ id }) => id);
  const isPlaceable = (node: NodeId) => placement.includes(node);
  const isExpectedGone = (node: NodeId) => node === gone || world.node(node).isLost;
  if (members.some(({ id }) => isPlaceable(id) === isExpectedGone(id))) return false;
  const hasLostNode = world.nodes.some(({ isLost }) => isLost);
  return files.every(({ record: { name, blob, holders, replicas: count, remote }, healthState }) => {
    const replicas = remote?.state === "present" && !remote.isBackup ? count - 1 : count;
    const present = holders.filter(({ node, state }) => state === "present" && isPlaceable(node));
    // A replica that is leaving its remote keeps the file safe until a node has taken it over.
    const safeWith = remote?.state === "leaving" && !remote.damaged && !remote.isBackup ? count - 1 : replicas;
    assertCheck("SafeIsSafe", healthState !== "safe" || present.length >= safeWith, () => {
      return `${coordinator} reports ${name} as safe, with ${present.length} of ${safeWith} replicas on available nodes`;
    });
    const holding = members.filter(({ id }) => present.some(({ node }) => node === id));
    const machines = countMachines(holding);
    const wantedMachines = Math.min(safeWith, countMachines(storingMembers(members)));
    assertCheck("SafeIsSafe", healthState !== "safe" || machines >= wantedMachines, () => {
      return `${coordinator} reports ${name} as safe, with replicas on ${machines} of ${wantedMachines} machines`;
    });
    if (replicas === 0) return holders.length === 0;
    // Only a node that is gone held the file, so it returns with that node.
    if (present.length === 0 && !world.checks.remotes.hasIntactCopy(blob.blobId))
      return holders.some(({ node, state }) => state === "present" && isExpectedGone(node)) || hasLostNode;
    if (present.length < replicas) return present.length === placement.length;
    const targets = placementMembers(members).filter(hasSpaceFor(blob.sizeBytes));
    return present.length === replicas && holders.length === replicas && isSpread(holding, [...holding, ...targets]);
  });
}

/** Whether the replicas are on as many machines as possible, and no move evens out the zones without losing a machine. */
function isSpread(holding: readonly MemberRecord[], available: readonly MemberRecord[]): boolean {
  const machines = countMachines(holding);
  if (machines < Math.min(holding.length, countMachines(available))) return false;
  const inZoneOf = (member: MemberRecord) => holding.filter(({ zone }) => zone === member.zone).length;
  const isBetter = (from: MemberRecord, to: MemberRecord) =>
    inZoneOf(from) > inZoneOf(to) + 1 && countMachines([...holding.filter((each) => each !== from), to]) === machines;
  return !available.some((to) => !holding.includes(to) && holding.some((from) => isBetter(from, to)));
}

function countMachines(members: readonly MemberRecord[]): number {
  return new Set(members.map(machineOf)).size;
}
