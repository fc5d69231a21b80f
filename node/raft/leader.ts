import { type LogIndex, logIndex, type NodeId } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { votersOf } from "./configuration.ts";
import { endRestIfBusy } from "./heartbeats.ts";
import { entryBytes } from "./log.ts";
import { continueChange, endChange, followMembers } from "./membership.ts";
import { appendOwn } from "./own-entries.ts";
import { isQuorum, reachedByQuorum } from "./quorum.ts";
import { type Read, ReadRounds } from "./read-index.ts";
import { sendAppends, sendCommit, sendHeartbeat } from "./replicate.ts";
import { setLeader } from "./roles.ts";
import { commitThrough, type Leading, type RaftState, send } from "./state.ts";
import { continueTransfer } from "./transfer.ts";
import type { RaftMessage } from "./types.ts";

/** A quorum voted: lead, and append an entry of the own term, without which nothing older may be committed (§8). */
export function becomeLeader(state: RaftState): void {
  const { options, log, nowMs } = state;
  invariant(state.role === "candidate" && state.doubt === undefined, () => `${state.role} becomes leader`);
  state.role = "leader";
  state.votes = new Map();
  state.isCalledUpon = false;
  setLeader(state, options.id);
  const leading: Leading = {
    progress: new Map(),
    departing: [],
    reads: new ReadRounds(),
    electedMs: nowMs,
    heartbeatDueMs: nowMs + options.heartbeatMs,
    uncommittedBytes: log.bytesAfter(state.commitIndex),
    transfer: undefined,
    synced: { index: log.persisted, atMs: nowMs },
  };
  state.leading = leading;
  followMembers(state, leading);
  appendOwn(state, leading, "noop", [new Uint8Array()]);
}

/** Appends commands, all or none; the reason when none. */
export function propose(state: RaftState, commands: readonly Uint8Array[], proposers: readonly NodeId[]): void {
  const { leading, options } = state;
  if (commands.length === 0) return;
  if (leading === undefined || leading.transfer !== undefined) {
    state.effects.refusedProposals = "not-leader";
    return;
  }
  let bytes = 0;
  for (const command of commands) bytes += command.byteLength;
  // When nothing is uncommitted, a command of any size is accepted.
  if (leading.uncommittedBytes > 0 && leading.uncommittedBytes + bytes > options.maxUncommittedBytes) {
    state.effects.refusedProposals = "too-many-uncommitted";
    return;
  }
  appendOwn(state, leading, "command", commands);
  for (const proposer of proposers) leading.progress.get(proposer)?.awaitCommit(state.log.last.index);
}

/** Ends each step of a leader: commits what a quorum has, and sends what is due. */
export function lead(state: RaftState, leading: Leading): void {
  advanceCommit(state, leading);
  continueChange(state, leading);
  for (const [peer, progress] of leading.progress) sendAppends(state, peer, progress);
  advanceReads(state, leading);
  for (const [peer, progress] of leading.progress) sendCommit(state, peer, progress);
  continueTransfer(state, leading);
  endChange(state, leading);
  endRestIfBusy(state, leading);
}

function advanceCommit(state: RaftState, leading: Leading): void {
  const { options, log, configurations, commitIndex } = state;
  if (commitIndex === log.last.index) return;
  const matchOf = (node: NodeId): LogIndex =>
    node === options.id ? log.persisted : (leading.progress.get(node)?.matchIndex ?? logIndex(0));
  const reached = logIndex(reachedByQuorum(configurations.current, matchOf));
  // An entry of an older term may sit on a majority and still be overwritten (§5.4.2, figure 8).
  if (reached <= commitIndex || log.termAt(reached) !== state.term) return;
  for (const entry of log.between(logIndex(commitIndex + 1), reached)) leading.uncommittedBytes -= entryBytes(entry);
  commitThrough(state, reached);
}

/** Registers a read for the next round. */
export function registerRead(state: RaftState, leading: Leading, read: Read): void {
  if (!leading.reads.add(read)) answerRead(state, read, undefined);
}

/** Another node's read: answered at once where the question itself completes a quorum, which it does among three voters. */
export function onReadIndexRequest(
  state: RaftState,
  leading: Leading,
  from: NodeId,
  { position }: Extract<RaftMessage, { type: "read-index-request" }>,
): void {
  const { options, configurations, commitIndex } = state;
  const read = { from, position };
  const isConfirmed = isQuorum(configurations.current, (node) => node === options.id || node === from);
  if (isConfirmed && knowsCommitted(state)) answerRead(state, read, commitIndex);
  else registerRead(state, leading, read);
}

/** Before an entry of the own term is committed, the commit index may lag behind what older leaders committed (§8). */
function knowsCommitted({ log, commitIndex, term }: RaftState): boolean {
  return log.termAt(commitIndex) === term;
}

function advanceReads(state: RaftState, leading: Leading): void {
  const { options, configurations, commitIndex } = state;
  const { reads, progress } = leading;
  if (!reads.isUnderWay && !reads.isWaiting) return;
  const confirmedBy = (node: NodeId): number =>
    node === options.id ? reads.round : (progress.get(node)?.confirmedRound ?? 0);
  for (;;) {
    const confirmed = reads.confirmed(reachedByQuorum(configurations.current, confirmedBy));
    for (const read of confirmed?.reads ?? []) answerRead(state, read, confirmed?.readIndex);
    if (reads.isUnderWay || !reads.isWaiting || !knowsCommitted(state)) return;
    reads.begin(commitIndex);
    for (const voter of votersOf(configurations.current)) {
      const each = progress.get(voter);
      if (each !== undefined) sendHeartbeat(state, leading, voter, each);
    }
  }
}

function answerRead(state: RaftState, { from, position }: Read, readIndex: LogIndex | undefined): void {
  const { options, term, log, leading } = state;
  if (readIndex !== undefined) leading?.progress.get(from)?.awaitCommit(readIndex);
  if (from !== options.id)
    return send(state, from, { type: "read-index-response", term, position, readIndex, lastIndex: log.last.index });
  if (readIndex === undefined) state.effects.refuseRead(position);
  else state.effects.confirmRead(position, readIndex);
}
