/**
 * The mutable state of the Raft core, and the helpers that all roles share: sending messages, election timers, and
 * advancing term and commit index.
 */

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
 * The whole state of one core, owned by its {@link Raft}. Only the functions in this folder mutate it, synchronously
 * and within a step.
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
  /** Committed entries up to this index have been passed to the driver. */
  emittedIndex: LogIndex;
  applied: LogIndex;
  /** Set while this node leads. */
  leaderState: LeaderState | undefined;
  /** Responses in the current vote or pre-vote, including this node's own vote. */
  votes: Map<NodeId, boolean>;
  /** The voters to wait for before campaigning again: those that granted the pre-vote. The others may be down. */
  awaitedVoters: readonly NodeId[];
  electionDeadlineMs: number;
  leaderContactMs: number;
  /** Until this time, elections are retried quickly, because the leader's process is known to be down. */
  fastElectionUntilMs: number;
  /** How many of this node's elections have timed out since it last knew of a leader. */
  failedElections: number;
  /** Whether a node with a less up-to-date log has requested this node's vote since the last contact with a leader. */
  sawStaleCandidate: boolean;
  /** The last position that this node may have acknowledged, if its log ends before that. See `lost-acks.ts`. */
  lostAck: LogPosition | undefined;
  effects: EffectsBuilder;
}

/** State that exists only on the leader. */
export interface LeaderState {
  /** The replication progress of every other member. */
  readonly progress: Map<NodeId, Progress>;
  /** The nodes in `progress` that stop being members once the newest configuration is committed. */
  departing: readonly NodeId[];
  readonly reads: ReadRounds;
  readonly electedMs: number;
  heartbeatDueMs: number;
  uncommittedBytes: number;
  transfer: { readonly to: NodeId; readonly deadlineMs: number; requestedMs: number } | undefined;
  /** The synced index, and the last time that it advanced or had reached the commit index. Detects a stalled disk. */
  synced: { readonly index: LogIndex; readonly atMs: number };
}

/** Creates the initial state: a follower with no known leader. */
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
 * Whether this node may campaign. Besides current voters, this includes two cases:
 *
 *  - An uncommitted change removes this node's vote. It may be the only node left that has the change (dissertation
 *    §4.2.2).
 *  - A change that this node has not received makes it a voter. A node that has the change may need this node's vote
 *    to win, but cannot get it with a less up-to-date log.
 */
export function isPromotable({ lostAck, sawStaleCandidate, configurations, commitIndex, options }: RaftState): boolean {
  // A node that starts with an empty state may receive entries before it has a configuration.
  if (lostAck !== undefined || configurations.current.voters.length === 0) return false;
  return (
    sawStaleCandidate || configurations.since(commitIndex).some((configuration) => isVoter(configuration, options.id))
  );
}

/** Whether a follower has been silent for less than an election timeout. */
export function isActive(state: RaftState, progress: Progress): boolean {
  return state.nowMs - progress.silentSinceMs < state.options.electionTimeoutMs;
}

/** Whether a live leader is known, in which case no other node gets a vote (§6, dissertation §4.2.3). */
export function hasLiveLeader(state: RaftState): boolean {
  if (state.role === "leader") return true;
  return state.leader !== undefined && state.nowMs - state.leaderContactMs < state.options.electionTimeoutMs;
}

/** Sends a message that does not depend on this node's disk. */
export function send(state: RaftState, to: NodeId, message: RaftMessage): void {
  // A sole voter elects itself, so no other disk has its term. It must sync that term before any node learns of it.
  if (state.role === "leader" && isSoleVoter(state.configurations.current, state.options.id))
    state.effects.sendAfterSync(to, message);
  else state.effects.send(to, message);
}

/** Sends a message after all earlier writes are synced. */
export function sendAfterSync(state: RaftState, to: NodeId, message: RaftMessage): void {
  state.effects.sendAfterSync(to, message);
}

/** Caps the election backoff at eight times the initial timeout. */
const maxDoublings = 3;

/**
 * Picks a random election deadline in [T, 2T), or a shorter one during a fast election. T doubles after each election
 * that times out. A vote needs two disk syncs in sequence, so without backoff, slow disks would make every election
 * time out.
 */
export function resetElectionTimer(state: RaftState): void {
  const { electionTimeoutMs: timeoutMs, random } = state.options;
  // A pre-vote does not wait for a disk, so it needs no backoff.
  const doublings = state.role === "pre-candidate" ? 0 : Math.min(state.failedElections, maxDoublings);
  const backoffMs = timeoutMs * 2 ** doublings;
  if (isFastElection(state)) scheduleFastElection(state);
  else state.electionDeadlineMs = state.nowMs + backoffMs * (1 + random());
}

/**
 * Retries within [0, T) after a split vote in which all awaited voters have responded. The delay is random to avoid
 * another split.
 */
export function scheduleElectionRetry(state: RaftState): void {
  const { electionTimeoutMs: timeoutMs, random } = state.options;
  state.electionDeadlineMs = Math.min(state.electionDeadlineMs, state.nowMs + timeoutMs * random());
}

export function isFastElection(state: RaftState): boolean {
  return state.nowMs < state.fastElectionUntilMs;
}

/**
 * Schedules the next attempt in [T/20, T/8): long enough for a round trip, and short enough that clients do not notice
 * the failover.
 */
export function scheduleFastElection(state: RaftState): void {
  const { electionTimeoutMs: timeoutMs, random } = state.options;
  state.electionDeadlineMs = state.nowMs + timeoutMs * (0.05 + 0.075 * random());
}

/** Advances `commitIndex` to `index`, and returns whether it changed. The commit index never decreases. */
export function commitThrough(state: RaftState, index: LogIndex): boolean {
  if (index <= state.commitIndex) return false;
  const { last } = state.log;
  invariant(index <= last.index, () => `commit ${index} beyond the log's end ${last.index}`);
  state.commitIndex = logIndex(index);
  return true;
}

/** Raises the term and clears the vote. */
export function raiseTerm(state: RaftState, to: Term): void {
  invariant(to > state.term, () => `term ${to} after ${state.term}`);
  state.term = to;
  state.votedFor = undefined;
}
