/**
 * Computes which nodes hold a file's replicas after its replica count, its replicas or the cluster's members change.
 * New replicas are added before old ones are dropped: a present replica is dropped only when enough others are present
 * on nodes that stay in the cluster.
 *
 *   holder's node       counts towards   a present replica is kept until       a missing replica is kept until
 *                       the count
 *   member, reachable   yes              it is surplus                         it is surplus
 *   member, away        no               enough others are present             another node is assigned
 *   member, yielding    no               enough others are present             –
 *   draining            no               enough others are present             another node is assigned
 *   leaving             no               the same, or every node has one       all possible nodes are assigned
 *   lost                no               the file's holders are reconciled     all possible nodes are assigned
 */

import type { NodeId } from "../../base/ids.ts";
import { hasFeature } from "../model/level.ts";
import type { ClusterState, FileRecord, Holder, MemberRecord, ReplicaLane } from "../model/types.ts";
import { isAvailable, placementMembers, storingMembers } from "./members.ts";
import { intactLocation, nodeReplicaCount } from "./remote-replica.ts";
import { addsMachine, domainsOf, gainOfMove, spread } from "./spread.ts";

/**
 * `counted`: counts towards the replica count. `beside`: away, yielding or draining. `parting`: leaving. `gone`: lost
 * or removed.
 */
type HolderStatus = "counted" | "beside" | "parting" | "gone";

/**
 * Drops surplus holders: first missing replicas, then present ones that share a machine or a zone with another, then
 * those at the end of the list. If `ranking` includes some present holders, the other holders may be down. Those are
 * dropped first, and do not count as replacements for holders that are waiting to be dropped.
 */
export function trimHolders(
  holders: readonly Holder[],
  wanted: number,
  cluster: ClusterState,
  ranking: readonly NodeId[] = [],
): readonly Holder[] {
  const { members } = cluster;
  const counted = holders.filter((holder) => holderStatusOf(holder, members) === "counted");
  const up = hasFeature(cluster.level, "zoneAwareTrimming") ? knownUp(holders, ranking) : holders;
  const kept = counted.length <= wanted ? counted : byKeepPriority(counted, cluster, up).slice(0, wanted);
  const verified = countPresent(kept.filter((holder) => up.includes(holder)));
  let unassigned = wanted - kept.length;
  const placement = placementMembers(members);
  const possible = (nodes: readonly MemberRecord[]) => Math.min(wanted, Math.max(1, nodes.length));
  return holders.filter((holder) => {
    const isPresent = holder.state === "present";
    switch (holderStatusOf(holder, members)) {
      case "counted":
        return kept.includes(holder);
      case "beside":
        return isPresent ? verified < wanted : unassigned-- > 0;
      case "parting":
      case "gone":
        if (!isPresent) return kept.length < possible(placement);
        return verified < possible(waitsForAwayNodes(holder, cluster) ? storingMembers(members) : placement);
    }
  });
}

/**
 * Whether a holder that is being removed keeps its replica until the members that are away have theirs. One that is away
 * itself does not: nobody can read its replica, and two dead nodes, such as the disks of one machine, would wait for each
 * other forever.
 */
function waitsForAwayNodes({ node }: Holder, { members, level }: ClusterState): boolean {
  if (hasFeature(level, "awayNodesLeaveAlone") && members.some(({ id, away }) => id === node && away)) return false;
  return hasFeature(level, "silentNodesKeepReplicas");
}

/** The present holders that `ranking` shows to be reachable, or all holders if it includes none of them. */
function knownUp(holders: readonly Holder[], ranking: readonly NodeId[]): readonly Holder[] {
  const named = holders.filter(({ node, state }) => state === "present" && ranking.includes(node));
  return named.length > 0 ? named : holders;
}

function byKeepPriority(
  counted: readonly Holder[],
  { members, level }: ClusterState,
  up: readonly Holder[],
): readonly Holder[] {
  const present = counted.filter(({ state }) => state === "present");
  const missing = counted.filter(({ state }) => state === "missing");
  if (!hasFeature(level, "zoneAwareTrimming")) return [...present, ...missing];
  const countsMachines = hasFeature(level, "machineAwarePlacement");
  const located = (holder: Holder) => {
    const { zone, machine } = domainsOf(members.find(({ id }) => id === holder.node));
    // If all nodes seem to be on one machine, only the zones decide.
    return { holder, zone, machine: countsMachines ? machine : "" };
  };
  const first = spread(present.filter((holder) => up.includes(holder)).map(located));
  const others = present.filter((holder) => !up.includes(holder)).map(located);
  const rankedPresent = [...first, ...spread(others, first)];
  const rankedMissing = spread(missing.map(located), rankedPresent);
  return [...rankedPresent, ...rankedMissing].map(({ holder }) => holder);
}

/**
 * Adds holders until `wanted` are counted. It first cancels moves of yielding holders, then adds nodes from `ranking`,
 * then any other nodes.
 */
export function growHolders(
  holders: readonly Holder[],
  wanted: number,
  grow: {
    readonly ranking: readonly NodeId[];
    readonly members: readonly MemberRecord[];
    readonly lane: ReplicaLane;
  },
): readonly Holder[] {
  const { ranking, members, lane } = grow;
  let counted = 0;
  for (const holder of holders) if (holderStatusOf(holder, members) === "counted") counted += 1;
  if (counted >= wanted) return holders;
  const placement = placementMembers(members).map(({ id }) => id);
  const grown = holders.map((holder) => {
    if (counted >= wanted || !isYielding(holder) || !placement.includes(holder.node)) return holder;
    counted += 1;
    return { ...holder, yielding: false };
  });
  for (const node of [...ranking.filter((candidate) => placement.includes(candidate)), ...placement]) {
    if (counted >= wanted) break;
    if (grown.some((holder) => holder.node === node)) continue;
    grown.push({ node, state: "missing", lane, damaged: false });
    counted += 1;
  }
  return grown;
}

/**
 * The holders that a file should have, without lost nodes. Missing replicas are assigned to the nodes in `ranking`
 * first, and only then to the nodes assigned before, which may be down. When there is a surplus, holders in `ranking`
 * are kept (`trimHolders`).
 */
export function reconcileHolders(
  file: Pick<FileRecord, "holders" | "replicas" | "remote">,
  ranking: readonly NodeId[],
  cluster: ClusterState,
): readonly Holder[] {
  const { holders } = file;
  const replicas = nodeReplicaCount(file);
  const { members } = cluster;
  const present = holders.filter((holder) => holder.state === "present" && holderStatusOf(holder, members) !== "gone");
  const missing = holders.filter(({ state }) => state === "missing");
  const lane = isFullyReplicated(present, replicas, members) ? "change" : "repair";
  const preferred = [...ranking, ...missing.map(({ node }) => node)];
  const assigned = growHolders(present, replicas, { ranking: preferred, members, lane }).map((holder) => {
    const previous = missing.find(({ node }) => node === holder.node);
    return previous === undefined ? holder : withRepairPriority(previous, lane);
  });
  // A counted holder that was not assigned again has been replaced. `trimHolders` decides about the uncounted ones.
  const waiting = missing.filter(
    (previous) =>
      holderStatusOf(previous, members) !== "counted" && !assigned.some(({ node }) => node === previous.node),
  );
  return trimHolders([...assigned, ...waiting], replicas, cluster, ranking);
}

/** Cancels any replica move in progress by clearing `yielding` on all holders. */
export function withoutMoves(holders: readonly Holder[]): readonly Holder[] {
  return holders.map((holder) => (isYielding(holder) ? { ...holder, yielding: false } : holder));
}

/**
 * Starts moving a replica from `from` to `to` and returns the new holders. Returns undefined if the move is not
 * possible, for example because the file lacks replicas or `from` has none. A move that puts the file on one more
 * machine is a repair.
 */
export function moveHolder(
  file: Pick<FileRecord, "holders" | "replicas" | "remote">,
  { from, to }: { readonly from: NodeId; readonly to: NodeId },
  { members, level }: ClusterState,
): readonly Holder[] | undefined {
  const { holders } = file;
  const replicas = nodeReplicaCount(file);
  const counted = holders.filter((holder) => holderStatusOf(holder, members) === "counted");
  const isSettled = counted.length === holders.length && counted.length === replicas;
  const mayMove = counted.some(({ node }) => node === from) && !counted.some(({ node }) => node === to);
  const isCandidate = placementMembers(members).some(({ id }) => id === to);
  if (!isSettled || countPresent(counted) < replicas || !mayMove || !isCandidate) return undefined;
  const yielded = holders.map((holder) =>
    holder.node === from && holder.state === "present" ? { ...holder, yielding: true } : holder,
  );
  const locate = (node: NodeId) => domainsOf(members.find(({ id }) => id === node));
  const gain = gainOfMove(presentNodes(holders).map(locate), locate(from), locate(to));
  const lane = hasFeature(level, "machineAwarePlacement") && addsMachine(gain) ? "repair" : "rebalance";
  return [...yielded, { node: to, state: "missing", lane, damaged: false }];
}

export function presentNodes(holders: readonly Holder[]): readonly NodeId[] {
  return holders.filter(({ state }) => state === "present").map(({ node }) => node);
}

export function countPresent(holders: readonly Holder[]): number {
  return holders.reduce((count, { state }) => (state === "present" ? count + 1 : count), 0);
}

/** The present replicas on nodes that are reachable and will keep them. */
export function countSettled(holders: readonly Holder[], members: readonly MemberRecord[]): number {
  return countPresent(holders.filter((holder) => holderStatusOf(holder, members) === "counted"));
}

/** Whether an available node or a remote has the file's bytes, according to the catalog. */
export function isRetrievable(file: Pick<FileRecord, "holders" | "remote">, members: readonly MemberRecord[]): boolean {
  return isReadable(file.holders, members) || intactLocation(file) !== undefined;
}

/** Whether an available node has a replica, according to the catalog. */
export function isReadable(holders: readonly Holder[], members: readonly MemberRecord[]): boolean {
  const isOnAvailableNode = ({ node }: Holder) => members.some((member) => member.id === node && isAvailable(member));
  return holders.some((holder) => holder.state === "present" && isOnAvailableNode(holder));
}

function holderStatusOf(holder: Holder, members: readonly MemberRecord[]): HolderStatus {
  const member = members.find(({ id }) => id === holder.node);
  switch (member?.state) {
    case "member":
      return member.away || isYielding(holder) ? "beside" : "counted";
    case "draining":
      return "beside";
    case "leaving":
      return "parting";
    case "lost":
    case undefined:
      return "gone";
  }
}

function isYielding(holder: Holder): holder is Extract<Holder, { state: "present" }> {
  return holder.state === "present" && holder.yielding;
}

/** Whether the nodes that are not `away` have at least `replicas` present replicas. */
function isFullyReplicated(holders: readonly Holder[], replicas: number, members: readonly MemberRecord[]): boolean {
  const available = holders.filter(({ node }) => members.some(({ id, away }) => id === node && !away));
  return countPresent(available) >= replicas;
}

/** Moves a missing replica to the repair lane if `lane` is `repair`, because repairs have priority. */
function withRepairPriority(holder: Holder, lane: ReplicaLane): Holder {
  return holder.state === "missing" && lane === "repair" ? { ...holder, lane } : holder;
}
