import type { NodeId } from "../base/ids.ts";
import type { Limits } from "../base/settings.ts";
import type { FileRecord, MemberRecord } from "../catalog/model/types.ts";
import { rankNodes } from "../catalog/placement/rank-nodes.ts";
import type { Gossip, Replication } from "../consensus/types.ts";
import { fitsInto, usableBytesOf } from "./disk/capacity.ts";

/** Nodes that have no replica of a file yet, best first. */
export interface RankedCandidates {
  /** They live, and have room besides all that they are still to make. */
  readonly fit: readonly NodeId[];
  /** They live and have room now, though not for all that: some of it may never come, as no node has the bytes any more, or no disk is large enough. */
  readonly overcommitted: readonly NodeId[];
  readonly unfit: readonly NodeId[];
}

/** By what to judge whether a node has room. */
export interface CapacityView {
  readonly gossipOf: Gossip["of"];
  readonly limits: Pick<Limits, "minFreeBytes">;
  /** What each node is still to make takes room as well. */
  readonly totals: ReturnType<Replication["totals"]>;
}

/** Which nodes of `placement` may take a replica of the file, in zones without one first; of a zone, those that make one already. */
export function rankCandidates(
  { blob, holders }: FileRecord,
  placement: readonly MemberRecord[],
  { gossipOf, totals, limits }: CapacityView,
): RankedCandidates {
  const holderState = (node: NodeId) => holders.find((holder) => holder.node === node)?.state;
  const candidates = placement
    .filter(({ id }) => holderState(id) !== "present")
    .map(({ id, zone }) => {
      const peer = gossipOf(id);
      const freeBytes = peer?.status.freeBytes ?? 0;
      const isAssigned = holderState(id) === "missing";
      const acceptsWrites = peer?.alive === true && peer.status.takesBytes;
      const usableBytes = usableBytesOf(freeBytes, limits);
      const pendingBytes = totals.nodes.get(id)?.missingBytes ?? 0;
      // A node that is at it already has taken some of the room.
      const isFit = acceptsWrites && (isAssigned || fitsInto(usableBytes - pendingBytes, blob.sizeBytes));
      const fitsNow = acceptsWrites && fitsInto(usableBytes, blob.sizeBytes);
      return { node: id, zone, weight: freeBytes, isCoordinator: false, tier: isFit ? 0 : fitsNow ? 1 : 2, isAssigned };
    });
  const taken = placement.flatMap(({ id, zone }) => (holderState(id) === "present" ? zone : []));
  const ranked = rankNodes({ key: blob.blobId, candidates, taken });
  const ofTier = (wanted: number) =>
    ranked.filter((node) => candidates.some((candidate) => candidate.node === node && candidate.tier === wanted));
  return { fit: ofTier(0), overcommitted: ofTier(1), unfit: ofTier(2) };
}
