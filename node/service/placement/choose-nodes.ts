import { DepositoError } from "../../base/errors.ts";
import type { BlobId, LogIndex, NodeId } from "../../base/ids.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { storingMembers } from "../../catalog/placement/members.ts";
import { rankNodes } from "../../catalog/placement/rank-nodes.ts";
import { fitsInto, usableBytesOf } from "../../maintenance/disk/capacity.ts";
import type { ServiceOptions } from "../options.ts";
import type { Grant } from "../request/grant.ts";
import { reserveFor, reserveRefusal } from "./undo-reserve.ts";

/** The members, ranked for a new replica. */
export interface ChosenNodes {
  /** Live nodes with room for it, best first; last those that are still noted as away. */
  readonly candidates: readonly NodeId[];
  /** All that store: the takers, then live ones without room, then silent ones; each group best first. */
  readonly ranking: readonly NodeId[];
  /** The membership of each of them, because a copy on a later one of the same id does not count. */
  readonly epochs: ReadonlyMap<NodeId, LogIndex>;
  readonly liveCount: number;
  /** Set for a key that must leave a reserve (`undo-reserve.ts`). */
  readonly limited?: {
    /** So many nodes could take it otherwise. */
    readonly candidateCount: number;
    /** What each of the takers has for this key, in their order. */
    readonly availableBytes: readonly number[];
  };
}

/** How good each is for a replica, whatever its zone. */
const tiers = { fit: 0, back: 1, full: 2, silent: 3 } as const;

/**
 * Ranks the members for the replicas of a blob by their last status, less the room that is promised already. Those of
 * `holding` have one, or make one: they come last, but for silent ones, and the others' zones are chosen beside theirs.
 */
export function chooseNodes(
  options: ServiceOptions,
  blobId: BlobId,
  sizeBytes: number,
  reservedBytes: (node: NodeId) => number = () => 0,
  holding: readonly NodeId[] = [],
): ChosenNodes {
  const { self, replication, gossip, limits, freeBytes } = options;
  const members = storingMembers(replication.members());
  const scored = members.map(({ id, zone, away }) => {
    const isSelf = id === self;
    const heard = isSelf ? undefined : gossip.of(id);
    const weight = isSelf ? freeBytes() : (heard?.status.freeBytes ?? 0);
    const isLive = isSelf || heard?.alive === true;
    const availableBytes = usableBytesOf(weight, limits) - reservedBytes(id);
    const hasSpace = (isSelf || heard?.status.takesBytes === true) && fitsInto(availableBytes, sizeBytes);
    // A node that has just come back is noted as away for another moment; then its replicas count.
    const tier = !isLive ? tiers.silent : !hasSpace ? tiers.full : away ? tiers.back : tiers.fit;
    return { node: id, zone, weight, isCoordinator: isSelf, tier };
  });
  const nonHolders = scored.filter(({ node }) => !holding.includes(node));
  const isHolding = ({ id }: MemberRecord) => holding.includes(id);
  // The zone of one that is away does not count: its replica is made elsewhere.
  const usedZones = members.filter((member) => isHolding(member) && !member.away).map(({ zone }) => zone);
  const ranked = rankNodes({ key: blobId, candidates: nonHolders, taken: usedZones });
  const eligible = new Set(scored.filter(({ tier }) => tier <= tiers.back).map(({ node }) => node));
  const epochs = new Map(members.map(({ id, life }) => [id, life]));
  const liveCount = scored.filter(({ tier }) => tier < tiers.silent).length;
  const last = holding.filter((node) => node === self || gossip.of(node)?.alive === true);
  return { candidates: ranked.filter((node) => eligible.has(node)), ranking: [...ranked, ...last], epochs, liveCount };
}

/** The nodes for new bytes that come by this key. */
export function chooseNodesFor(options: ServiceOptions, grant: Grant, blobId: BlobId, sizeBytes: number): ChosenNodes {
  const { self, gossip, limits, freeBytes } = options;
  const all = chooseNodes(options, blobId, sizeBytes);
  const reserveOf = reserveFor(options, grant);
  if (reserveOf === undefined) return all;
  const chosen = chooseNodes(options, blobId, sizeBytes, reserveOf);
  const freeOn = (node: NodeId) => (node === self ? freeBytes() : (gossip.of(node)?.status.freeBytes ?? 0));
  const availableBytes = chosen.candidates.map((node) => usableBytesOf(freeOn(node), limits) - reserveOf(node));
  return { ...chosen, limited: { candidateCount: all.candidates.length, availableBytes } };
}

/**
 * The most bytes that a file with `count` replicas may have by the key's reserve; undefined if it need leave none. All replicas
 * count, since those that a deposit does not make are made after it.
 * @throws {DepositoError} `not-enough-space`
 */
export function requireReserve({ candidates, limited }: ChosenNodes, count: number): number | undefined {
  if (limited === undefined) return undefined;
  if (candidates.length < Math.min(count, limited.candidateCount)) throw reserveRefusal();
  return Math.min(...limited.availableBytes.slice(0, count));
}

/** @throws {DepositoError} `not-enough-nodes`, `not-enough-space` when fewer than `minCopies` can take a replica now. */
export function requireCandidates(
  { candidates, liveCount }: Pick<ChosenNodes, "candidates" | "liveCount">,
  minCopies: number,
  sizeBytes: number,
): void {
  if (candidates.length >= minCopies) return;
  if (liveCount < minCopies) {
    throw new DepositoError(
      "not-enough-nodes",
      `at least ${minCopies} nodes must take a copy; ${liveCount} can be reached`,
    );
  }
  throw new DepositoError(
    "not-enough-space",
    `at least ${minCopies} nodes must have room for ${sizeBytes} bytes; ${candidates.length} have`,
  );
}
