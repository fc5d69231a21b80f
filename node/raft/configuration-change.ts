/**
 * How one configuration becomes another (Raft §6), one step at a time:
 *
 *   voters stay:    {1 2 3}, learners {}  ──────────────────────────────────────────►  {1 2 3}, learners {4}
 *   voters change:  {1 2 3}  ──►  joint {1 2 4} with outgoing {1 2 3}  ──committed──►  {1 2 4}
 */
import type { NodeId } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { isJoint, membersOf } from "./configuration.ts";
import type { Configuration, DesiredMembers } from "./types.ts";

/** Whether the configuration, which is not joint, has exactly these members. */
export function hasMembers(current: Configuration, desired: DesiredMembers): boolean {
  return isSameSet(current.voters, desired.voters) && isSameSet(current.learners, desired.learners);
}

/** The first entry on the way to what is wanted: all of it where the voters stay, the joint one where they change. */
export function beginChange(current: Configuration, desired: DesiredMembers): Configuration {
  invariant(!isJoint(current), () => "a change begins in the middle of another");
  validateMembers(desired);
  const { voters, learners } = desired;
  if (isSameSet(current.voters, voters)) return { voters, outgoing: [], learners, learnersNext: [] };
  const isStillVoting = (node: NodeId) => current.voters.includes(node);
  return {
    voters,
    outgoing: current.voters,
    learners: learners.filter((node) => !isStillVoting(node)),
    learnersNext: learners.filter(isStillVoting),
  };
}

/** The last entry of a change, after which the outgoing voters do not count. */
export function leaveJoint(joint: Configuration): Configuration {
  invariant(isJoint(joint), () => "a change ends that did not begin");
  const { voters, learners, learnersNext } = joint;
  return { voters, outgoing: [], learners: [...learners, ...learnersNext], learnersNext: [] };
}

/** Whether `next` may follow `current` in a log, so that each quorum of the one meets each of the other. */
export function isValidTransition(current: Configuration, next: Configuration): boolean {
  // A node that starts blank knows no other yet.
  if (current.voters.length === 0) return true;
  if (isJoint(current)) return !isJoint(next) && isSameSet(current.voters, next.voters);
  return isSameSet(current.voters, isJoint(next) ? next.outgoing : next.voters);
}

function validateMembers({ voters, learners }: DesiredMembers): void {
  invariant(voters.length > 0, () => "members without voters are wanted");
  const all = [...voters, ...learners];
  const distinct = membersOf({ voters, outgoing: [], learners, learnersNext: [] });
  invariant(distinct.length === all.length, () => `a member is wanted twice: ${all.join(" ")}`);
}

function isSameSet(nodes: readonly NodeId[], others: readonly NodeId[]): boolean {
  return nodes.length === others.length && nodes.every((node) => others.includes(node));
}
