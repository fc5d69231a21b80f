import type { NodeId } from "../base/ids.ts";
import type { Progress } from "./progress.ts";
import { isActive, type LeaderState, type RaftState, send } from "./state.ts";

/** Leadership shall go to `to`: begun here, or asked of the leader, once; where none is known, nothing happens. */
export function transferLeadership(state: RaftState, to: NodeId | undefined): void {
  const { leaderState, leader, term } = state;
  if (leaderState !== undefined) startTransfer(state, leaderState, to);
  else if (leader !== undefined) send(state, leader, { type: "transfer-request", term, to });
}

/**
 * Begins to hand leadership to `to`, or to the voter that is furthest (dissertation §3.10): no proposals any more, the
 * target catches up, `timeout-now`; given up after an election timeout. Does nothing when there is no such voter.
 */
export function startTransfer(state: RaftState, leaderState: LeaderState, to: NodeId | undefined): void {
  const target = to ?? mostUpToDateVoter(state, leaderState);
  if (target === undefined || target === leaderState.transfer?.to || !isEligibleTarget(state, leaderState, target))
    return;
  const deadlineMs = state.nowMs + state.options.electionTimeoutMs;
  leaderState.transfer = { to: target, deadlineMs, requestedMs: Number.NEGATIVE_INFINITY };
  // Its connection may have been idle, and an append under way lost: find out now rather than at the next heartbeat.
  leaderState.progress.get(target)?.suspectLoss(state.log.last.index);
}

/** Asks the target to stand for election once it holds the whole log; again each heartbeat, for the message may be lost. */
export function continueTransfer(state: RaftState, leaderState: LeaderState): void {
  const { transfer } = leaderState;
  if (transfer === undefined) return;
  const isCaughtUp = leaderState.progress.get(transfer.to)?.matchIndex === state.log.last.index;
  if (!isCaughtUp || state.nowMs - transfer.requestedMs < state.options.heartbeatMs) return;
  transfer.requestedMs = state.nowMs;
  send(state, transfer.to, { type: "timeout-now", term: state.term });
}

/**
 * Hands over where a quorum has gone on for long without this leader's disk. Nothing else would end its term, because its heartbeats wait
 * for no disk, while this node applies nothing and soon takes no more proposals.
 */
export function transferIfDiskStalled(state: RaftState, leaderState: LeaderState): void {
  const { log, commitIndex, nowMs, options } = state;
  const isProgressing = log.persisted >= commitIndex || log.persisted > leaderState.synced.index;
  if (!isProgressing && nowMs - leaderState.synced.atMs < diskStallTimeouts * options.electionTimeoutMs) return;
  leaderState.synced = { index: log.persisted, atMs: nowMs };
  if (!isProgressing) startTransfer(state, leaderState, undefined);
}

/** Lets the voter that is furthest stand for election now, for this leader goes without waiting for any. */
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

/** In election timeouts: longer than a busy disk takes for a write, for a transfer stops all proposals for a moment. */
const diskStallTimeouts = 10;
