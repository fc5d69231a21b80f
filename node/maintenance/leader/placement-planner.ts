/**
 * Whether other holders would be better for a file, and how urgent that is:
 *
 *   last      one replica at most is left on nodes that are there
 *   lacking   fewer are left than are wanted
 *   parting   one of its nodes is to be emptied, or it has other holders than it wants
 *   quiet     it is whole, and may lie in more zones, or on emptier disks
 *
 * All but the last are settled anew (`reconcileHolders`); a whole file moves one replica (`moveHolder`).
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

/** The replica that is being moved from one node to another, where that is all that the file waits for. */
export function moveInFlight({ clientId, name, blob, holders, replicas }: FileRecord): ReplicaMove | undefined {
  const from = holders.find((holder) => holder.state === "present" && holder.yielding);
  const [to, ...others] = holders.filter(({ state }) => state === "missing");
  if (from === undefined || to?.state !== "missing" || to.lane !== "rebalance" || others.length > 0) return undefined;
  return countPresent(holders) === replicas
    ? { clientId, name, blobId: blob.blobId, from: from.node, to: to.node }
    : undefined;
}

/** How to name other holders for a file that is not whole; undefined where nothing would change: others are at it already. */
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
  // A group of the first level would leave the file without a row; see `decideReassign`.
  if (settled.length === 0) return undefined;
  const isExisting = (holder: Holder) => holders.some((previous) => isSameHolder(previous, holder));
  if (settled.length === holders.length && settled.every(isExisting)) return undefined;
  return { clientId, name, blobId: blob.blobId, ranking };
}

/** `improvesZoneSpread`: and not only for emptier disks. */
export interface PlannedMove {
  readonly move: ReplicaMove;
  readonly improvesZoneSpread: boolean;
}

/**
 * The best move of one replica of a whole file: from the zone that has most of them to the one that has fewest, and else
 * from a disk to one that is emptier by more than `minFillGap`, into no fuller zone. So no move is ever undone by the next.
 */
export function planMove(
  { clientId, name, blob, holders }: FileRecord,
  disks: readonly DiskFill[],
  minFillGap: number,
): PlannedMove | undefined {
  const isHolder = ({ node }: DiskFill) => holders.some((holder) => holder.node === node);
  const holderDisks = disks.filter(isHolder);
  // A node that no disk is known of may be in any zone.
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
