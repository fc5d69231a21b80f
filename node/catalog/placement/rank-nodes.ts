/**
 * Chooses the nodes for a file's replicas: rendezvous hashing weighted by free space, spread over zones and machines.
 *
 *   each node's score: a hash of (key, its id), higher with more free space       ──► order by score
 *   repeatedly take the best node among those that spread the replicas the most   ──► the ranking
 *
 * The first k nodes are the choice for k replicas. Adding or removing a node moves no replica between two others.
 */
import { hash } from "node:crypto";
import type { NodeId } from "../../base/ids.ts";
import type { MemberRecord } from "../model/types.ts";
import { type Domains, domainsOf, spread } from "./spread.ts";

/** A node that could take a replica. */
export interface Candidate extends Domains {
  readonly node: NodeId;
  /** Free bytes; nodes without any come after all others. */
  readonly weight: number;
  /** Whether this node is the coordinator, whose copy does not cross the network. */
  readonly isCoordinator: boolean;
  /** Candidates in a lower tier rank before all those in a higher tier. Defaults to 0. */
  readonly tier?: number;
  /** Whether the node is already creating this replica. If so, it has the highest score. */
  readonly isAssigned?: boolean;
  /** Of the nodes that spread the replicas equally well, those with a lower number rank first. Defaults to 0. */
  readonly lateness?: number;
}

/** The coordinator is preferred while it has at least this fraction of the other candidates' mean free space. */
const coordinatorMinShare = 0.9;

/**
 * Sorts the candidates, best first. The ranking depends only on the key and the candidates, not on their order. Over
 * many keys, a node ranks first in proportion to its weight (Thaler and Ravishankar's highest random weight, in the
 * weighted form −w / ln h). The coordinator ranks first unless it is fuller than the others.
 */
export function rankNodes(options: {
  /** What is placed: a blob id, or client and name. */
  readonly key: string;
  readonly candidates: readonly Candidate[];
  /** The domains of the replicas that are kept or are being created. */
  readonly taken?: readonly Domains[];
}): readonly NodeId[] {
  const { key, candidates, taken = [] } = options;
  if (candidates.length < 2) return candidates.map(({ node }) => node);
  const ranked: Candidate[] = [];
  for (const tier of [...new Set(candidates.map(tierOf))].sort((one, other) => one - other)) {
    const sameTier = candidates.filter((candidate) => tierOf(candidate) === tier);
    ranked.push(...spread(byScore(key, sameTier), [...taken, ...ranked]));
  }
  return ranked.map(({ node }) => node);
}

/**
 * Reorders `ranked` for additional replicas, given the domains of the nodes in `holding`. The original ranking could not
 * know which of its nodes would fail.
 */
export function rankAdditional(
  members: readonly MemberRecord[],
  ranked: readonly NodeId[],
  holding: readonly NodeId[],
): readonly NodeId[] {
  const located = (node: NodeId) => ({ node, ...domainsOf(members.find(({ id }) => id === node)) });
  return spread(ranked.map(located), holding.map(located)).map(({ node }) => node);
}

function tierOf({ tier = 0, weight }: Candidate): number {
  return 2 * tier + (weight > 0 ? 0 : 1);
}

function byScore(key: string, candidates: readonly Candidate[]): readonly Candidate[] {
  if (candidates.length < 2) return candidates;
  return candidates
    .map((candidate) => ({ candidate, score: scoreOf(key, candidate, candidates) }))
    .sort(
      (a, b) =>
        (a.candidate.lateness ?? 0) - (b.candidate.lateness ?? 0) ||
        compareScores(b.score, a.score) ||
        (a.candidate.node < b.candidate.node ? -1 : 1),
    )
    .map(({ candidate }) => candidate);
}

/** Treats two infinite scores as equal; subtracting them would give NaN. */
function compareScores(one: number, other: number): number {
  return one === other ? 0 : one - other;
}

function scoreOf(key: string, candidate: Candidate, candidates: readonly Candidate[]): number {
  const { node, weight, isCoordinator, isAssigned = false } = candidate;
  if (isAssigned || (isCoordinator && !isFuller(candidate, candidates))) return Number.POSITIVE_INFINITY;
  return -weight / Math.log(uniformHashOf(key, node));
}

function isFuller(coordinator: Candidate, candidates: readonly Candidate[]): boolean {
  const rest = candidates.filter(({ node }) => node !== coordinator.node);
  const mean = rest.reduce((sum, { weight }) => sum + weight, 0) / Math.max(1, rest.length);
  return coordinator.weight < coordinatorMinShare * mean;
}

/** Uniform in (0, 1), the same for the same key and node. */
function uniformHashOf(key: string, node: NodeId): number {
  return (Number.parseInt(hash("sha256", `${key}\0${node}`).slice(0, 12), 16) + 0.5) / 2 ** 48;
}
