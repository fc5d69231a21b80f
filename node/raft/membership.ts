/**
 * The leader's side of a change of members: one at a time, each configuration in force from its append on.
 *
 *   change-membership ──► simple entry ──────────────────committed──┐
 *                    └──► joint entry ──committed──► final entry ────committed──► nodes that left are told
 *                                    (by the leader of that time)       └──► a leader that left hands over
 *
 * While the configuration is joint, and until the final one is committed, the members of both are kept up to date: a
 * leader after this one may still need either of them.
 */
import type { NodeId } from "../base/ids.ts";
import { encodeConfiguration, isJoint, isVoter, membersOf } from "./configuration.ts";
import { beginChange, hasMembers, leaveJoint } from "./configuration-change.ts";
import { appendAsLeader } from "./leader-append.ts";
import { Progress } from "./progress.ts";
import { notifyRemoved } from "./replicate.ts";
import { becomeFollower } from "./roles.ts";
import { isActive, type LeaderState, type RaftState } from "./state.ts";
import { transferImmediately } from "./transfer.ts";
import type { Configuration, DesiredMembers, MembershipRefusal } from "./types.ts";

/**
 * A learner further behind than this, and than it catches up with in less than an election timeout, is not made a voter: a
 * group that must wait for it to commit would stand still.
 */
const maxLagEntries = 1_000;

/** Begins a change to the wanted members, or says why not. */
export function changeMembership(state: RaftState, desired: DesiredMembers): void {
  const { leaderState, configurations, effects } = state;
  if (leaderState === undefined) {
    effects.refusedMembership = "not-leader";
    return;
  }
  const { current } = configurations;
  effects.refusedMembership = checkChange(state, leaderState, desired);
  if (effects.refusedMembership !== undefined || hasMembers(current, desired)) return;
  appendConfiguration(state, leaderState, beginChange(current, desired));
}

function checkChange(
  state: RaftState,
  leaderState: LeaderState,
  desired: DesiredMembers,
): MembershipRefusal | undefined {
  const { current } = state.configurations;
  if (isJoint(current) || !isConfigurationCommitted(state)) return "change-under-way";
  if (hasMembers(current, desired)) return undefined;
  // Before an entry of the own term is committed, a change by an older leader may still come to light.
  if (leaderState.transfer !== undefined || state.log.termAt(state.commitIndex) !== state.term) return "too-early";
  const promoted = desired.voters.filter((voter) => !current.voters.includes(voter));
  return promoted.every((node) => isCaughtUp(state, leaderState, node)) ? undefined : "learner-behind";
}

function isCaughtUp(state: RaftState, leaderState: LeaderState, node: NodeId): boolean {
  const progress = leaderState.progress.get(node);
  if (progress === undefined || !isActive(state, progress) || progress.state !== "replicate") return false;
  const catchUpEntries = progress.catchUp.entriesWithin(state.options.electionTimeoutMs, state.nowMs);
  return state.log.last.index - progress.matchIndex <= Math.max(maxLagEntries, catchUpEntries);
}

/** Whether the newest configuration is committed. */
function isConfigurationCommitted({ configurations, commitIndex }: RaftState): boolean {
  return configurations.currentIndex <= commitIndex;
}

function appendConfiguration(state: RaftState, leaderState: LeaderState, next: Configuration): void {
  state.configurations.append(appendAsLeader(state, leaderState, "configuration", [encodeConfiguration(next)]));
  trackMembers(state, leaderState);
}

/** Sees to it that every node is kept up to date that is a member now, or was one by the last committed configuration. */
export function trackMembers(state: RaftState, leaderState: LeaderState): void {
  const { options, configurations, log, commitIndex } = state;
  const { progress } = leaderState;
  for (const member of configurations.since(commitIndex).flatMap(membersOf)) {
    if (member === options.id || progress.has(member)) continue;
    progress.set(member, new Progress({ nextIndex: log.last.index + 1, maxInflight: options.maxInflightAppends }));
  }
  const members = membersOf(configurations.current);
  leaderState.departing = [...progress.keys()].filter((node) => !members.includes(node));
}

/** Goes on with a change as far as the commit index allows; once per step, after that has moved. */
export function continueChange(state: RaftState, leaderState: LeaderState): void {
  const { current } = state.configurations;
  if (!isConfigurationCommitted(state)) return;
  // While leadership is handed over nothing is appended: the next leader sees to it.
  if (isJoint(current) && leaderState.transfer === undefined)
    appendConfiguration(state, leaderState, leaveJoint(current));
}

/** Once the change is committed: tells those that left, and forgets them; a leader that left hands over and steps down. */
export function finishChange(state: RaftState, leaderState: LeaderState): void {
  if (!isConfigurationCommitted(state)) return;
  for (const peer of leaderState.departing) {
    const progress = leaderState.progress.get(peer);
    if (progress !== undefined) notifyRemoved(state, leaderState, peer, progress);
    leaderState.progress.delete(peer);
  }
  leaderState.departing = [];
  if (isVoter(state.configurations.current, state.options.id)) return;
  // A leader without a vote first settles its log, for which it was elected.
  if (state.log.termAt(state.commitIndex) !== state.term) return;
  transferImmediately(state, leaderState);
  becomeFollower(state, state.term, undefined);
}
