/**
 * The leader's side of a Raft membership change. Only one change runs at a time, and each configuration takes effect
 * when it is appended.
 *
 *   change-membership ──► simple entry ──────────────────committed──┐
 *                    └──► joint entry ──committed──► final entry ────committed──► removed nodes are notified
 *                                    (by whichever node leads then)     └──► a removed leader hands over
 *
 * Until the final configuration is committed, the leader replicates to both the old and the new members, because the
 * next leader may need either set.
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
 * A learner is promoted only if it lags by at most this many entries, or by no more than it can catch up in one
 * election timeout. Otherwise commits could stall while they wait for the new voter.
 */
const maxLagEntries = 1_000;

/** Starts a change to the desired members, or sets `Effects.refusedMembership` to the reason why it cannot. */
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
  // Until an entry of the current term is committed, an earlier leader's unfinished change may still reappear.
  if (leaderState.transfer !== undefined || state.log.termAt(state.commitIndex) !== state.term) return "too-early";
  const promoted = desired.voters.filter((voter) => !current.voters.includes(voter));
  return promoted.every((node) => isCaughtUp(state, leaderState, node)) ? undefined : "learner-behind";
}

/** Whether the learner may be promoted. */
export function isCaughtUp(state: RaftState, leaderState: LeaderState, node: NodeId): boolean {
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

/** Ensures that the leader replicates to every member of the last committed configuration and of all later ones. */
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

/**
 * Appends the final configuration once the joint one is committed. Called once per step, after the commit index has
 * advanced.
 */
export function continueChange(state: RaftState, leaderState: LeaderState): void {
  const { current } = state.configurations;
  if (!isConfigurationCommitted(state)) return;
  // Nothing is appended during a leadership transfer; the next leader finishes the change.
  if (isJoint(current) && leaderState.transfer === undefined)
    appendConfiguration(state, leaderState, leaveJoint(current));
}

/**
 * Once the change is committed, notifies the removed nodes and stops tracking them. A leader that is no longer a voter
 * hands over and steps down.
 */
export function finishChange(state: RaftState, leaderState: LeaderState): void {
  if (!isConfigurationCommitted(state)) return;
  for (const peer of leaderState.departing) {
    const progress = leaderState.progress.get(peer);
    if (progress !== undefined) notifyRemoved(state, leaderState, peer, progress);
    leaderState.progress.delete(peer);
  }
  leaderState.departing = [];
  if (isVoter(state.configurations.current, state.options.id)) return;
  // A leader that is not a voter was elected to get its log committed, so it does that first.
  if (state.log.termAt(state.commitIndex) !== state.term) return;
  transferImmediately(state, leaderState);
  becomeFollower(state, state.term, undefined);
}
