/**
 *   follower ──timeout, refused──► pre-candidate ──quorum would vote──► candidate ──quorum voted──► leader
 *      ▲                                │  same term                       │  a later term           │
 *      └──a leader, a higher term, or no quorum──────────┴────────────────────────────┴──no quorum heard───┘
 *
 * A pre-vote (dissertation §9.6) changes nothing on either side, so a node that was cut off cannot raise the term.
 */
import { type NodeId, type Term, term } from "../base/ids.ts";
import { votersOf } from "./configuration.ts";
import { becomeLeader } from "./leader.ts";
import { isCandidateUpToDate } from "./lost-acks.ts";
import { countVotes } from "./quorum.ts";
import { becomeFollower, setLeader } from "./roles.ts";
import {
  hasLiveLeader,
  isFastElection,
  isPromotable,
  type RaftState,
  raiseTerm,
  resetElectionTimer,
  scheduleElectionRetry,
  scheduleFastElection,
  send,
  sendAfterSync,
} from "./state.ts";
import type { RaftMessage } from "./types.ts";

type Message<Type extends RaftMessage["type"]> = Extract<RaftMessage, { type: Type }>;

/** No leader was heard for an election timeout, or a vote brought no result in time. */
export function onElectionTimeout(state: RaftState): void {
  if (state.role === "candidate" && !isFastElection(state)) state.failedElections += 1;
  if (isPromotable(state)) return startPreVote(state);
  setLeader(state, undefined);
  resetElectionTimer(state);
}

/**
 * The leader's process is gone for certain, so this node need not wait for its election timeout. The delay is random,
 * because the others notice at the same moment, and the vote must not be split. Nodes that still hear the leader refuse
 * their vote as usual.
 */
export function onLeaderDown(state: RaftState): void {
  const { electionTimeoutMs: timeoutMs, random } = state.options;
  setLeader(state, undefined);
  state.fastElectionUntilMs = state.nowMs + 2 * timeoutMs;
  state.electionDeadlineMs = state.nowMs + (timeoutMs / 10) * random();
}

function startPreVote(state: RaftState): void {
  state.role = "pre-candidate";
  setLeader(state, undefined);
  resetElectionTimer(state);
  state.votes = new Map([[state.options.id, true]]);
  if (countVotes(state.configurations.current, state.votes) === "won") return startElection(state, { transfer: false });
  const request = { type: "pre-vote-request", term: nextTerm(state), last: state.log.last } as const;
  for (const voter of otherVoters(state)) send(state, voter, request);
}

/** Stands for election in the next term (§5.2). With `transfer`, because the leader asked for it. */
export function startElection(state: RaftState, { transfer }: { readonly transfer: boolean }): void {
  const { id, electionTimeoutMs: timeoutMs, random } = state.options;
  raiseTerm(state, nextTerm(state));
  state.votedFor = id;
  state.role = "candidate";
  setLeader(state, undefined);
  resetElectionTimer(state);
  // Unlike a pre-vote, a vote waits for the voters' disks.
  if (isFastElection(state)) state.electionDeadlineMs = state.nowMs + timeoutMs * (0.25 + 0.25 * random());
  state.awaitedVoters = otherVoters(state).filter((voter) => transfer || state.votes.get(voter) === true);
  state.votes = new Map([[id, true]]);
  if (countVotes(state.configurations.current, state.votes) === "won") return becomeLeader(state);
  // The own vote is counted, so it must be durable before any node can answer.
  const request = { type: "vote-request", term: state.term, last: state.log.last, transfer } as const;
  for (const voter of otherVoters(state)) sendAfterSync(state, voter, request);
}

function nextTerm({ term: current, options }: RaftState): Term {
  return term(Math.max(current + 1, options.termFloor));
}

function otherVoters(state: RaftState): readonly NodeId[] {
  return votersOf(state.configurations.current).filter((voter) => voter !== state.options.id);
}

/** Answers whether this node would vote for `from`; neither term nor vote changes here. */
export function onPreVoteRequest(state: RaftState, from: NodeId, request: Message<"pre-vote-request">): void {
  const isUpToDate = isCandidateUpToDate(state, request.last);
  if (!isUpToDate && !hasLiveLeader(state)) state.sawStaleCandidate = true;
  const granted = !hasLiveLeader(state) && request.term > state.term && isUpToDate;
  // A refusal carries this node's term, so that a candidate that fell behind catches up instead of asking forever.
  send(state, from, { type: "pre-vote-response", term: granted ? request.term : state.term, granted });
  if (granted && state.role === "follower" && isFastElection(state)) scheduleFastElection(state);
}

export function onPreVoteResponse(state: RaftState, from: NodeId, response: Message<"pre-vote-response">): void {
  if (!response.granted && response.term > state.term) return becomeFollower(state, response.term, undefined);
  if (state.role !== "pre-candidate") return;
  if (response.granted && response.term !== nextTerm(state)) return;
  state.votes.set(from, response.granted);
  switch (countVotes(state.configurations.current, state.votes)) {
    case "won":
      return startElection(state, { transfer: false });
    case "lost":
      return becomeFollower(state, state.term, undefined);
    case "pending":
  }
}

/** At most one vote a term, and only for a log at least as up to date as what this node holds or promised (§5.2, §5.4.1). */
export function onVoteRequest(state: RaftState, from: NodeId, request: Message<"vote-request">): void {
  const canVote = state.votedFor === from || (state.votedFor === undefined && state.leader === undefined);
  const granted = canVote && isCandidateUpToDate(state, request.last);
  if (granted) {
    if (state.role !== "follower") becomeFollower(state, state.term, undefined);
    state.votedFor = from;
    resetElectionTimer(state);
  }
  sendAfterSync(state, from, { type: "vote-response", term: state.term, granted });
}

export function onVoteResponse(state: RaftState, from: NodeId, response: Message<"vote-response">): void {
  if (state.role !== "candidate") return;
  // Only the first answer of a node counts: later ones are duplicates.
  if (!state.votes.has(from)) state.votes.set(from, response.granted);
  switch (countVotes(state.configurations.current, state.votes)) {
    case "won":
      return becomeLeader(state);
    case "lost":
      return becomeFollower(state, state.term, undefined);
    case "pending":
      if (isFastElection(state)) {
        if (!response.granted) scheduleFastElection(state);
      } else if (state.awaitedVoters.every((voter) => state.votes.has(voter))) scheduleElectionRetry(state);
  }
}

/** The leader hands over: stand for election at once, without a pre-vote (dissertation §3.10). */
export function onTimeoutNow(state: RaftState): void {
  if (isPromotable(state) && state.role !== "leader") startElection(state, { transfer: true });
}
