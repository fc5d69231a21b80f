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
import { isSettled, sendHeartbeat, sendNotice } from "./replicate.ts";
import { becomeFollower } from "./roles.ts";
import { type Leading, type RaftState, send } from "./state.ts";
import { giveWayIfOutrun } from "./transfer.ts";
import type { RaftOptions } from "./types.ts";

/** A follower at rest is asked for an answer once in so many rests. */
const restsPerAnswer = 4;

/** Steps down when no quorum has answered for an election timeout, otherwise sends the heartbeats that are due. */
export function beat(state: RaftState, leading: Leading): void {
  const { nowMs, options } = state;
  // CheckQuorum (dissertation §6.2): a leader that is cut off must not keep its followers' clients waiting.
  if (!isQuorum(state.configurations.current, (node) => isHeard(state, leading, node))) return stepDown(state, leading);
  if (leading.transfer !== undefined && nowMs >= leading.transfer.deadlineMs) leading.transfer = undefined;
  giveWayIfOutrun(state, leading);
  const restingMs = restMs(options);
  // All at the same time, so that this node rests as well; and on a multiple of the rest, where the node's other timers fall.
  let pauseMs = Math.max(restingMs - (nowMs % restingMs), options.heartbeatMs);
  for (const progress of leading.progress.values()) {
    // An answer to a heartbeat must say whether that left after the last append.
    if (progress.lastAppendRound === leading.reads.round) leading.reads.count();
    if (!isResting(state, leading, progress)) pauseMs = options.heartbeatMs;
  }
  leading.progress.forEach((progress, peer) => {
    if (!isResting(state, leading, progress)) {
      if (nowMs - progress.heartbeatMs + pauseMs > options.heartbeatMs) sendHeartbeat(state, leading, peer, progress);
    } else if (nowMs - Math.max(progress.heartbeatMs, progress.noticeMs) + pauseMs > restingMs)
      keepResting(state, leading, peer, progress);
  });
  leading.heartbeatDueMs = nowMs + pauseMs;
}

/** What is under way does not wait for a heartbeat that was put off while nothing was. */
export function endRestIfBusy(state: RaftState, leading: Leading): void {
  const soonMs = state.nowMs + state.options.heartbeatMs;
  if (leading.heartbeatDueMs <= soonMs) return;
  for (const progress of leading.progress.values())
    if (!isSettled(state, leading, progress)) leading.heartbeatDueMs = soonMs;
}

/** How far apart messages may be while nothing happens: one may then be as late again before a follower stands for election. */
function restMs({ heartbeatMs, electionTimeoutMs }: RaftOptions): number {
  return heartbeatMs * Math.max(1, Math.floor(electionTimeoutMs / 2 / heartbeatMs));
}

/** Whether the follower lacks nothing and owes no answer. */
function isResting(state: RaftState, leading: Leading, progress: Progress): boolean {
  const owesNothing = progress.state === "replicate" && progress.heardMs >= progress.heartbeatMs;
  return owesNothing && isSettled(state, leading, progress);
}

function keepResting(state: RaftState, leading: Leading, peer: NodeId, progress: Progress): void {
  const answerEveryMs = restsPerAnswer * restMs(state.options);
  const isAnswerDue = Math.floor(state.nowMs / answerEveryMs) > Math.floor(progress.heartbeatMs / answerEveryMs);
  if (isAnswerDue) return sendHeartbeat(state, leading, peer, progress);
  progress.noticeMs = state.nowMs;
  sendNotice(state, peer, progress);
}

/** As of when this tick was due: the time by which it is late is this node's own silence. */
function isHeard({ options }: RaftState, leading: Leading, node: NodeId): boolean {
  if (node === options.id) return true;
  const silentSinceMs = leading.progress.get(node)?.silentSinceMs ?? Number.NEGATIVE_INFINITY;
  return leading.heartbeatDueMs - Math.max(leading.electedMs, silentSinceMs) < options.electionTimeoutMs;
}

/**
 * Silent voters may still hear this node, and would wait another election timeout. One of them is asked to stand at once; not one that
 * answers, since it may be cut off with this node, and would raise its term in vain.
 */
function stepDown(state: RaftState, leading: Leading): void {
  const heardMs = (node: NodeId): number => leading.progress.get(node)?.heardMs ?? Number.NEGATIVE_INFINITY;
  const silent = state.configurations.current.voters.filter((voter) => !isHeard(state, leading, voter));
  const heir = silent.find((voter) => silent.every((other) => heardMs(voter) >= heardMs(other)));
  if (heir !== undefined) send(state, heir, { type: "timeout-now", term: state.term });
  becomeFollower(state, state.term, undefined);
}
