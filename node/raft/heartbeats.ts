/**
 * The leader's timer: heartbeats, and the check that a quorum still answers them.
 *
 *   a follower that is busy or silent    H H H H H H H H H H H H H H H H H H H H H     H: heartbeat, answered
 *   a follower at rest                   H         n         n         n         H     n: commit notice, not answered
 *
 * A notice holds off a follower's election as a heartbeat does, so the loss of the leader is noticed as soon at rest as under load.
 * A leader at rest takes longer to notice that it hears nobody. It makes up for that by handing over as it steps down.
 */
import type { NodeId } from "../base/ids.ts";
import type { Progress } from "./progress.ts";
import { isQuorum } from "./quorum.ts";
import { isFullyReplicated, sendCommitNotice, sendHeartbeat } from "./replicate.ts";
import { becomeFollower } from "./roles.ts";
import { type LeaderState, type RaftState, send } from "./state.ts";
import { transferIfDiskStalled } from "./transfer.ts";
import type { RaftOptions } from "./types.ts";

/** A follower at rest is asked for an answer once in so many rests. */
const idleIntervalsPerHeartbeat = 4;

/** Steps down when no quorum has answered for an election timeout, otherwise sends the heartbeats that are due. */
export function onHeartbeatTick(state: RaftState, leaderState: LeaderState): void {
  const { nowMs, options } = state;
  // CheckQuorum (dissertation §6.2): a leader that is cut off must not keep its followers' clients waiting.
  if (!isQuorum(state.configurations.current, (node) => isRecentlyActive(state, leaderState, node)))
    return stepDown(state, leaderState);
  if (leaderState.transfer !== undefined && nowMs >= leaderState.transfer.deadlineMs) leaderState.transfer = undefined;
  transferIfDiskStalled(state, leaderState);
  const idleMs = idleIntervalMs(options);
  // All at the same time, so that this node rests as well; and on a multiple of the rest, where the node's other timers fall.
  let nextTickMs = Math.max(idleMs - (nowMs % idleMs), options.heartbeatMs);
  for (const progress of leaderState.progress.values()) {
    // An answer to a heartbeat must say whether that left after the last append.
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

/** What is under way does not wait for a heartbeat that was put off while nothing was. */
export function wakeIfBusy(state: RaftState, leaderState: LeaderState): void {
  const soonMs = state.nowMs + state.options.heartbeatMs;
  if (leaderState.heartbeatDueMs <= soonMs) return;
  for (const progress of leaderState.progress.values())
    if (!isFullyReplicated(state, leaderState, progress)) leaderState.heartbeatDueMs = soonMs;
}

/** How far apart messages may be while nothing happens: one may then be as late again before a follower stands for election. */
function idleIntervalMs({ heartbeatMs, electionTimeoutMs }: RaftOptions): number {
  return heartbeatMs * Math.max(1, Math.floor(electionTimeoutMs / 2 / heartbeatMs));
}

/** Whether the follower lacks nothing and owes no answer. */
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

/** As of when this tick was due: the time by which it is late is this node's own silence. */
function isRecentlyActive({ options }: RaftState, leaderState: LeaderState, node: NodeId): boolean {
  if (node === options.id) return true;
  const silentSinceMs = leaderState.progress.get(node)?.silentSinceMs ?? Number.NEGATIVE_INFINITY;
  return leaderState.heartbeatDueMs - Math.max(leaderState.electedMs, silentSinceMs) < options.electionTimeoutMs;
}

/**
 * Silent voters may still hear this node, and would wait another election timeout. One of them is asked to stand at once; not one that
 * answers, since it may be cut off with this node, and would raise its term in vain.
 */
function stepDown(state: RaftState, leaderState: LeaderState): void {
  const lastResponseOf = (node: NodeId): number =>
    leaderState.progress.get(node)?.lastResponseMs ?? Number.NEGATIVE_INFINITY;
  const silent = state.configurations.current.voters.filter((voter) => !isRecentlyActive(state, leaderState, voter));
  const successor = silent.find((voter) => silent.every((other) => lastResponseOf(voter) >= lastResponseOf(other)));
  if (successor !== undefined) send(state, successor, { type: "timeout-now", term: state.term });
  becomeFollower(state, state.term, undefined);
}
