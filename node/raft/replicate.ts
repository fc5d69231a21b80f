/**
 * The leader's side of Raft log replication: sends appends, heartbeats and commit notices to each follower, and handles
 * the responses. What is sent depends on where the needed entries are:
 *
 *   in memory ──► append-request      trimmed ──► install-snapshot-request
 *   on disk   ──► load ──► entries-loaded ──► append-request
 */
import { type LogIndex, logIndex, type NodeId, type Term, term } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import type { Progress } from "./progress.ts";
import { becomeFollower } from "./roles.ts";
import { type LeaderState, type RaftState, send } from "./state.ts";
import type { Entry, RaftMessage } from "./types.ts";

type Message<Type extends RaftMessage["type"]> = Extract<RaftMessage, { type: Type }>;

/** Sends as many appends as the follower's window allows. */
export function sendAppends(state: RaftState, peer: NodeId, progress: Progress): void {
  const { log, options, nowMs } = state;
  if (progress.state === "snapshot") {
    if (nowMs - progress.lastAppendMs >= options.electionTimeoutMs) requestSnapshot(state, peer, progress);
    return;
  }
  while (progress.canSend(log.last.index)) {
    if (progress.nextIndex <= log.base.index) return requestSnapshot(state, peer, progress);
    const entries = progress.isWindowFull ? [] : log.slice(progress.nextIndex, options.maxAppendBytes);
    if (entries === undefined) return load(state, peer, progress);
    sendAppend(state, peer, progress, entries);
  }
}

function sendAppend(state: RaftState, peer: NodeId, progress: Progress, entries: readonly Entry[]): void {
  const { log, commitIndex, nowMs } = state;
  const previous = log.positionAt(logIndex(progress.nextIndex - 1));
  send(state, peer, { type: "append-request", term: state.term, previous, entries, commitIndex });
  recordSentCommit(progress, Math.min(commitIndex, previous.index + entries.length));
  progress.onAppendSent(entries.length, nowMs, state.leaderState?.reads.round ?? 0);
}

function requestSnapshot(state: RaftState, peer: NodeId, progress: Progress): void {
  send(state, peer, { type: "install-snapshot-request", term: state.term, snapshot: state.log.base });
  progress.awaitSnapshot(state.nowMs);
}

function load(state: RaftState, peer: NodeId, progress: Progress): void {
  progress.startLoad(progress.nextIndex, state.nowMs);
  state.effects.load(peer, progress.nextIndex, state.options.maxAppendBytes);
}

/** Sends entries that were loaded from disk. Ignores them if they do not match the pending load or the current log. */
export function onEntriesLoaded(
  state: RaftState,
  leaderState: LeaderState,
  to: NodeId,
  entries: readonly Entry[],
): void {
  const progress = leaderState.progress.get(to);
  const first = entries[0];
  if (progress?.load === undefined || first === undefined || first.index !== progress.load.from) return;
  const matchesLog = entries.every(
    (entry, offset) => entry.index === first.index + offset && state.log.termAt(entry.index) === entry.term,
  );
  if (!matchesLog) return;
  progress.finishLoad();
  const isWanted = progress.nextIndex === first.index && first.index > state.log.base.index;
  if (isWanted && progress.canSend(state.log.last.index)) sendAppend(state, to, progress, entries);
}

export function onAppendResponse(
  state: RaftState,
  leaderState: LeaderState,
  from: NodeId,
  { result }: Message<"append-response">,
): void {
  const progress = leaderState.progress.get(from);
  if (progress === undefined) return;
  const { log } = state;
  progress.onResponse(state.nowMs);
  switch (result.type) {
    case "matched":
      // The follower has a snapshot with entries that a later leader committed, so this leader has been superseded.
      if (result.matchIndex > log.last.index) return becomeFollower(state, state.term, undefined);
      progress.onMatched(result.matchIndex, log.base.index);
      progress.catchUp.onMatched(progress.matchIndex, log.last.index, state.nowMs);
      return;
    case "rejected": {
      // Both sides skip whole terms, so a long divergence costs a round trip per term, not per entry (§5.3).
      const guess = log.findConflictByTerm(result.hint)?.index ?? logIndex(log.base.index - 1);
      progress.onRejected(result.previousIndex, guess, result.hint.index);
      return;
    }
  }
}

export function onHeartbeatResponse(
  state: RaftState,
  leaderState: LeaderState,
  from: NodeId,
  { round }: Message<"heartbeat-response">,
): void {
  const progress = leaderState.progress.get(from);
  if (progress === undefined) return;
  const { nowMs, log, options } = state;
  invariant(
    round <= leaderState.reads.round,
    () => `${from} responded to round ${round}, but the newest is ${leaderState.reads.round}`,
  );
  progress.onResponse(nowMs);
  progress.confirmedRound = Math.max(progress.confirmedRound, round);
  if (progress.load !== undefined && nowMs - progress.load.requestedMs >= options.electionTimeoutMs)
    progress.finishLoad();
  progress.onHeartbeatResponse(round, nowMs, options.heartbeatMs, log.last.index);
}

/** Sends a heartbeat with the index that the follower may commit and the newest read round. */
export function sendHeartbeat(state: RaftState, leaderState: LeaderState, peer: NodeId, progress: Progress): void {
  const { commitIndex, commitTerm } = followerCommit(state, progress);
  recordSentCommit(progress, commitIndex);
  progress.lastHeartbeatMs = state.nowMs;
  progress.onRequestSent(state.nowMs);
  send(state, peer, {
    type: "heartbeat-request",
    term: state.term,
    commitIndex,
    commitTerm,
    round: leaderState.reads.round,
  });
}

/**
 * Sends the new commit index if the follower is waiting for it and no other message of this step carried it. Other
 * followers get it with the next append or heartbeat. They do not count as idle, so that takes at most `heartbeatMs`.
 */
export function sendCommit(state: RaftState, peer: NodeId, progress: Progress): void {
  if (progress.isAwaitingCommit && followerCommit(state, progress).commitIndex > progress.sentCommit)
    sendCommitNotice(state, peer, progress);
}

/** Sends the index that the follower may commit. The notice also serves as a keep-alive, and gets no response. */
export function sendCommitNotice(state: RaftState, peer: NodeId, progress: Progress): void {
  const { commitIndex, commitTerm } = followerCommit(state, progress);
  recordSentCommit(progress, commitIndex);
  send(state, peer, { type: "commit-notice", term: state.term, commitIndex, commitTerm });
}

/**
 * The last committed entry that the follower is known to have. Index 0 if the leader has trimmed that entry, in which
 * case the follower needs a snapshot anyway.
 */
function followerCommit(state: RaftState, { matchIndex }: Progress): { commitIndex: LogIndex; commitTerm: Term } {
  const commitIndex = logIndex(Math.min(matchIndex, state.commitIndex));
  const commitTerm = state.log.termAt(commitIndex);
  return commitTerm === undefined ? { commitIndex: logIndex(0), commitTerm: term(0) } : { commitIndex, commitTerm };
}

/**
 * Whether the follower has the whole log and was sent its commit index. Such a follower needs fewer heartbeats
 * (`heartbeats.ts`).
 */
export function isFullyReplicated({ log }: RaftState, leaderState: LeaderState, progress: Progress): boolean {
  const lastIndex = log.last.index;
  const isUpToDate = progress.matchIndex === lastIndex && progress.sentCommit === lastIndex;
  return isUpToDate && !leaderState.reads.isInFlight && leaderState.transfer === undefined;
}

/**
 * Sends a removed follower one last message, so that it learns of its removal if a single message is enough for that.
 */
export function notifyRemoved(state: RaftState, leaderState: LeaderState, peer: NodeId, progress: Progress): void {
  const { log, options, configurations } = state;
  if (progress.sentCommit >= configurations.currentIndex) return;
  const entries =
    progress.nextIndex > log.base.index ? log.slice(progress.nextIndex, options.maxAppendBytes) : undefined;
  if (entries !== undefined) sendAppend(state, peer, progress, entries);
  else sendHeartbeat(state, leaderState, peer, progress);
}

function recordSentCommit(progress: Progress, commitIndex: number): void {
  const sent: LogIndex = logIndex(commitIndex);
  if (sent > progress.sentCommit) progress.sentCommit = sent;
}
