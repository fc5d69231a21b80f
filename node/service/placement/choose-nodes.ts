/**
 * Chooses the nodes that receive a blob's copies. It ranks the members by liveness, free space, zone, machine and
 * delay, using the status that each last gossiped, and refuses a write if too few of them qualify.
 */

import { DepositoError } from "../../base/errors.ts";
import type { BlobId, LogIndex, NodeId } from "../../base/ids.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { storingMembers } from "../../catalog/placement/members.ts";
import { type Candidate, rankNodes } from "../../catalog/placement/rank-nodes.ts";
import { type Domains, domainsOf } from "../../catalog/placement/spread.ts";
import { fitsInto, reserveNote, reserveRefusal, usableBytesOf } from "../../maintenance/disk/capacity.ts";
import type { ServiceOptions } from "../options.ts";
import { reserveFor, type Writer } from "./undo-reserve.ts";

export type NodeChoiceOptions = Pick<
  ServiceOptions,
  "self" | "replication" | "gossip" | "delays" | "limits" | "freeBytes"
>;

type ScoredNode = Candidate & { readonly tier: number };

/** The members, ranked for a new replica. */
export interface ChosenNodes {
  /** Live nodes with enough space, best first. Nodes that are still marked as away come last. */
  readonly candidates: readonly NodeId[];
  /**
   * All storing nodes: the candidates, then live nodes without space, then silent ones. Best first within each tier.
   */
  readonly ranking: readonly NodeId[];
  /** Each node's membership epoch. A copy does not count if its node has been removed and added again since. */
  readonly epochs: ReadonlyMap<NodeId, LogIndex>;
  readonly liveCount: number;
  /** Set for a restricted key, which must leave a reserve of free space (`undo-reserve.ts`). */
  readonly limited?: {
    /** How many nodes would be candidates without the reserve. */
    readonly candidateCount: number;
    /** The space that the key may use on each candidate, in the order of `candidates`. */
    readonly availableBytes: readonly number[];
  };
}

/**
 * How suitable a node is for a replica, wherever it is. Lower is better. A `back` node is reachable again but
 * still marked as away. A `silent` node is unreachable.
 */
const tiers = { fit: 0, back: 1, full: 2, silent: 3 } as const;

/**
 * Ranks the members for a blob's replicas by their last status, minus the space that is already reserved. The nodes in
 * `holding` already have a replica or are creating one. They rank last, or are omitted if silent, and their zones and
 * machines count as taken.
 */
export function chooseNodes(
  options: ServiceOptions,
  blobId: BlobId,
  sizeBytes: number,
  reservedBytes: (node: NodeId) => number = () => 0,
  holding: readonly NodeId[] = [],
): ChosenNodes {
  const { self, replication, gossip } = options;
  const members = storingMembers(replication.members());
  const nonHolders: ScoredNode[] = [];
  const taken: Domains[] = [];
  const epochs = new Map<NodeId, LogIndex>();
  let liveCount = 0;
  for (const member of members) {
    const scored = scoreNode(options, member, sizeBytes, reservedBytes(member.id));
    epochs.set(member.id, member.membershipEpoch);
    if (scored.tier < tiers.silent) liveCount += 1;
    if (!holding.includes(member.id)) nonHolders.push(scored);
    // The domains of a holder that is away are not taken, because its replica is recreated elsewhere.
    else if (!member.away) taken.push(scored);
  }
  const ranked = rankNodes({ key: blobId, candidates: nonHolders, taken });
  const last = holding.filter((node) => node === self || gossip.of(node)?.alive === true);
  // The candidates have the lowest tiers, and so rank first.
  const candidates = ranked.slice(0, nonHolders.filter(isCandidate).length);
  return { candidates, ranking: ranked.concat(last), epochs, liveCount };
}

/** The candidates that `chooseNodes` finds for the smallest file, unranked. */
export function writableNodes(options: NodeChoiceOptions): readonly NodeId[] {
  const scored = storingMembers(options.replication.members()).map((member) => scoreNode(options, member, 0, 0));
  return scored.filter(isCandidate).map(({ node }) => node);
}

function scoreNode(
  { self, gossip, delays, limits, freeBytes }: NodeChoiceOptions,
  member: MemberRecord,
  sizeBytes: number,
  reservedBytes: number,
): ScoredNode {
  const { id, away } = member;
  const { zone, machine } = domainsOf(member);
  const isSelf = id === self;
  const gossiped = isSelf ? undefined : gossip.of(id);
  const weight = isSelf ? freeBytes() : (gossiped?.status.freeBytes ?? 0);
  const isLive = isSelf || gossiped?.alive === true;
  const availableBytes = usableBytesOf(weight, limits) - reservedBytes;
  const hasSpace = (isSelf || gossiped?.status.takesBytes === true) && fitsInto(availableBytes, sizeBytes);
  // A node that has just returned stays marked as away for a moment. Its replicas count once the mark is cleared.
  const tier = !isLive ? tiers.silent : !hasSpace ? tiers.full : away ? tiers.back : tiers.fit;
  return { node: id, zone, machine, weight, isCoordinator: isSelf, tier, lateness: delays.lateness(id) };
}

function isCandidate({ tier }: ScoredNode): boolean {
  return tier <= tiers.back;
}

/** Like `chooseNodes`, but applies the reserve that the grant's key must leave free. */
export function chooseNodesFor(options: ServiceOptions, grant: Writer, blobId: BlobId, sizeBytes: number): ChosenNodes {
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
 * The largest size that the key's reserve allows for a file with `count` replicas; undefined if no reserve applies. All
 * replicas count, because those that the deposit does not create are created afterwards.
 * @throws {DepositoError} `not-enough-space`
 */
export function requireReserve({ candidates, limited }: ChosenNodes, count: number): number | undefined {
  if (limited === undefined) return undefined;
  if (candidates.length < Math.min(count, limited.candidateCount)) throw reserveRefusal();
  return Math.min(...limited.availableBytes.slice(0, count));
}

/** @throws {DepositoError} `not-enough-nodes`, `not-enough-space` if fewer than `minCopies` nodes can store a copy. */
export function requireCandidates(
  { limits }: Pick<ServiceOptions, "limits">,
  { candidates, liveCount }: Pick<ChosenNodes, "candidates" | "liveCount">,
  minCopies: number,
  sizeBytes: number,
): void {
  if (candidates.length >= minCopies) return;
  if (liveCount < minCopies) {
    throw new DepositoError(
      "not-enough-nodes",
      `at least ${minCopies} nodes must store a copy; ${liveCount} can be reached: deposito status names the nodes that are down, and what to do`,
    );
  }
  throw new DepositoError(
    "not-enough-space",
    `at least ${minCopies} nodes must have space for ${sizeBytes} bytes; found ${candidates.length}; ${reserveNote(limits)}`,
  );
}
