import { type LogIndex, logIndex, type NodeId, type Term, term } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { isSoleVoter, isVoter } from "./configuration.ts";
import { ConfigurationHistory } from "./configuration-history.ts";
import { EffectsBuilder } from "./effects-builder.ts";
import { RaftLog } from "./log.ts";
import type { Progress } from "./progress.ts";
import { ForwardedReads, type ReadRounds } from "./read-index.ts";
import type { HardState, Leadership, LogPosition, RaftMessage, RaftOptions, Role } from "./types.ts";

/**
 * Everything one core knows. There is one record per core, owned by its {@link Raft}; the functions of this folder
 * change it synchronously, within one step, and nothing else ever does.
 */
export interface RaftState {
  readonly options: RaftOptions;
  readonly log: RaftLog;
  readonly configurations: ConfigurationHistory;
  readonly forwardedReads: ForwardedReads;
  nowMs: number;
  term: Term;
  votedFor: NodeId | undefined;
  role: Role;
  leader: NodeId | undefined;
  commitIndex: LogIndex;
  /** Committed entries up to here were handed to the driver. */
  emittedIndex: LogIndex;
  applied: LogIndex;
  /** Set while this node leads. */
  leaderState: LeaderState | undefined;
  /** Answers to the (pre-)vote under way, the own one included. */
  votes: Map<NodeId, boolean>;
  /** Who shall answer before this node stands again: those that granted the pre-vote, for others may not be there. */
  awaitedVoters: readonly NodeId[];
  electionDeadlineMs: number;
  leaderContactMs: number;
  /** Until then elections are retried quickly: the leader's process is known to be gone. */
  fastElectionUntilMs: number;
  /** How often this node stood for election and had no answer in time, since it last knew of a leader. */
  failedElections: number;
  /** Another node asked for this one's vote with a worse log, and no leader was heard since. */
  sawStaleCandidate: boolean;
  /** The last position this node may have acknowledged, while its log does not reach that: see `lost-acks.ts`. */
  lostAck: LogPosition | undefined;
  effects: EffectsBuilder;
}

/** What only a leader keeps. */
export interface LeaderState {
  /** What each other member has, and may be sent. */
  readonly progress: Map<NodeId, Progress>;
  /** Those among them that are members no more, as soon as the newest configuration is committed. */
  departing: readonly NodeId[];
  readonly reads: ReadRounds;
  readonly electedMs: number;
  heartbeatDueMs: number;
  uncommittedBytes: number;
  transfer: { readonly to: NodeId; readonly deadlineMs: number; requestedMs: number } | undefined;
  /** What this node's disk had when it last got on, or was not behind the commit index. */
  synced: { readonly index: LogIndex; readonly atMs: number };
}

/** The state a core starts with: a follower that knows no other node. */
export function createState(options: RaftOptions): RaftState {
  const { hardState, applied, commitIndex, configuration, entries, lostAcks, acknowledged } = options;
  const log = new RaftLog({ ...options, base: options.logBase });
  const configurations = new ConfigurationHistory(applied, configuration);
  configurations.append(entries);
  invariant(
    commitIndex >= applied && commitIndex <= log.last.index,
    () => `commit ${commitIndex} of ${applied}–${log.last.index}`,
  );
  const isBehind = log.last.term > hardState.term;
  const currentTerm = term(Math.max(hardState.term, log.last.term));
  return {
    options,
    log,
    configurations,
    forwardedReads: new ForwardedReads(),
    nowMs: Number.NEGATIVE_INFINITY,
    term: currentTerm,
    votedFor: isBehind ? undefined : hardState.votedFor,
    role: "follower",
    leader: undefined,
    commitIndex,
    emittedIndex: applied,
    applied,
    leaderState: undefined,
    votes: new Map(),
    awaitedVoters: [],
    electionDeadlineMs: 0,
    leaderContactMs: Number.NEGATIVE_INFINITY,
    fastElectionUntilMs: Number.NEGATIVE_INFINITY,
    failedElections: 0,
    sawStaleCandidate: false,
    lostAck: lostAcks ? acknowledged : undefined,
    effects: new EffectsBuilder(),
  };
}

export function leadershipOf(state: RaftState): Leadership {
  return { role: state.role, term: state.term, leader: state.leader };
}

export function hardStateOf(state: RaftState): HardState {
  return { term: state.term, votedFor: state.votedFor };
}

/**
 * Whether this node may stand for election: also where a change that is not committed takes its vote away, for it may be
 * the only one left that holds that change (dissertation §4.2.2). Likewise where a change that it does not hold gives it a
 * vote: a node that holds that may be unable to win without this node, and this node unable to vote for a log worse than its own.
 */
export function isPromotable({ lostAck, sawStaleCandidate, configurations, commitIndex, options }: RaftState): boolean {
  // A node that starts blank may hold entries before it knows of any other.
  if (lostAck !== undefined || configurations.current.voters.length === 0) return false;
  return (
    sawStaleCandidate || configurations.since(commitIndex).some((configuration) => isVoter(configuration, options.id))
  );
}

/** Whether a follower was silent for less than an election timeout. */
export function isActive(state: RaftState, progress: Progress): boolean {
  return state.nowMs - progress.silentSinceMs < state.options.electionTimeoutMs;
}

/** Whether a live leader is known, so that no other node gets a vote (§6, dissertation §4.2.3). */
export function hasLiveLeader(state: RaftState): boolean {
  if (state.role === "leader") return true;
  return state.leader !== undefined && state.nowMs - state.leaderContactMs < state.options.electionTimeoutMs;
}

/** Sends what promises nothing about this node's disk. */
export function send(state: RaftState, to: NodeId, message: RaftMessage): void {
  // Where this node alone elects itself, no other disk has seen its term: no node may hear of it before its own has.
  if (state.role === "leader" && isSoleVoter(state.configurations.current, state.options.id))
    state.effects.sendAfterSync(to, message);
  else state.effects.send(to, message);
}

/** Sends what depends on what was written before. */
export function sendAfterSync(state: RaftState, to: NodeId, message: RaftMessage): void {
  state.effects.sendAfterSync(to, message);
}

/** No election waits longer than eight times as long as the first. */
const maxDoublings = 3;

/**
 * Draws a new election deadline in [T, 2T), or soon where there is a hurry. Twice as late after each election in vain: a vote waits for
 * two disks, one after the other, and where they are slower than that each election would be ended by the next.
 */
export function resetElectionTimer(state: RaftState): void {
  const { electionTimeoutMs: timeoutMs, random } = state.options;
  // A pre-vote waits for no disk.
  const doublings = state.role === "pre-candidate" ? 0 : Math.min(state.failedElections, maxDoublings);
  const backoffMs = timeoutMs * 2 ** doublings;
  if (isFastElection(state)) scheduleFastElection(state);
  else state.electionDeadlineMs = state.nowMs + backoffMs * (1 + random());
}

/** The vote is split, and no disk is waited for any more: the next attempt in [0, T), random so that it is not split again. */
export function scheduleElectionRetry(state: RaftState): void {
  const { electionTimeoutMs: timeoutMs, random } = state.options;
  state.electionDeadlineMs = Math.min(state.electionDeadlineMs, state.nowMs + timeoutMs * random());
}

export function isFastElection(state: RaftState): boolean {
  return state.nowMs < state.fastElectionUntilMs;
}

/** The next attempt in [T/20, T/8): long enough for a round trip, short enough for a failover that no client notices. */
export function scheduleFastElection(state: RaftState): void {
  const { electionTimeoutMs: timeoutMs, random } = state.options;
  state.electionDeadlineMs = state.nowMs + timeoutMs * (0.05 + 0.075 * random());
}

/** Moves `commitIndex` forward; true when it moved. What is committed never moves back. */
export function commitThrough(state: RaftState, index: LogIndex): boolean {
  if (index <= state.commitIndex) return false;
  const { last } = state.log;
  invariant(index <= last.index, () => `commit ${index} beyond the log's end ${last.index}`);
  state.commitIndex = logIndex(index);
  return true;
}

/** Raises the term; the vote of an older term is void. */
export function raiseTerm(state: RaftState, to: Term): void {
  invariant(to > state.term, () => `term ${to} after ${state.term}`);
  state.term = to;
  state.votedFor = undefined;
}
