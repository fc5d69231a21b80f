/**
 * Chooses the cluster's voters. Members with the fixed role `voter` are given; automatic members are added to them so
 * that the number is odd, and as many machines as possible may fail:
 *
 *   nodes that can vote                  voters
 *   one or two                           1
 *   three or more, on 1 or 2 machines    3, on both machines
 *   on 3 or 4 machines                   3, each on its own machine
 *   on 5 or more machines                5, each on its own machine
 *
 * The choice starts from the present voters and changes only for a strictly better one, so it cannot oscillate. A voter
 * remains a candidate while it is down, so a failure never reduces three voters to one.
 */
import type { NodeId } from "../../base/ids.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { machineOf } from "../../catalog/placement/machines.ts";
import { mayVote, stayingMembers } from "../../catalog/placement/members.ts";

export interface VoterFacts {
  /** The voters of the present Raft configuration. */
  readonly voters: readonly NodeId[];
  readonly leader: NodeId | undefined;
  /** Whether the node is responding. */
  readonly isActive: (node: NodeId) => boolean;
  /** Whether the node could start voting without delaying commits. */
  readonly isCaughtUp: (node: NodeId) => boolean;
}

type Voters = readonly MemberRecord[];
/** Compared element by element; lower is better. */
type Cost = readonly number[];

/** More voters slow down every commit. */
const maxChosenVoters = 5;

/** The members that should vote, in the order of `members`. Empty if none can, for the time being. */
export function chooseVoters(members: readonly MemberRecord[], facts: VoterFacts): readonly NodeId[] {
  const isPresent = ({ id }: MemberRecord) => facts.voters.includes(id);
  const candidates = stayingMembers(members).filter(
    (member) =>
      mayVote(member) && (isPresent(member) || (facts.isCaughtUp(member.id) && !(member.isAutomatic && member.away))),
  );
  const fixed = candidates.filter(({ isAutomatic }) => !isAutomatic);
  const automatic = candidates.filter(({ isAutomatic }) => isAutomatic);
  const costOf = costFunction(candidates, facts);
  const bestOf = (count: number): Voters => [
    ...fixed,
    ...cheapest(automatic, automatic.filter(isPresent), count - fixed.length, (some) => costOf([...fixed, ...some])),
  ];
  const usualCount = Math.max(3, fixed.length + 1 - (fixed.length % 2));
  let chosen = bestOf(usualCount <= candidates.length ? usualCount : Math.max(1, fixed.length));
  if (usualCount < maxChosenVoters && candidates.length >= maxChosenVoters) {
    const more = bestOf(maxChosenVoters);
    if (machinesThatMayFail(more) > machinesThatMayFail(chosen)) chosen = more;
  }
  return candidates.filter((member) => chosen.includes(member)).map(({ id }) => id);
}

/** The voters that the cluster will have once its members have changed to `members`. */
export function votersAfterChange(
  members: readonly MemberRecord[],
  present: readonly NodeId[],
  isActive: VoterFacts["isActive"],
): readonly NodeId[] {
  // A fixed voter counts even before it has caught up.
  const isCaughtUp = (node: NodeId) => isActive(node) || members.some((each) => each.id === node && !each.isAutomatic);
  return chooseVoters(members, { voters: present, leader: undefined, isActive, isCaughtUp });
}

function costFunction(candidates: Voters, { voters: present, leader, isActive }: VoterFacts): (voters: Voters) => Cost {
  // With three machines, a second vote on one of them would let it commit alone, and take the commits with it if it is
  // destroyed. With fewer, one machine has the majority anyway, so a live disk is worth more than an absent machine.
  const keepsMachinesApart = new Set(candidates.map(machineOf)).size >= 3;
  return (voters) => {
    const count = (test: (member: MemberRecord) => boolean) => voters.filter(test).length;
    const machineCrowding = crowding(voters.map(machineOf));
    return [
      keepsMachinesApart ? machineCrowding : 0,
      count(({ away }) => away),
      count(({ state }) => state === "draining"),
      machineCrowding,
      crowding(voters.map(({ zone }) => zone)),
      count(({ id }) => !present.includes(id)),
      // These only decide which of the present voters stay, so a short silence or an election moves no vote.
      count(({ id }) => present.includes(id) && !isActive(id)),
      count(({ id }) => id !== leader),
    ];
  };
}

/**
 * Picks `count` of `all`: adds to or takes from `start` until the number is right, then swaps while that lowers the
 * cost. Trying every subset would take too long in a large cluster.
 */
function cheapest(all: Voters, start: Voters, count: number, costOf: (some: Voters) => Cost): Voters {
  const best = (options: readonly Voters[]): Voters =>
    options
      .map((some) => ({ some, cost: costOf(some) }))
      .reduce((kept, other) => (isLower(other.cost, kept.cost) ? other : kept)).some;
  const plusOne = (some: Voters) => all.filter((member) => !some.includes(member)).map((member) => [...some, member]);
  const minusOne = (some: Voters) => some.map((_, index) => some.toSpliced(index, 1));
  let chosen = start;
  while (chosen.length < Math.min(count, all.length)) chosen = best(plusOne(chosen));
  while (chosen.length > count) chosen = best(minusOne(chosen));
  for (;;) {
    const next = best([chosen, ...minusOne(chosen).flatMap(plusOne)]);
    if (next === chosen) return chosen;
    chosen = next;
  }
}

function isLower(cost: Cost, other: Cost): boolean {
  const differences = cost.map((value, index) => value - (other[index] ?? 0));
  return (differences.find((difference) => difference !== 0) ?? 0) < 0;
}

/** The sum of the squared group sizes, which is lowest when the voters are spread evenly. */
function crowding(domains: readonly string[]): number {
  return groupSizes(domains).reduce((sum, size) => sum + size * size, 0);
}

/** How many further machines may fail, whichever they are, while a majority of `voters` remains. */
function machinesThatMayFail(voters: Voters): number {
  const sizes = groupSizes(voters.filter(({ away }) => !away).map(machineOf)).toSorted((one, other) => other - one);
  const leftWithout = (failed: number) => sizes.slice(failed).reduce((sum, size) => sum + size, 0);
  return sizes.filter((_, index) => 2 * leftWithout(index + 1) > voters.length).length;
}

function groupSizes(domains: readonly string[]): readonly number[] {
  return [...Map.groupBy(domains, (domain) => domain).values()].map(({ length }) => length);
}
