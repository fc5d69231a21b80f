/** Role transitions that all parts of the Raft core share: becoming a follower, and recording which node leads. */

import type { NodeId, Term } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { type RaftState, raiseTerm, resetElectionTimer, send } from "./state.ts";
import type { RaftMessage } from "./types.ts";

/**
 * Becomes a follower of `leader` (undefined if unknown) in `term`. A leader that steps down drops all leader state: it
 * refuses its pending reads, abandons any transfer, and sends no more appends or heartbeats.
 */
export function becomeFollower(state: RaftState, term: Term, leader: NodeId | undefined): void {
  if (term !== state.term) raiseTerm(state, term);
  const { leaderState } = state;
  state.role = "follower";
  state.leaderState = undefined;
  state.votes = new Map();
  setLeader(state, leader);
  for (const { from, position } of leaderState?.reads.drain() ?? []) {
    if (from === state.options.id) state.effects.refuseRead(position);
    else refuseRead(state, from, position);
  }
  resetElectionTimer(state);
}

/** Refuses a forwarded read. The sender must retry it with whichever node leads then. */
export function refuseRead(state: RaftState, from: NodeId, position: number): void {
  const { term, log } = state;
  const lastIndex = log.last.index;
  send(state, from, { type: "read-index-response", term, position, readIndex: undefined, lastIndex });
}

/**
 * Records the leader. Refuses the reads that were forwarded to the previous leader, whose responses are now invalid.
 */
export function setLeader(state: RaftState, leader: NodeId | undefined): void {
  for (const position of state.forwardedReads.drain()) state.effects.refuseRead(position);
  state.leader = leader;
  if (leader !== undefined) state.failedElections = 0;
}

/** Whether this type of message is sent only by leaders. */
export function isFromLeader({ type }: RaftMessage): boolean {
  return (
    type === "append-request" ||
    type === "heartbeat-request" ||
    type === "commit-notice" ||
    type === "install-snapshot-request"
  );
}

/** Records a message from the current term's leader, and restarts the election timer. */
export function onLeaderContact(state: RaftState, from: NodeId): void {
  invariant(state.role !== "leader", () => `two leaders in term ${state.term}: ${state.options.id} and ${from}`);
  if (state.role !== "follower") becomeFollower(state, state.term, from);
  else if (state.leader !== from) {
    invariant(state.leader === undefined, () => `two leaders in term ${state.term}: ${state.leader} and ${from}`);
    setLeader(state, from);
  }
  state.leaderContactMs = state.nowMs;
  state.sawStaleCandidate = false;
  state.fastElectionUntilMs = Number.NEGATIVE_INFINITY;
  resetElectionTimer(state);
}
