/**
 * Which nodes hold a file's replicas after a change of its count, its replicas or its nodes. Replicas are added before
 * others are dropped: a present one goes only when enough others, on nodes that stay, are present.
 *
 *   its node is            counts towards the wanted    keeps a present one until        and a missing one until
 *   member, there          yes                          it is surplus                    it is surplus
 *   member, away           no                           as many others as are wanted     another node is named
 *   member, it yields      no                           as many others as are wanted     –
 *   draining               no                           as many others as are wanted     another node is named
 *   leaving                no                           likewise, or one on each node    a node is named wherever there is one
 *   lost                   no                           the file is settled              likewise
 */
import type { NodeId } from "../../base/ids.ts";
import { hasFeature } from "../model/level.ts";
import type { ClusterState, FileRecord, Holder, MemberRecord, ReplicaLane } from "../model/types.ts";
import { isAvailable, placementMembers, storingMembers } from "./members.ts";
import { spreadOverZones } from "./zones.ts";

type HolderStatus = "counted" | "beside" | "parting" | "gone";

/**
 * `holders` without surplus ones: missing ones go first, then present ones in zones that have others, then the last. Where `ranking`
 * names some that are present, the others may be down: they go before these, and do not count for others that wait to go.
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
  const kept = byKeepPriority(counted, cluster, up).slice(0, wanted);
  const verified = countPresent(kept.filter((holder) => up.includes(holder)));
  let unassigned = wanted - kept.length;
  const placement = placementMembers(members);
  const stayingNodes = hasFeature(cluster.level, "silentNodesKeepReplicas") ? storingMembers(members) : placement;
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
        return isPresent ? verified < possible(stayingNodes) : kept.length < possible(placement);
    }
  });
}

/** Those on nodes that are up; all, where nothing is known of them. */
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
  const inZone = (holder: Holder) => ({ holder, zone: members.find(({ id }) => id === holder.node)?.zone ?? "" });
  const first = spreadOverZones(present.filter((holder) => up.includes(holder)).map(inZone));
  const others = present.filter((holder) => !up.includes(holder)).map(inZone);
  const zonesOf = (items: typeof first) => items.map(({ zone }) => zone);
  const rankedPresent = [...first, ...spreadOverZones(others, zonesOf(first))];
  const rankedMissing = spreadOverZones(missing.map(inZone), zonesOf(rankedPresent));
  return [...rankedPresent, ...rankedMissing].map(({ holder }) => holder);
}

/**
 * `holders` with further ones up to `wanted`: first those that yield stop doing so, then nodes are added by `ranking`,
 * then any others.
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
 * The holders that a file should have now, without lost nodes. Missing replicas go to nodes of `ranking`, and only then
 * to those that were asked before, which may be down. Of what is surplus, those stay that `ranking` names (`trimHolders`).
 */
export function reconcileHolders(
  { holders, replicas }: Pick<FileRecord, "holders" | "replicas">,
  ranking: readonly NodeId[],
  cluster: ClusterState,
): readonly Holder[] {
  const { members } = cluster;
  const present = holders.filter((holder) => holder.state === "present" && holderStatusOf(holder, members) !== "gone");
  const missing = holders.filter(({ state }) => state === "missing");
  const lane = isFullyReplicated(present, replicas, members) ? "change" : "repair";
  const preferred = [...ranking, ...missing.map(({ node }) => node)];
  const assigned = growHolders(present, replicas, { ranking: preferred, members, lane }).map((holder) => {
    const previous = missing.find(({ node }) => node === holder.node);
    return previous === undefined ? holder : withRepairPriority(previous, lane);
  });
  // Others take the place of those that could make one and are not named.
  const waiting = missing.filter(
    (previous) =>
      holderStatusOf(previous, members) !== "counted" && !assigned.some(({ node }) => node === previous.node),
  );
  return trimHolders([...assigned, ...waiting], replicas, cluster, ranking);
}

/** The same holders, none of which yields to another: a move that is under way ends. */
export function withoutMoves(holders: readonly Holder[]): readonly Holder[] {
  return holders.map((holder) => (isYielding(holder) ? { ...holder, yielding: false } : holder));
}

/** The holders after `from` begins to yield to `to`; undefined if the file lacks replicas, or `from` has none. */
export function moveHolder(
  { holders, replicas }: Pick<FileRecord, "holders" | "replicas">,
  { from, to }: { readonly from: NodeId; readonly to: NodeId },
  members: readonly MemberRecord[],
): readonly Holder[] | undefined {
  const counted = holders.filter((holder) => holderStatusOf(holder, members) === "counted");
  const isSettled = counted.length === holders.length && counted.length === replicas;
  const mayMove = counted.some(({ node }) => node === from) && !counted.some(({ node }) => node === to);
  const isCandidate = placementMembers(members).some(({ id }) => id === to);
  if (!isSettled || countPresent(counted) < replicas || !mayMove || !isCandidate) return undefined;
  const yielded = holders.map((holder) =>
    holder.node === from && holder.state === "present" ? { ...holder, yielding: true } : holder,
  );
  return [...yielded, { node: to, state: "missing", lane: "rebalance", damaged: false }];
}

export function presentNodes(holders: readonly Holder[]): readonly NodeId[] {
  return holders.filter(({ state }) => state === "present").map(({ node }) => node);
}

export function countPresent(holders: readonly Holder[]): number {
  return holders.reduce((count, { state }) => (state === "present" ? count + 1 : count), 0);
}

/** Whether a node that is up has a replica, as far as the group knows. */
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

/** Whether nodes that are up have as many replicas as are wanted. */
function isFullyReplicated(holders: readonly Holder[], replicas: number, members: readonly MemberRecord[]): boolean {
  const available = holders.filter(({ node }) => members.some(({ id, away }) => id === node && !away));
  return countPresent(available) >= replicas;
}

/** The holder with its replica in the lane of repair, if that is wanted and the replica is missing: repair comes first. */
function withRepairPriority(holder: Holder, lane: ReplicaLane): Holder {
  return holder.state === "missing" && lane === "repair" ? { ...holder, lane } : holder;
}
