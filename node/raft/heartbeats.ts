/**
 * The Raft leader's timer: sends heartbeats, and steps down if a quorum stops responding.
 *
 *   busy or silent follower    H H H H H H H H H H H H H H H H H H H H H     H: heartbeat, needs a response
 *   idle follower              H         n         n         n         H     n: commit notice, no response
 *
 * A notice resets a follower's election timer just as a heartbeat does, so followers detect a failed leader equally
 * fast when idle and under load. An idle leader takes longer to detect that it is cut off. It compensates by
 * transferring leadership when it steps down.
 */
import type { NodeId } from "../base/ids.ts";
import type { Progress } from "./progress.ts";
import { isQuorum } from "./quorum.ts";
import { isFullyReplicated, sendCommitNotice, sendHeartbeat } from "./replicate.ts";
import { becomeFollower } from "./roles.ts";
import { type LeaderState, type RaftState, send } from "./state.ts";
import { transferIfDiskStalled } from "./transfer.ts";
import type { RaftOptions } from "./types.ts";

/** An idle follower gets a heartbeat, instead of a notice, once in this many idle intervals. */
const idleIntervalsPerHeartbeat = 4;

/** Steps down if no quorum has responded for an election timeout; otherwise sends the heartbeats that are due. */
export function onHeartbeatTick(state: RaftState, leaderState: LeaderState): void {
  const { nowMs, options } = state;
  // CheckQuorum (dissertation §6.2): a leader that is cut off must not keep its followers' clients waiting.
  if (!isQuorum(state.configurations.current, (node) => isRecentlyActive(state, leaderState, node)))
    return stepDown(state, leaderState);
  if (leaderState.transfer !== undefined && nowMs >= leaderState.transfer.deadlineMs) leaderState.transfer = undefined;
  transferIfDiskStalled(state, leaderState);
  const idleMs = idleIntervalMs(options);
  // To minimize wake-ups, serve all idle followers in one tick, at a multiple of the idle interval, when the node's
  // other timers also fire.
  let nextTickMs = Math.max(idleMs - (nowMs % idleMs), options.heartbeatMs);
  for (const progress of leaderState.progress.values()) {
    // Start a new round, so that a response shows whether its heartbeat was sent after the last append.
    if (progress.lastAppendRound === leaderState.reads.round) leaderState.reads.nextRound();
    if (!isIdle(state, leaderState, progress)) nextTickMs = options.heartbeatMs;
  }
  leaderState.progress.forEach((progress, peer) => {
    if (!isIdle(state, leaderState, progress)) {
      if (nowMs - progress.lastHeartbeatMs + nextTickMs > options.heartbeatMs)
        sendHeartbeat(state, leaderState, peer, progress);
    } else if (nowMs - Math.max(progress.lastHeartbeatMs, progress.lastNoticeMs) + nextTickMs > idleMs)
      sendIdleKeepAlive(state, leaderState, peer, progress);
  });
  leaderState.heartbeatDueMs = nowMs + nextTickMs;
}

/** Brings the next heartbeat forward if it was scheduled while the leader was idle and work has arrived since. */
export function wakeIfBusy(state: RaftState, leaderState: LeaderState): void {
  const soonMs = state.nowMs + state.options.heartbeatMs;
  if (leaderState.heartbeatDueMs <= soonMs) return;
  for (const progress of leaderState.progress.values())
    if (!isFullyReplicated(state, leaderState, progress)) leaderState.heartbeatDueMs = soonMs;
}

/**
 * The interval between messages to an idle follower. A message can be a whole interval late without causing an
 * election.
 */
function idleIntervalMs({ heartbeatMs, electionTimeoutMs }: RaftOptions): number {
  return heartbeatMs * Math.max(1, Math.floor(electionTimeoutMs / 2 / heartbeatMs));
}

/** Whether the follower is fully replicated and has no heartbeat to respond to. */
function isIdle(state: RaftState, leaderState: LeaderState, progress: Progress): boolean {
  const hasResponded = progress.state === "replicate" && progress.lastResponseMs >= progress.lastHeartbeatMs;
  return hasResponded && isFullyReplicated(state, leaderState, progress);
}

function sendIdleKeepAlive(state: RaftState, leaderState: LeaderState, peer: NodeId, progress: Progress): void {
  const heartbeatEveryMs = idleIntervalsPerHeartbeat * idleIntervalMs(state.options);
  const isHeartbeatDue =
    Math.floor(state.nowMs / heartbeatEveryMs) > Math.floor(progress.lastHeartbeatMs / heartbeatEveryMs);
  if (isHeartbeatDue) return sendHeartbeat(state, leaderState, peer, progress);
  progress.lastNoticeMs = state.nowMs;
  sendCommitNotice(state, peer, progress);
}

/** Judged at the time the tick was due, so that a late tick on this node does not count against the follower. */
function isRecentlyActive({ options }: RaftState, leaderState: LeaderState, node: NodeId): boolean {
  if (node === options.id) return true;
  const silentSinceMs = leaderState.progress.get(node)?.silentSinceMs ?? Number.NEGATIVE_INFINITY;
  return leaderState.heartbeatDueMs - Math.max(leaderState.electedMs, silentSinceMs) < options.electionTimeoutMs;
}

/**
 * Steps down and sends `timeout-now` to one silent voter. Silent voters may still receive from this node, and would
 * otherwise wait for another election timeout. A responsive voter is not chosen: it may be in the same partition as
 * this node, and would raise its term for nothing.
 */
function stepDown(state: RaftState, leaderState: LeaderState): void {
  const lastResponseOf = (node: NodeId): number =>
    leaderState.progress.get(node)?.lastResponseMs ?? Number.NEGATIVE_INFINITY;
  const silent = state.configurations.current.voters.filter((voter) => !isRecentlyActive(state, leaderState, voter));
  const successor = silent.find((voter) => silent.every((other) => lastResponseOf(voter) >= lastResponseOf(other)));
  if (successor !== undefined) send(state, successor, { type: "timeout-now", term: state.term });
  becomeFollower(state, state.term, undefined);
}
