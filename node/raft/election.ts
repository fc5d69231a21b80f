/**
 * Raft leader election: timeouts, pre-votes and votes, on both the candidate's and the voter's side.
 *
 *   follower ──timeout, refused──► pre-candidate ──quorum would vote──► candidate ──quorum voted──► leader
 *      ▲                                │  same term                       │  a later term           │
 *      └──leader, later term, no quorum─┴──────────────────────────────────┴──no quorum responds─────┘
 *
 * A pre-vote (dissertation §9.6) changes no state on either side, so a partitioned node cannot raise the term.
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

/** Handles an election timeout: the leader has been silent, or an election did not finish in time. */
export function onElectionTimeout(state: RaftState): void {
  if (state.role === "candidate" && !isFastElection(state)) state.failedElections += 1;
  if (isPromotable(state)) return startPreVote(state);
  setLeader(state, undefined);
  resetElectionTimer(state);
}

/**
 * Starts an election early, because the leader's process is known to be down. The other followers notice at the same
 * moment, so the delay is random to avoid a split vote. Nodes that still have contact with the leader refuse their vote
 * as usual.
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

/** Campaigns in the next term (§5.2). `transfer` is true if the leader requested this election. */
export function startElection(state: RaftState, { transfer }: { readonly transfer: boolean }): void {
  const { id, electionTimeoutMs: timeoutMs, random } = state.options;
  raiseTerm(state, nextTerm(state));
  state.votedFor = id;
  state.role = "candidate";
  setLeader(state, undefined);
  resetElectionTimer(state);
  // Allow more time than for a pre-vote, because voters must sync their vote to disk.
  if (isFastElection(state)) state.electionDeadlineMs = state.nowMs + timeoutMs * (0.25 + 0.25 * random());
  state.awaitedVoters = otherVoters(state).filter((voter) => transfer || state.votes.get(voter) === true);
  state.votes = new Map([[id, true]]);
  if (countVotes(state.configurations.current, state.votes) === "won") return becomeLeader(state);
  // The candidate counts its own vote, so that vote must be durable before any node can respond.
  const request = { type: "vote-request", term: state.term, last: state.log.last, transfer } as const;
  for (const voter of otherVoters(state)) sendAfterSync(state, voter, request);
}

function nextTerm({ term: current, options }: RaftState): Term {
  return term(Math.max(current + 1, options.termFloor));
}

function otherVoters(state: RaftState): readonly NodeId[] {
  return votersOf(state.configurations.current).filter((voter) => voter !== state.options.id);
}

/** Responds with whether this node would vote for `from`. Changes neither term nor vote. */
export function onPreVoteRequest(state: RaftState, from: NodeId, request: Message<"pre-vote-request">): void {
  const isUpToDate = isCandidateUpToDate(state, request.last);
  if (!isUpToDate && !hasLiveLeader(state)) state.sawStaleCandidate = true;
  const granted = !hasLiveLeader(state) && request.term > state.term && isUpToDate;
  // A refusal carries this node's term, so that a candidate with an old term catches up instead of retrying forever.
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

/**
 * Grants at most one vote per term. The candidate's log must be at least as up to date as this node's log and as
 * anything this node has acknowledged (§5.2, §5.4.1).
 */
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
  // Only a node's first response counts; later ones are duplicates.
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

/** Handles a leadership transfer by campaigning at once, without a pre-vote (dissertation §3.10). */
export function onTimeoutNow(state: RaftState): void {
  if (isPromotable(state) && state.role !== "leader") startElection(state, { transfer: true });
}
