/** The Raft leader role: takes office, accepts proposals, advances the commit index and confirms linearizable reads. */

import { type LogIndex, logIndex, type NodeId } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { votersOf } from "./configuration.ts";
import { wakeIfBusy } from "./heartbeats.ts";
import { appendAsLeader } from "./leader-append.ts";
import { entryBytes } from "./log.ts";
import { continueChange, finishChange, trackMembers } from "./membership.ts";
import { isQuorum, reachedByQuorum } from "./quorum.ts";
import { type Read, ReadRounds } from "./read-index.ts";
import { sendAppends, sendCommit, sendHeartbeat } from "./replicate.ts";
import { setLeader } from "./roles.ts";
import { commitThrough, type LeaderState, type RaftState, send } from "./state.ts";
import { continueTransfer } from "./transfer.ts";
import type { RaftMessage } from "./types.ts";

/**
 * Takes office after a won election. Appends a no-op, because entries of earlier terms can only be committed together
 * with an entry of the current term (§8).
 */
export function becomeLeader(state: RaftState): void {
  const { options, log, nowMs } = state;
  invariant(state.role === "candidate" && state.lostAck === undefined, () => `${state.role} becomes leader`);
  state.role = "leader";
  state.votes = new Map();
  state.sawStaleCandidate = false;
  setLeader(state, options.id);
  const leaderState: LeaderState = {
    progress: new Map(),
    departing: [],
    reads: new ReadRounds(),
    electedMs: nowMs,
    heartbeatDueMs: nowMs + options.heartbeatMs,
    uncommittedBytes: log.bytesAfter(state.commitIndex),
    transfer: undefined,
    synced: { index: log.persisted, atMs: nowMs },
  };
  state.leaderState = leaderState;
  trackMembers(state, leaderState);
  appendAsLeader(state, leaderState, "noop", [new Uint8Array()]);
}

/** Appends all of the commands or none. If none, `Effects.refusedProposals` gives the reason. */
export function propose(state: RaftState, commands: readonly Uint8Array[], proposers: readonly NodeId[]): void {
  const { leaderState, options } = state;
  if (commands.length === 0) return;
  if (leaderState === undefined || leaderState.transfer !== undefined) {
    state.effects.refusedProposals = "not-leader";
    return;
  }
  let bytes = 0;
  for (const command of commands) bytes += command.byteLength;
  // When nothing is uncommitted, a command of any size is accepted.
  if (leaderState.uncommittedBytes > 0 && leaderState.uncommittedBytes + bytes > options.maxUncommittedBytes) {
    state.effects.refusedProposals = "too-many-uncommitted";
    return;
  }
  appendAsLeader(state, leaderState, "command", commands);
  for (const proposer of proposers) leaderState.progress.get(proposer)?.awaitCommit(state.log.last.index);
}

/** Runs at the end of each of the leader's steps: commits what a quorum has replicated, and sends what is due. */
export function finishLeaderStep(state: RaftState, leaderState: LeaderState): void {
  advanceCommit(state, leaderState);
  continueChange(state, leaderState);
  for (const [peer, progress] of leaderState.progress) sendAppends(state, peer, progress);
  advanceReads(state, leaderState);
  for (const [peer, progress] of leaderState.progress) sendCommit(state, peer, progress);
  continueTransfer(state, leaderState);
  finishChange(state, leaderState);
  wakeIfBusy(state, leaderState);
}

function advanceCommit(state: RaftState, leaderState: LeaderState): void {
  const { options, log, configurations, commitIndex } = state;
  if (commitIndex === log.last.index) return;
  const matchOf = (node: NodeId): LogIndex =>
    node === options.id ? log.persisted : (leaderState.progress.get(node)?.matchIndex ?? logIndex(0));
  const reached = logIndex(reachedByQuorum(configurations.current, matchOf));
  // An entry of an earlier term can be stored on a majority and still be overwritten (§5.4.2, figure 8).
  if (reached <= commitIndex || log.termAt(reached) !== state.term) return;
  for (const entry of log.between(logIndex(commitIndex + 1), reached))
    leaderState.uncommittedBytes -= entryBytes(entry);
  commitThrough(state, reached);
}

/** Registers a read for the next round. */
export function registerRead(state: RaftState, leaderState: LeaderState, read: Read): void {
  if (!leaderState.reads.add(read)) respondToRead(state, read, undefined);
}

/**
 * Handles a read forwarded by a follower. Responds at once if the leader and the sender form a quorum, as two of three
 * voters do.
 */
export function onReadIndexRequest(
  state: RaftState,
  leaderState: LeaderState,
  from: NodeId,
  { position }: Extract<RaftMessage, { type: "read-index-request" }>,
): void {
  const { options, configurations, commitIndex } = state;
  const read = { from, position };
  const isConfirmed = isQuorum(configurations.current, (node) => node === options.id || node === from);
  if (isConfirmed && hasCommittedInTerm(state)) respondToRead(state, read, commitIndex);
  else registerRead(state, leaderState, read);
}

/** Until an entry of the current term is committed, the commit index may lag behind that of earlier leaders (§8). */
function hasCommittedInTerm({ log, commitIndex, term }: RaftState): boolean {
  return log.termAt(commitIndex) === term;
}

function advanceReads(state: RaftState, leaderState: LeaderState): void {
  const { options, configurations, commitIndex } = state;
  const { reads, progress } = leaderState;
  if (!reads.isInFlight && !reads.isWaiting) return;
  const confirmedBy = (node: NodeId): number =>
    node === options.id ? reads.round : (progress.get(node)?.confirmedRound ?? 0);
  for (;;) {
    const confirmed = reads.takeConfirmed(reachedByQuorum(configurations.current, confirmedBy));
    for (const read of confirmed?.reads ?? []) respondToRead(state, read, confirmed?.readIndex);
    if (reads.isInFlight || !reads.isWaiting || !hasCommittedInTerm(state)) return;
    reads.startRound(commitIndex);
    for (const voter of votersOf(configurations.current)) {
      const voterProgress = progress.get(voter);
      if (voterProgress !== undefined) sendHeartbeat(state, leaderState, voter, voterProgress);
    }
  }
}

function respondToRead(state: RaftState, { from, position }: Read, readIndex: LogIndex | undefined): void {
  const { options, term, log, leaderState } = state;
  if (readIndex !== undefined) leaderState?.progress.get(from)?.awaitCommit(readIndex);
  if (from !== options.id)
    return send(state, from, { type: "read-index-response", term, position, readIndex, lastIndex: log.last.index });
  if (readIndex === undefined) state.effects.refuseRead(position);
  else state.effects.confirmRead(position, readIndex);
}
