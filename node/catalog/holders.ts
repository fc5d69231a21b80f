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
import type { NodeId } from "../base/ids.ts";
import { holdsAt } from "./level.ts";
import { isThere, placementMembers, storingMembers } from "./members.ts";
import type { FileRecord, Group, Holder, MemberRecord, ReplicaLane } from "./types.ts";
import { spreadOverZones } from "./zones.ts";

type Standing = "counted" | "beside" | "parting" | "gone";

/**
 * `holders` without surplus ones: missing ones go first, then present ones in zones that have others, then the last. Where `ranking`
 * names some that are present, the others may be down: they go before these, and do not count for others that wait to go.
 */
export function trimHolders(
  holders: readonly Holder[],
  wanted: number,
  group: Group,
  ranking: readonly NodeId[] = [],
): readonly Holder[] {
  const { members } = group;
  const counted = holders.filter((holder) => standingOf(holder, members) === "counted");
  const up = holdsAt(group.level, "zones choose what stays") ? knownUp(holders, ranking) : holders;
  const kept = inOrderToStay(counted, group, up).slice(0, wanted);
  const verified = countPresent(kept.filter((holder) => up.includes(holder)));
  let unnamed = wanted - kept.length;
  const placement = placementMembers(members);
  const stayingNodes = holdsAt(group.level, "silent nodes count") ? storingMembers(members) : placement;
  const possible = (nodes: readonly MemberRecord[]) => Math.min(wanted, Math.max(1, nodes.length));
  return holders.filter((holder) => {
    const isPresent = holder.state === "present";
    switch (standingOf(holder, members)) {
      case "counted":
        return kept.includes(holder);
      case "beside":
        return isPresent ? verified < wanted : unnamed-- > 0;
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

function inOrderToStay(
  counted: readonly Holder[],
  { members, level }: Group,
  up: readonly Holder[],
): readonly Holder[] {
  const present = counted.filter(({ state }) => state === "present");
  const missing = counted.filter(({ state }) => state === "missing");
  if (!holdsAt(level, "zones choose what stays")) return [...present, ...missing];
  const inZone = (holder: Holder) => ({ holder, zone: members.find(({ id }) => id === holder.node)?.zone ?? "" });
  const first = spreadOverZones(present.filter((holder) => up.includes(holder)).map(inZone));
  const others = present.filter((holder) => !up.includes(holder)).map(inZone);
  const zonesOf = (some: typeof first) => some.map(({ zone }) => zone);
  const made = [...first, ...spreadOverZones(others, zonesOf(first))];
  const asked = spreadOverZones(missing.map(inZone), zonesOf(made));
  return [...made, ...asked].map(({ holder }) => holder);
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
  for (const holder of holders) if (standingOf(holder, members) === "counted") counted += 1;
  if (counted >= wanted) return holders;
  const placement = placementMembers(members).map(({ id }) => id);
  const grown = holders.map((holder) => {
    if (counted >= wanted || !yields(holder) || !placement.includes(holder.node)) return holder;
    counted += 1;
    return { ...holder, yielding: false };
  });
  for (const node of [...ranking.filter((each) => placement.includes(each)), ...placement]) {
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
export function settleHolders(
  { holders, replicas }: Pick<FileRecord, "holders" | "replicas">,
  ranking: readonly NodeId[],
  group: Group,
): readonly Holder[] {
  const { members } = group;
  const made = holders.filter((holder) => holder.state === "present" && standingOf(holder, members) !== "gone");
  const asked = holders.filter(({ state }) => state === "missing");
  const lane = isWhole(made, replicas, members) ? "change" : "repair";
  const all = [...ranking, ...asked.map(({ node }) => node)];
  const named = growHolders(made, replicas, { ranking: all, members, lane }).map((holder) => {
    const former = asked.find(({ node }) => node === holder.node);
    return former === undefined ? holder : hastened(former, lane);
  });
  // Others take the place of those that could make one and are not named.
  const waiting = asked.filter(
    (former) => standingOf(former, members) !== "counted" && !named.some(({ node }) => node === former.node),
  );
  return trimHolders([...named, ...waiting], replicas, group, ranking);
}

/** The same holders, none of which yields to another: a move that is under way ends. */
export function withoutMoves(holders: readonly Holder[]): readonly Holder[] {
  return holders.map((holder) => (yields(holder) ? { ...holder, yielding: false } : holder));
}

/** The holders after `from` begins to yield to `to`; undefined if the file lacks replicas, or `from` has none. */
export function moveHolder(
  { holders, replicas }: Pick<FileRecord, "holders" | "replicas">,
  { from, to }: { readonly from: NodeId; readonly to: NodeId },
  members: readonly MemberRecord[],
): readonly Holder[] | undefined {
  const counted = holders.filter((holder) => standingOf(holder, members) === "counted");
  const isSettled = counted.length === holders.length && counted.length === replicas;
  const mayMove = counted.some(({ node }) => node === from) && !counted.some(({ node }) => node === to);
  const isTaker = placementMembers(members).some(({ id }) => id === to);
  if (!isSettled || countPresent(counted) < replicas || !mayMove || !isTaker) return undefined;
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
  const isOnOneThere = ({ node }: Holder) => members.some((member) => member.id === node && isThere(member));
  return holders.some((holder) => holder.state === "present" && isOnOneThere(holder));
}

function standingOf(holder: Holder, members: readonly MemberRecord[]): Standing {
  const member = members.find(({ id }) => id === holder.node);
  switch (member?.state) {
    case "member":
      return member.away || yields(holder) ? "beside" : "counted";
    case "draining":
      return "beside";
    case "leaving":
      return "parting";
    case "lost":
    case undefined:
      return "gone";
  }
}

function yields(holder: Holder): holder is Extract<Holder, { state: "present" }> {
  return holder.state === "present" && holder.yielding;
}

/** Whether nodes that are up have as many replicas as are wanted. */
function isWhole(holders: readonly Holder[], replicas: number, members: readonly MemberRecord[]): boolean {
  const there = holders.filter(({ node }) => members.some(({ id, away }) => id === node && !away));
  return countPresent(there) >= replicas;
}

/** The holder with its replica in the lane of repair, if that is wanted and the replica is missing: repair comes first. */
function hastened(holder: Holder, lane: ReplicaLane): Holder {
  return holder.state === "missing" && lane === "repair" ? { ...holder, lane } : holder;
}
