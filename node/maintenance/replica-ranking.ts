/**
 * Ranks the nodes that could take a new replica of an existing file, by zone, machine and free space. Repair,
 * lifecycle rules and replica handover use the ranking.
 */

import type { NodeId } from "../base/ids.ts";
import type { Limits } from "../base/settings.ts";
import type { FileRecord, MemberRecord } from "../catalog/model/types.ts";
import { rankNodes } from "../catalog/placement/rank-nodes.ts";
import { domainsOf } from "../catalog/placement/spread.ts";
import type { Gossip, Replication } from "../consensus/types.ts";
import { fitsInto, usableBytesOf } from "./disk/capacity.ts";

/** The nodes without a present replica of the file, best first within each tier. */
export interface RankedCandidates {
  /** Live nodes with space for the replica in addition to all their pending pulls. */
  readonly fit: readonly NodeId[];
  /**
   * Live nodes with space now, but not after their pending pulls. Some of those pulls may never happen, because no node
   * has the bytes or no disk is large enough.
   */
  readonly overcommitted: readonly NodeId[];
  readonly unfit: readonly NodeId[];
}

/** The information needed to judge whether a node has space. */
export interface CapacityView {
  readonly gossipOf: Gossip["of"];
  readonly limits: Pick<Limits, "minFreeBytes">;
  /** Gives each node's pending pulls, which will need space too. */
  readonly totals: ReturnType<Replication["totals"]>;
}

/**
 * Ranks the nodes of `placement`. Zones and machines without a replica come first; among equals, nodes that are
 * already pulling the file do.
 */
export function rankCandidates(
  { blob, holders }: FileRecord,
  placement: readonly MemberRecord[],
  { gossipOf, totals, limits }: CapacityView,
): RankedCandidates {
  const holderState = (node: NodeId) => holders.find((holder) => holder.node === node)?.state;
  const candidates = placement
    .filter(({ id }) => holderState(id) !== "present")
    .map((member) => {
      const { id } = member;
      const peer = gossipOf(id);
      const freeBytes = peer?.status.freeBytes ?? 0;
      const isAssigned = holderState(id) === "missing";
      const acceptsWrites = peer?.alive === true && peer.status.takesBytes;
      const usableBytes = usableBytesOf(freeBytes, limits);
      const pendingBytes = totals.nodes.get(id)?.missingBytes ?? 0;
      // An assigned node's pending bytes already include this replica.
      const isFit = acceptsWrites && (isAssigned || fitsInto(usableBytes - pendingBytes, blob.sizeBytes));
      const fitsNow = acceptsWrites && fitsInto(usableBytes, blob.sizeBytes);
      const tier = isFit ? 0 : fitsNow ? 1 : 2;
      return { node: id, ...domainsOf(member), weight: freeBytes, isCoordinator: false, tier, isAssigned };
    });
  const taken = placement.filter(({ id }) => holderState(id) === "present").map(domainsOf);
  const ranked = rankNodes({ key: blob.blobId, candidates, taken });
  const ofTier = (wanted: number) =>
    ranked.filter((node) => candidates.some((candidate) => candidate.node === node && candidate.tier === wanted));
  return { fit: ofTier(0), overcommitted: ofTier(1), unfit: ofTier(2) };
}
