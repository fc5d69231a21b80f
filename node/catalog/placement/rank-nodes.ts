/**
 * Chooses the nodes for a file's replicas: rendezvous hashing weighted by free space, zones spread first.
 *
 *   each node's score: a hash of (key, its id), better with more free space ──► ranking within each zone
 *   repeatedly take the best node of the zone with the fewest taken         ──► the ranking
 *
 * The first k nodes are the choice for k replicas. A node that comes or goes moves no replica between two others.
 */
import { hash } from "node:crypto";
import type { NodeId } from "../../base/ids.ts";
import type { MemberRecord } from "../model/types.ts";
import { spreadOverZones } from "./zones.ts";

/** A node that could take a replica. */
export interface Candidate {
  readonly node: NodeId;
  readonly zone: string;
  /** Free bytes; nodes without any come after all others. */
  readonly weight: number;
  /** Whether this is the door, whose copy does not go over the network. */
  readonly isCoordinator: boolean;
  /** All of a lower tier come before those of a higher one; 0 if left out. */
  readonly tier?: number;
  /** Whether the node makes this replica already: then it comes first in its zone. */
  readonly isAssigned?: boolean;
}

/** The door counts as no fuller than the rest down to this share of their mean free space. */
const coordinatorMinShare = 0.9;

/**
 * All candidates, best first. Pure: the same key and candidates give the same ranking, in whatever order they are given.
 * Over many keys a node comes first in proportion to its weight (Thaler and Ravishankar's highest random weight, in the
 * weighted form −w / ln h); the door comes first while it is not fuller than the rest.
 */
export function rankNodes(options: {
  /** What is placed: a blob id, or client and name. */
  readonly key: string;
  readonly candidates: readonly Candidate[];
  /** The zones of the replicas that stay, or are being made. */
  readonly taken?: readonly string[];
}): readonly NodeId[] {
  const { key, candidates, taken = [] } = options;
  const ranked: Candidate[] = [];
  for (const tier of [...new Set(candidates.map(tierOf))].sort((one, other) => one - other)) {
    const sameTier = candidates.filter((candidate) => tierOf(candidate) === tier);
    const zones = [...taken, ...ranked.map(({ zone }) => zone)];
    ranked.push(...spreadOverZones(byScore(key, sameTier), zones));
  }
  return ranked.map(({ node }) => node);
}

/**
 * Ranked nodes for further replicas beside those on `holding`: the first ranking did not know which of its nodes would
 * fail.
 */
export function rankAdditional(
  members: readonly Pick<MemberRecord, "id" | "zone">[],
  ranked: readonly NodeId[],
  holding: readonly NodeId[],
): readonly NodeId[] {
  const withZone = (node: NodeId) => ({ node, zone: members.find(({ id }) => id === node)?.zone ?? "" });
  const taken = holding.map((node) => withZone(node).zone);
  return spreadOverZones(ranked.map(withZone), taken).map(({ node }) => node);
}

function tierOf({ tier = 0, weight }: Candidate): number {
  return 2 * tier + (weight > 0 ? 0 : 1);
}

function byScore(key: string, candidates: readonly Candidate[]): readonly Candidate[] {
  if (candidates.length < 2) return candidates;
  return candidates
    .map((candidate) => ({ candidate, score: scoreOf(key, candidate, candidates) }))
    .sort((a, b) => compareScores(b.score, a.score) || (a.candidate.node < b.candidate.node ? -1 : 1))
    .map(({ candidate }) => candidate);
}

/** Two that are both infinite are equal. */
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
