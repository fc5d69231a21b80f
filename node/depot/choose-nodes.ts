import { DepositoError } from "../base/errors.ts";
import type { BlobId, LogIndex, NodeId } from "../base/ids.ts";
import { storingMembers } from "../catalog/members.ts";
import { rankNodes } from "../catalog/placement.ts";
import type { MemberRecord } from "../catalog/types.ts";
import { fitsInto, roomOf } from "../upkeep/disk/room.ts";
import type { Grant } from "./grant.ts";
import type { DepotOptions } from "./options.ts";
import { reserveFor, reserveRefusal } from "./undo-reserve.ts";

/** The members, ranked for a new replica. */
export interface ChosenNodes {
  /** Live nodes with room for it, best first; last those that are still noted as away. */
  readonly takers: readonly NodeId[];
  /** All that store: the takers, then live ones without room, then silent ones; each group best first. */
  readonly ranking: readonly NodeId[];
  /** The membership of each of them, because a copy on a later one of the same id does not count. */
  readonly lives: ReadonlyMap<NodeId, LogIndex>;
  readonly liveCount: number;
  /** Set for a key that must leave a reserve (`undo-reserve.ts`). */
  readonly limited?: {
    /** So many nodes could take it otherwise. */
    readonly takerCount: number;
    /** What each of the takers has for this key, in their order. */
    readonly roomBytes: readonly number[];
  };
}

/** How good each is for a replica, whatever its zone. */
const tiers = { fit: 0, back: 1, full: 2, silent: 3 } as const;

/**
 * Ranks the members for the replicas of a blob by their last status, less the room that is promised already. Those of
 * `holding` have one, or make one: they come last, but for silent ones, and the others' zones are chosen beside theirs.
 */
export function chooseNodes(
  options: DepotOptions,
  blobId: BlobId,
  sizeBytes: number,
  promisedBytes: (node: NodeId) => number = () => 0,
  holding: readonly NodeId[] = [],
): ChosenNodes {
  const { self, replication, gossip, limits, freeBytes } = options;
  const members = storingMembers(replication.members());
  const candidates = members.map(({ id, zone, away }) => {
    const isSelf = id === self;
    const heard = isSelf ? undefined : gossip.of(id);
    const weight = isSelf ? freeBytes() : (heard?.status.freeBytes ?? 0);
    const isLive = isSelf || heard?.alive === true;
    const roomBytes = roomOf(weight, limits) - promisedBytes(id);
    const hasRoom = (isSelf || heard?.status.takesBytes === true) && fitsInto(roomBytes, sizeBytes);
    // A node that has just come back is noted as away for another moment; then its replicas count.
    const tier = !isLive ? tiers.silent : !hasRoom ? tiers.full : away ? tiers.back : tiers.fit;
    return { node: id, zone, weight, door: isSelf, tier };
  });
  const free = candidates.filter(({ node }) => !holding.includes(node));
  const isHolding = ({ id }: MemberRecord) => holding.includes(id);
  // The zone of one that is away does not count: its replica is made elsewhere.
  const taken = members.filter((member) => isHolding(member) && !member.away).map(({ zone }) => zone);
  const ranked = rankNodes({ key: blobId, candidates: free, taken });
  const takes = new Set(candidates.filter(({ tier }) => tier <= tiers.back).map(({ node }) => node));
  const lives = new Map(members.map(({ id, life }) => [id, life]));
  const liveCount = candidates.filter(({ tier }) => tier < tiers.silent).length;
  const last = holding.filter((node) => node === self || gossip.of(node)?.alive === true);
  return { takers: ranked.filter((node) => takes.has(node)), ranking: [...ranked, ...last], lives, liveCount };
}

/** The nodes for new bytes that come by this key. */
export function chooseNodesFor(options: DepotOptions, grant: Grant, blobId: BlobId, sizeBytes: number): ChosenNodes {
  const { self, gossip, limits, freeBytes } = options;
  const all = chooseNodes(options, blobId, sizeBytes);
  const reserveOf = reserveFor(options, grant);
  if (reserveOf === undefined) return all;
  const chosen = chooseNodes(options, blobId, sizeBytes, reserveOf);
  const freeOn = (node: NodeId) => (node === self ? freeBytes() : (gossip.of(node)?.status.freeBytes ?? 0));
  const roomBytes = chosen.takers.map((node) => roomOf(freeOn(node), limits) - reserveOf(node));
  return { ...chosen, limited: { takerCount: all.takers.length, roomBytes } };
}

/**
 * The most bytes that a file with `count` replicas may have by the key's reserve; undefined if it need leave none. All replicas
 * count, since those that a deposit does not make are made after it.
 * @throws {DepositoError} `not-enough-space`
 */
export function requireReserve({ takers, limited }: ChosenNodes, count: number): number | undefined {
  if (limited === undefined) return undefined;
  if (takers.length < Math.min(count, limited.takerCount)) throw reserveRefusal();
  return Math.min(...limited.roomBytes.slice(0, count));
}

/** @throws {DepositoError} `not-enough-nodes`, `not-enough-space` when fewer than `enough` can take a replica now. */
export function requireTakers(
  { takers, liveCount }: Pick<ChosenNodes, "takers" | "liveCount">,
  enough: number,
  sizeBytes: number,
): void {
  if (takers.length >= enough) return;
  if (liveCount < enough) {
    throw new DepositoError(
      "not-enough-nodes",
      `at least ${enough} nodes must take a copy; ${liveCount} can be reached`,
    );
  }
  throw new DepositoError(
    "not-enough-space",
    `at least ${enough} nodes must have room for ${sizeBytes} bytes; ${takers.length} have`,
  );
}
