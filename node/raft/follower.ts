/**
 * The follower's side of Raft log replication: handles the leader's appends, heartbeats, commit notices and snapshot
 * requests.
 */

import { type LogIndex, logIndex, type NodeId } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { onLeaderContact } from "./roles.ts";
import { commitThrough, type RaftState, send, sendAfterSync } from "./state.ts";
import type { Entry, LogPosition, RaftMessage } from "./types.ts";

type Message<Type extends RaftMessage["type"]> = Extract<RaftMessage, { type: Type }>;

/** Appends the leader's entries if the two logs match at the preceding entry (§5.3). */
export function onAppendRequest(state: RaftState, from: NodeId, request: Message<"append-request">): void {
  onLeaderContact(state, from);
  checkContiguous(request);
  const { log } = state;
  state.effects.contradicted = findCommittedConflict(state, request);
  // A leader that contradicts a committed entry was elected by voters that lost data. It must not overwrite this log.
  if (state.effects.contradicted !== undefined) return;
  const { previous, entries } = skipCommitted(state, request);
  if (!log.matches(previous)) return reject(state, from, previous);
  const lastNew = logIndex(previous.index + entries.length);
  // Truncate only on a conflict: a delayed duplicate of an older append must not remove entries acknowledged since.
  const firstNew = entries.findIndex((entry) => log.termAt(entry.index) !== entry.term);
  if (firstNew >= 0) replaceFrom(state, entries.slice(firstNew));
  commitThrough(state, logIndex(Math.min(request.commitIndex, lastNew)));
  acknowledge(state, from, lastNew);
}

function checkContiguous({ term, previous, entries }: Message<"append-request">): void {
  let preceding = previous;
  for (const entry of entries) {
    const { index, term: precedingTerm } = preceding;
    invariant(entry.index === index + 1, () => `entry ${entry.index} sent after ${index}`);
    invariant(
      entry.term >= precedingTerm && entry.term <= term,
      () => `term ${entry.term} sent after ${precedingTerm}`,
    );
    preceding = entry;
  }
}

/** The first committed entry that differs from the leader's at the same index. */
function findCommittedConflict(
  { log, commitIndex }: RaftState,
  { previous, entries }: Pick<Message<"append-request">, "previous" | "entries">,
): LogPosition | undefined {
  for (const { index, term } of [previous, ...entries]) {
    if (index > commitIndex) return undefined;
    const localTerm = log.termAt(index);
    if (localTerm !== undefined && localTerm !== term) return { index, term: localTerm };
  }
  return undefined;
}

/** Strips the entries that this node has already committed. The leader has them too (LeaderCompleteness). */
function skipCommitted(
  { log, commitIndex }: RaftState,
  { previous, entries }: Message<"append-request">,
): { readonly previous: LogPosition; readonly entries: readonly Entry[] } {
  if (previous.index >= commitIndex) return { previous, entries };
  return { previous: log.positionAt(commitIndex), entries: entries.slice(commitIndex - previous.index) };
}

function replaceFrom(state: RaftState, entries: readonly Entry[]): void {
  const { log, configurations, commitIndex } = state;
  const first = entries[0];
  invariant(first !== undefined && first.index > commitIndex, () => `${first?.index} replaced, commit ${commitIndex}`);
  if (first.index <= log.last.index) {
    log.truncateFrom(first.index);
    configurations.truncateFrom(first.index);
  }
  log.append(entries);
  configurations.append(entries);
  state.effects.append(entries);
}

/**
 * Rejects an append with a hint at where the logs may match: the last entry at or before `previous` whose term is not
 * later than that of `previous` (fast back-up, §5.3).
 */
function reject(state: RaftState, from: NodeId, previous: LogPosition): void {
  const { log, commitIndex } = state;
  const found = log.findConflictByTerm(previous);
  const hint = found === undefined || found.index < commitIndex ? log.positionAt(commitIndex) : found;
  const result = { type: "rejected", previousIndex: previous.index, hint } as const;
  sendAfterSync(state, from, { type: "append-response", term: state.term, result });
}

/** Handles a heartbeat like a commit notice, and responds to it. */
export function onHeartbeatRequest(state: RaftState, from: NodeId, request: Message<"heartbeat-request">): void {
  onCommitNotice(state, from, request);
  send(state, from, { type: "heartbeat-response", term: state.term, round: request.round });
}

/** Advances the commit index to an entry that, according to the leader, this node already has. */
export function onCommitNotice(
  state: RaftState,
  from: NodeId,
  { commitIndex, commitTerm }: Pick<Message<"commit-notice">, "commitIndex" | "commitTerm">,
): void {
  const { log } = state;
  onLeaderContact(state, from);
  if (commitIndex <= state.commitIndex) return;
  if (log.matches({ index: commitIndex, term: commitTerm })) commitThrough(state, commitIndex);
  else {
    // This node's disk lost an entry that it had acknowledged. Report the last position at which the logs surely match.
    const result = { type: "rejected", previousIndex: commitIndex, hint: log.positionAt(state.commitIndex) } as const;
    sendAfterSync(state, from, { type: "append-response", term: state.term, result });
  }
}

/** Acknowledges the log up to `matchIndex`. The response is sent after those entries are synced. */
function acknowledge(state: RaftState, leader: NodeId, matchIndex: LogIndex): void {
  sendAfterSync(state, leader, { type: "append-response", term: state.term, result: { type: "matched", matchIndex } });
}

/**
 * Handles the leader's notice that it has trimmed entries that this node needs. Requests a snapshot pull, unless the
 * local log has those entries after all. A snapshot is never installed into a running core: the node restarts on it
 * (decision 5).
 */
export function onInstallSnapshotRequest(
  state: RaftState,
  from: NodeId,
  { snapshot }: Message<"install-snapshot-request">,
): void {
  onLeaderContact(state, from);
  state.effects.contradicted = findCommittedConflict(state, { previous: snapshot, entries: [] });
  if (state.effects.contradicted !== undefined) return;
  // A snapshot covers only committed entries, so a log that matches its position can commit up to there.
  if (snapshot.index > state.commitIndex && state.log.matches(snapshot)) commitThrough(state, snapshot.index);
  if (snapshot.index <= state.commitIndex) acknowledge(state, from, state.commitIndex);
  else state.effects.snapshotNeeded = { from, position: snapshot };
}

/** Records that entries up to `index` are applied, and releases the memory they no longer need. */
export function noteApplied(state: RaftState, index: LogIndex): void {
  if (index <= state.applied) return;
  invariant(index <= state.emittedIndex, () => `applied ${index}, but only emitted ${state.emittedIndex}`);
  state.applied = index;
  state.log.markApplied(index);
  state.configurations.compactThrough(index);
}
