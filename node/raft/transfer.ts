/**
 * Raft leadership transfer (dissertation §3.10). A leader hands over on request, when it is removed as a voter, or when
 * its disk stalls.
 */

import type { NodeId } from "../base/ids.ts";
import type { Progress } from "./progress.ts";
import { isActive, type LeaderState, type RaftState, send } from "./state.ts";

/**
 * Starts a transfer to `to` if this node leads. Otherwise forwards the request to the leader, without retries. Does
 * nothing if no leader is known.
 */
export function transferLeadership(state: RaftState, to: NodeId | undefined): void {
  const { leaderState, leader, term } = state;
  if (leaderState !== undefined) startTransfer(state, leaderState, to);
  else if (leader !== undefined) send(state, leader, { type: "transfer-request", term, to });
}

/**
 * Starts a transfer to `to`, or to the most up-to-date voter; does nothing if there is no such voter. The leader
 * refuses proposals, lets the target catch up, and sends `timeout-now`. It abandons the transfer after an election
 * timeout.
 */
export function startTransfer(state: RaftState, leaderState: LeaderState, to: NodeId | undefined): void {
  const target = to ?? mostUpToDateVoter(state, leaderState);
  if (target === undefined || target === leaderState.transfer?.to || !isEligibleTarget(state, leaderState, target))
    return;
  const deadlineMs = state.nowMs + state.options.electionTimeoutMs;
  leaderState.transfer = { to: target, deadlineMs, requestedMs: Number.NEGATIVE_INFINITY };
  // The target's connection may have been idle and lost an append. Probe now instead of at the next heartbeat.
  leaderState.progress.get(target)?.suspectLoss(state.log.last.index);
}

/** Sends `timeout-now` once the target has the whole log. Repeats it every heartbeat interval in case it is lost. */
export function continueTransfer(state: RaftState, leaderState: LeaderState): void {
  const { transfer } = leaderState;
  if (transfer === undefined) return;
  const isCaughtUp = leaderState.progress.get(transfer.to)?.matchIndex === state.log.last.index;
  if (!isCaughtUp || state.nowMs - transfer.requestedMs < state.options.heartbeatMs) return;
  transfer.requestedMs = state.nowMs;
  send(state, transfer.to, { type: "timeout-now", term: state.term });
}

/**
 * Hands over if this leader's disk has made no progress for a long time while a quorum kept committing. Heartbeats do
 * not wait for the disk, so the node would otherwise stay leader while it applies nothing and soon refuses all
 * proposals.
 */
export function transferIfDiskStalled(state: RaftState, leaderState: LeaderState): void {
  const { log, commitIndex, nowMs, options } = state;
  const isProgressing = log.persisted >= commitIndex || log.persisted > leaderState.synced.index;
  if (!isProgressing && nowMs - leaderState.synced.atMs < diskStallTimeouts * options.electionTimeoutMs) return;
  leaderState.synced = { index: log.persisted, atMs: nowMs };
  if (!isProgressing) startTransfer(state, leaderState, undefined);
}

/** Asks the most up-to-date voter to campaign at once. For a leader that steps down without waiting for a successor. */
export function transferImmediately(state: RaftState, leaderState: LeaderState): void {
  const wasRequested = leaderState.transfer !== undefined && Number.isFinite(leaderState.transfer.requestedMs);
  const successor = wasRequested ? undefined : mostUpToDateVoter(state, leaderState);
  if (successor !== undefined) send(state, successor, { type: "timeout-now", term: state.term });
}

function isEligibleTarget(state: RaftState, leaderState: LeaderState, node: NodeId): boolean {
  return state.configurations.current.voters.includes(node) && leaderState.progress.has(node);
}

function mostUpToDateVoter(state: RaftState, leaderState: LeaderState): NodeId | undefined {
  const candidates = [...leaderState.progress].filter(([node]) => isEligibleTarget(state, leaderState, node));
  const alive = candidates.filter(([, progress]) => isActive(state, progress));
  let best: [NodeId, Progress] | undefined;
  for (const candidate of alive.length > 0 ? alive : candidates)
    if (best === undefined || candidate[1].matchIndex > best[1].matchIndex) best = candidate;
  return best?.[0];
}

/**
 * The stall threshold, in election timeouts. It exceeds the write latency of a busy disk, because a transfer briefly
 * blocks all proposals.
 */
const diskStallTimeouts = 10;
