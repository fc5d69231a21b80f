/**
 * Pure functions with which `PlacementScanner` decides whether a file needs different holders, and how urgently:
 *
 *   last        under-replicated, with at most one replica on available nodes and remotes
 *   lacking     under-replicated, with several such replicas
 *   parting     a holder is draining or unavailable, or the number of holders differs from `nodeReplicaCount`
 *   colocated   fully replicated, but replicas share a machine while another machine has none
 *   quiet       fully replicated; it may still benefit from more zones or emptier disks
 *
 * In the first three cases the holders are reassigned (`reconcileHolders`). In the last two, which `planMove` tells
 * apart, the file moves one replica (`moveHolder`).
 */

import type { Reassignment, ReplicaMove } from "../../catalog/commands/command-types.ts";
import type { ClusterState, FileRecord, Holder, MemberRecord } from "../../catalog/model/types.ts";
import { countPresent, presentNodes, reconcileHolders } from "../../catalog/placement/holders.ts";
import { isAvailable, placementMembers } from "../../catalog/placement/members.ts";
import { intactLocation, nodeReplicaCount } from "../../catalog/placement/remote-replica.ts";
import { addsMachine, compareGains, gainOfMove, noGain, type SpreadGain } from "../../catalog/placement/spread.ts";
import { type CapacityView, rankCandidates } from "../replica-ranking.ts";
import type { DiskFill } from "./disk-fills.ts";

/** The most urgent first. */
export const urgencies = ["last", "lacking", "parting", "colocated", "quiet"] as const;
export type Urgency = (typeof urgencies)[number];

export function urgencyOf(file: FileRecord, members: readonly MemberRecord[]): Exclude<Urgency, "colocated"> {
  const { holders } = file;
  const replicas = nodeReplicaCount(file);
  const memberOf = ({ node }: Holder) => members.find(({ id }) => id === node);
  const isOnAvailableNode = (holder: Holder) => {
    const member = memberOf(holder);
    return member !== undefined && isAvailable(member);
  };
  const available = countPresent(holders.filter(isOnAvailableNode));
  const onRemote = intactLocation(file) === undefined ? 0 : 1;
  if (available < replicas) return available + onRemote <= 1 ? "last" : "lacking";
  const stays = (holder: Holder) => memberOf(holder)?.state === "member" && isOnAvailableNode(holder);
  return holders.length === replicas && holders.every(stays) ? "quiet" : "parting";
}

/** The file's replica move, if one is in flight and the file waits for nothing else. */
export function moveInFlight(file: FileRecord): ReplicaMove | undefined {
  const { clientId, name, blob, holders } = file;
  const from = holders.find((holder) => holder.state === "present" && holder.yielding);
  const [to, ...others] = holders.filter(({ state }) => state === "missing");
  if (from === undefined || to === undefined || others.length > 0) return undefined;
  return countPresent(holders) === nodeReplicaCount(file)
    ? { clientId, name, blobId: blob.blobId, from: from.node, to: to.node }
    : undefined;
}

/**
 * Plans new holders for a file that is not quiet. Returns undefined if nothing would change, as when repair is already
 * assigned.
 */
export function planReassignment(
  record: FileRecord,
  membership: ClusterState,
  capacity: CapacityView,
): Reassignment | undefined {
  const { clientId, name, blob, holders } = record;
  const { fit, overcommitted, unfit } = rankCandidates(record, placementMembers(membership.members), capacity);
  const candidates = [...fit, ...overcommitted, ...unfit].slice(0, nodeReplicaCount(record));
  const liveHolders = presentNodes(holders).filter((node) => capacity.gossipOf(node)?.alive === true);
  const ranking = [...candidates, ...liveHolders];
  const settled = reconcileHolders(record, ranking, membership);
  // At level 1 this would leave the file without any holder row; see `decideReassign`.
  if (settled.length === 0) return undefined;
  // A reassignment would turn a raised count into a repair, which may cause an eviction.
  const isOnlyRaised = (holder: Holder) =>
    settled.some(({ node }) => node === holder.node) &&
    (holder.state === "missing" ? holder.lane === "change" : liveHolders.includes(holder.node) && !holder.yielding);
  if (settled.length === holders.length && holders.every(isOnlyRaised)) return undefined;
  const isExisting = (holder: Holder) => holders.some((previous) => isSameHolder(previous, holder));
  if (settled.length === holders.length && settled.every(isExisting)) return undefined;
  return { clientId, name, blobId: blob.blobId, ranking };
}

/**
 * `repair`: the file gets onto one more machine. `spread`: its replicas are divided more evenly among zones or machines.
 * `balance`: the move only evens out disk usage.
 */
export type MovePurpose = "repair" | "spread" | "balance";

export interface PlannedMove {
  readonly move: ReplicaMove;
  readonly purpose: MovePurpose;
}

/**
 * The best single move for a fully replicated file. It prefers the move that improves the spread the most. Otherwise it
 * moves to a disk that is emptier by more than `minFillGap`, without worsening the spread. So no move undoes an earlier
 * one.
 */
export function planMove(
  { clientId, name, blob, holders }: FileRecord,
  disks: readonly DiskFill[],
  minFillGap: number,
): PlannedMove | undefined {
  const isHolder = ({ node }: DiskFill) => holders.some((holder) => holder.node === node);
  const holderDisks = disks.filter(isHolder);
  // Without disk information for every holder, the spread is unknown.
  if (holderDisks.length < holders.length) return undefined;
  let best:
    | { readonly from: DiskFill; readonly to: DiskFill; readonly gain: SpreadGain; readonly fill: number }
    | undefined;
  for (const to of disks) {
    if (isHolder(to) || !to.accepts(blob.sizeBytes)) continue;
    for (const from of holderDisks) {
      const gain = gainOfMove(holderDisks, from, to);
      const change = compareGains(gain, noGain);
      const fill = from.usedRatio(0) - to.usedRatio(0);
      const improvesBalance = fill > minFillGap && from.usedRatio(-blob.sizeBytes) >= to.usedRatio(blob.sizeBytes);
      if (change < 0 || (change === 0 && !improvesBalance)) continue;
      if (best === undefined || (compareGains(gain, best.gain) || fill - best.fill) > 0)
        best = { from, to, gain, fill };
    }
  }
  if (best === undefined) return undefined;
  const { from, to, gain } = best;
  return {
    move: { clientId, name, blobId: blob.blobId, from: from.node, to: to.node },
    purpose: addsMachine(gain) ? "repair" : compareGains(gain, noGain) > 0 ? "spread" : "balance",
  };
}

function isSameHolder(one: Holder, other: Holder): boolean {
  if (one.node !== other.node) return false;
  if (one.state === "present") return other.state === "present" && one.yielding === other.yielding;
  return other.state === "missing" && one.lane === other.lane;
}
