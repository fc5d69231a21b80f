/**
 * Computes and validates the steps of a Raft membership change. A change of voters goes through a joint configuration
 * (Raft §6):
 *
 *   same voters:    {1 2 3}, learners {}  ──────────────────────────────────────────►  {1 2 3}, learners {4}
 *   voters change:  {1 2 3}  ──►  joint {1 2 4} with outgoing {1 2 3}  ──committed──►  {1 2 4}
 */
import type { NodeId } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { isJoint, membersOf } from "./configuration.ts";
import type { Configuration, DesiredMembers } from "./types.ts";

/** Whether `current`, which must not be joint, has exactly the desired members. */
export function hasMembers(current: Configuration, desired: DesiredMembers): boolean {
  return isSameSet(current.voters, desired.voters) && isSameSet(current.learners, desired.learners);
}

/** The first configuration of a change: the final one if the voters are unchanged, otherwise the joint one. */
export function beginChange(current: Configuration, desired: DesiredMembers): Configuration {
  invariant(!isJoint(current), () => "a membership change started while another is in progress");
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

/** The final configuration of a joint change, in which the outgoing voters do not count. */
export function leaveJoint(joint: Configuration): Configuration {
  invariant(isJoint(joint), () => "cannot leave a configuration that is not joint");
  const { voters, learners, learnersNext } = joint;
  return { voters, outgoing: [], learners: [...learners, ...learnersNext], learnersNext: [] };
}

/** Whether `next` may follow `current` in a log: every quorum of `current` must overlap every quorum of `next`. */
export function isValidTransition(current: Configuration, next: Configuration): boolean {
  // A node that starts with an empty state has no configuration yet.
  if (current.voters.length === 0) return true;
  if (isJoint(current)) return !isJoint(next) && isSameSet(current.voters, next.voters);
  return isSameSet(current.voters, isJoint(next) ? next.outgoing : next.voters);
}

function validateMembers({ voters, learners }: DesiredMembers): void {
  invariant(voters.length > 0, () => "the desired members include no voter");
  const all = [...voters, ...learners];
  const distinct = membersOf({ voters, outgoing: [], learners, learnersNext: [] });
  invariant(distinct.length === all.length, () => `the desired members contain a duplicate: ${all.join(" ")}`);
}

function isSameSet(nodes: readonly NodeId[], others: readonly NodeId[]): boolean {
  return nodes.length === others.length && nodes.every((node) => others.includes(node));
}
