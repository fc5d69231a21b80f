/**
 * Pure functions with which `PlacementScanner` decides whether a file needs different holders, and how urgently:
 *
 *   last      under-replicated, with at most one replica on available nodes
 *   lacking   under-replicated, with several replicas on available nodes
 *   parting   a holder is draining or unavailable, or the number of holders differs from the replica count
 *   quiet     fully replicated; it may still benefit from more zones or emptier disks
 *
 * In the first three cases the holders are reassigned (`reconcileHolders`). A quiet file moves one replica
 * (`moveHolder`).
 */

import type { Reassignment, ReplicaMove } from "../../catalog/commands/command-types.ts";
import type { ClusterState, FileRecord, Holder, MemberRecord } from "../../catalog/model/types.ts";
import { countPresent, presentNodes, reconcileHolders } from "../../catalog/placement/holders.ts";
import { isAvailable, placementMembers } from "../../catalog/placement/members.ts";
import { type CapacityView, rankCandidates } from "../replica-ranking.ts";
import type { DiskFill } from "./disk-fills.ts";

/** The most urgent first. */
export const urgencies = ["last", "lacking", "parting", "quiet"] as const;
export type Urgency = (typeof urgencies)[number];

export function urgencyOf(file: FileRecord, members: readonly MemberRecord[]): Urgency {
  const { holders, replicas } = file;
  const memberOf = ({ node }: Holder) => members.find(({ id }) => id === node);
  const isOnAvailableNode = (holder: Holder) => {
    const member = memberOf(holder);
    return member !== undefined && isAvailable(member);
  };
  const available = countPresent(holders.filter(isOnAvailableNode));
  if (available < replicas) return available <= 1 ? "last" : "lacking";
  const stays = (holder: Holder) => memberOf(holder)?.state === "member" && isOnAvailableNode(holder);
  return holders.length === replicas && holders.every(stays) ? "quiet" : "parting";
}

/** The file's rebalancing move, if one is in flight and the file waits for nothing else. */
export function moveInFlight({ clientId, name, blob, holders, replicas }: FileRecord): ReplicaMove | undefined {
  const from = holders.find((holder) => holder.state === "present" && holder.yielding);
  const [to, ...others] = holders.filter(({ state }) => state === "missing");
  if (from === undefined || to?.state !== "missing" || to.lane !== "rebalance" || others.length > 0) return undefined;
  return countPresent(holders) === replicas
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
  const { clientId, name, blob, holders, replicas } = record;
  const { fit, overcommitted, unfit } = rankCandidates(record, placementMembers(membership.members), capacity);
  const candidates = [...fit, ...overcommitted, ...unfit].slice(0, replicas);
  const liveHolders = presentNodes(holders).filter((node) => capacity.gossipOf(node)?.alive === true);
  const ranking = [...candidates, ...liveHolders];
  const settled = reconcileHolders(record, ranking, membership);
  // At level 1 this would leave the file without any holder row; see `decideReassign`.
  if (settled.length === 0) return undefined;
  const isExisting = (holder: Holder) => holders.some((previous) => isSameHolder(previous, holder));
  if (settled.length === holders.length && settled.every(isExisting)) return undefined;
  return { clientId, name, blobId: blob.blobId, ranking };
}

/** `improvesZoneSpread` is false for a move that only balances disk usage. */
export interface PlannedMove {
  readonly move: ReplicaMove;
  readonly improvesZoneSpread: boolean;
}

/**
 * The best single move for a fully replicated file. It prefers a move from the zone with the most replicas to the zone
 * with the fewest. Otherwise it moves to a disk that is emptier by more than `minFillGap`, without worsening the zone
 * spread. So no move undoes an earlier one.
 */
export function planMove(
  { clientId, name, blob, holders }: FileRecord,
  disks: readonly DiskFill[],
  minFillGap: number,
): PlannedMove | undefined {
  const isHolder = ({ node }: DiskFill) => holders.some((holder) => holder.node === node);
  const holderDisks = disks.filter(isHolder);
  // Without disk information for every holder, the zone spread is unknown.
  if (holderDisks.length < holders.length) return undefined;
  const inZone = (zone: string) => holderDisks.filter((disk) => disk.zone === zone).length;
  let best:
    | { readonly from: DiskFill; readonly to: DiskFill; readonly spread: number; readonly fill: number }
    | undefined;
  for (const to of disks) {
    if (isHolder(to) || !to.accepts(blob.sizeBytes)) continue;
    for (const from of holderDisks) {
      const spread = from.zone === to.zone ? 0 : inZone(from.zone) - inZone(to.zone) - 1;
      const fill = from.usedRatio(0) - to.usedRatio(0);
      const improvesBalance = fill > minFillGap && from.usedRatio(-blob.sizeBytes) >= to.usedRatio(blob.sizeBytes);
      if (spread < 0 || (spread === 0 && !improvesBalance)) continue;
      if (best === undefined || spread > best.spread || (spread === best.spread && fill > best.fill))
        best = { from, to, spread, fill };
    }
  }
  if (best === undefined) return undefined;
  const { from, to, spread } = best;
  return {
    move: { clientId, name, blobId: blob.blobId, from: from.node, to: to.node },
    improvesZoneSpread: spread > 0,
  };
}

function isSameHolder(one: Holder, other: Holder): boolean {
  if (one.node !== other.node) return false;
  if (one.state === "present") return other.state === "present" && one.yielding === other.yielding;
  return other.state === "missing" && one.lane === other.lane;
}
