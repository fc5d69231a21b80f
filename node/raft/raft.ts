/**
 * Raft (Ongaro, Ousterhout: In Search of an Understandable Consensus Algorithm, 2014; Ongaro's dissertation for
 * PreVote, CheckQuorum, ReadIndex and leadership transfer). Design after etcd-io/raft.
 *
 *   input ──► Raft.step ──► by message and role                             ──► Effects
 *              terms        election.ts   who leads
 *                           follower.ts   takes in appends, asks for snapshots
 *                           leader.ts     commits, confirms reads; replicate.ts, heartbeats.ts, transfer.ts, membership.ts
 *                           state.ts      the one record all of them change
 */

import { logIndex, type NodeId } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { isSoleVoter, isVoter, membersOf } from "./configuration.ts";
import { EffectsBuilder } from "./effects-builder.ts";
import {
  onElectionTimeout,
  onLeaderDown,
  onPreVoteRequest,
  onPreVoteResponse,
  onTimeoutNow,
  onVoteRequest,
  onVoteResponse,
  startElection,
} from "./election.ts";
import {
  noteApplied,
  onAppendRequest,
  onCommitNotice,
  onHeartbeatRequest,
  onInstallSnapshotRequest,
} from "./follower.ts";
import { onHeartbeatTick } from "./heartbeats.ts";
import { finishLeaderStep, onReadIndexRequest, propose, registerRead } from "./leader.ts";
import { capLostAck, clearLostAckIfRestored } from "./lost-acks.ts";
import { changeMembership } from "./membership.ts";
import { readExpiryMs } from "./read-index.ts";
import { onAppendResponse, onEntriesLoaded, onHeartbeatResponse } from "./replicate.ts";
import { becomeFollower, isFromLeader, refuseRead } from "./roles.ts";
import {
  createState,
  hardStateOf,
  hasLiveLeader,
  isActive,
  isPromotable,
  leadershipOf,
  type RaftState,
  resetElectionTimer,
  send,
  sendAfterSync,
} from "./state.ts";
import { startTransfer, transferLeadership } from "./transfer.ts";
import type {
  ConsensusCore,
  Effects,
  Entry,
  HardState,
  Input,
  Leadership,
  ProgressStatus,
  RaftMessage,
  RaftOptions,
  RaftStatus,
} from "./types.ts";

/** One member's core: the only owner of its term, vote, role and log. */
export class Raft implements ConsensusCore {
  readonly #state: RaftState;
  #hasStarted = false;
  #reportedHardState: HardState;
  #reportedLeadership: Leadership;

  constructor(options: RaftOptions) {
    this.#state = createState(options);
    this.#reportedHardState = options.hardState;
    this.#reportedLeadership = leadershipOf(this.#state);
  }

  /** Due at once before the first step, which starts the timers. */
  get deadlineMs(): number {
    if (!this.#hasStarted) return 0;
    const { leaderState, electionDeadlineMs, forwardedReads, options } = this.#state;
    if (leaderState !== undefined)
      return leaderState.progress.size > 0 ? leaderState.heartbeatDueMs : Number.POSITIVE_INFINITY;
    return Math.min(electionDeadlineMs, forwardedReads.dueMs(options.heartbeatMs, readExpiryMs(options)));
  }

  step(nowMs: number, input: Input): Effects {
    const state = this.#state;
    invariant(nowMs >= state.nowMs, () => `the clock went from ${state.nowMs} to ${nowMs}`);
    state.nowMs = nowMs;
    state.effects = new EffectsBuilder();
    if (!this.#hasStarted) this.#start();
    this.#handleInput(input);
    if (state.leaderState !== undefined) finishLeaderStep(state, state.leaderState);
    clearLostAckIfRestored(state);
    return state.effects.build({
      committed: this.#takeCommitted(),
      commitIndex: state.commitIndex,
      hardState: this.#hardStateChange(),
      leadership: this.#leadershipChange(),
    });
  }

  status(): RaftStatus {
    const { role, term, leader, commitIndex, applied, log, configurations, lostAck, leaderState } = this.#state;
    const progress = new Map<NodeId, ProgressStatus>();
    leaderState?.progress.forEach((follower, node) => {
      progress.set(node, {
        matchIndex: follower.matchIndex,
        state: follower.state,
        isActive: isActive(this.#state, follower),
      });
    });
    return {
      role,
      term,
      leader,
      commitIndex,
      applied,
      last: log.last,
      configuration: configurations.current,
      lostAcks: lostAck !== undefined,
      progress,
    };
  }

  #start(): void {
    const state = this.#state;
    this.#hasStarted = true;
    resetElectionTimer(state);
    // No other node votes, so there is nothing to wait for.
    if (isPromotable(state) && isSoleVoter(state.configurations.current, state.options.id))
      startElection(state, { transfer: false });
  }

  #handleInput(input: Input): void {
    const state = this.#state;
    switch (input.type) {
      case "tick":
        return this.#tick();
      case "message":
        return this.#receive(input.from, input.message);
      case "propose":
        return propose(state, input.commands, input.proposers ?? []);
      case "read":
        return this.#read(input.position);
      case "log-persisted":
        return state.log.markSynced(input.last);
      case "applied":
        return noteApplied(state, input.index);
      case "trimmed":
        noteApplied(state, input.through);
        return state.log.trimThrough(input.through);
      case "entries-loaded":
        if (state.leaderState !== undefined) onEntriesLoaded(state, state.leaderState, input.to, input.entries);
        return;
      case "peer-refused":
        return this.#onPeerRefused(input.peer);
      case "transfer-leadership":
        return transferLeadership(state, input.to);
      case "change-membership":
        return changeMembership(state, input);
    }
  }

  #tick(): void {
    const state = this.#state;
    const { nowMs, leaderState, leader, forwardedReads } = state;
    const { options } = state;
    if (leaderState !== undefined) {
      if (nowMs >= leaderState.heartbeatDueMs) onHeartbeatTick(state, leaderState);
      return;
    }
    if (nowMs >= state.electionDeadlineMs) return onElectionTimeout(state);
    for (const position of forwardedReads.takeExpired(nowMs, readExpiryMs(options))) state.effects.refuseRead(position);
    if (leader === undefined) return;
    for (const position of forwardedReads.resend(nowMs, options.heartbeatMs)) this.#forwardRead(leader, position);
  }

  #read(position: number): void {
    const state = this.#state;
    const { leaderState, leader, forwardedReads, options, nowMs, commitIndex } = state;
    forwardedReads.register(position);
    if (leaderState !== undefined) return registerRead(state, leaderState, { from: options.id, position });
    if (leader === undefined) return state.effects.refuseRead(position);
    forwardedReads.add(position, nowMs, commitIndex);
    this.#forwardRead(leader, position);
  }

  #forwardRead(leader: NodeId, position: number): void {
    send(this.#state, leader, { type: "read-index-request", term: this.#state.term, position });
  }

  #onPeerRefused(peer: NodeId): void {
    const state = this.#state;
    if (state.role === "follower" && state.leader === peer) onLeaderDown(state);
    state.leaderState?.progress.get(peer)?.onUnreachable();
  }

  /** Terms first (§5.1), then the message itself. */
  #receive(from: NodeId, message: RaftMessage): void {
    const state = this.#state;
    if (from === state.options.id) return;
    // Pre-votes speak of a term that has not begun: they never change this node's.
    if (message.type === "pre-vote-request") return onPreVoteRequest(state, from, message);
    if (message.type === "pre-vote-response") return onPreVoteResponse(state, from, message);
    if (message.term < state.term) return this.#receiveStale(from, message);
    if (message.term > state.term) {
      // A node that was removed, or cut off, must not depose a leader that the others hear (§6).
      if (message.type === "vote-request" && hasLiveLeader(state) && !this.#isTransfer(from, message)) return;
      if (message.type !== "vote-request" && !isFromLeader(message) && !this.#isMember(from)) return;
      becomeFollower(state, message.term, undefined);
    }
    this.#handleMessage(from, message);
  }

  #isTransfer(from: NodeId, { transfer }: Extract<RaftMessage, { type: "vote-request" }>): boolean {
    return transfer && isVoter(this.#state.configurations.current, from);
  }

  #isMember(node: NodeId): boolean {
    return membersOf(this.#state.configurations.current).includes(node);
  }

  #handleMessage(
    from: NodeId,
    message: Exclude<RaftMessage, { type: "pre-vote-request" | "pre-vote-response" }>,
  ): void {
    const state = this.#state;
    const { leaderState } = state;
    switch (message.type) {
      case "vote-request":
        return onVoteRequest(state, from, message);
      case "vote-response":
        return onVoteResponse(state, from, message);
      case "append-request":
        return onAppendRequest(state, from, message);
      case "append-response":
        return leaderState && onAppendResponse(state, leaderState, from, message);
      case "heartbeat-request":
        return onHeartbeatRequest(state, from, message);
      case "heartbeat-response":
        return leaderState && onHeartbeatResponse(state, leaderState, from, message);
      case "commit-notice":
        return onCommitNotice(state, from, message);
      case "install-snapshot-request":
        return onInstallSnapshotRequest(state, from, message);
      case "read-index-request":
        return leaderState
          ? onReadIndexRequest(state, leaderState, from, message)
          : refuseRead(state, from, message.position);
      case "read-index-response":
        return this.#onReadIndexResponse(message);
      case "timeout-now":
        return onTimeoutNow(state);
      case "transfer-request":
        if (leaderState?.progress.has(from)) startTransfer(state, leaderState, message.to);
        return;
    }
  }

  /** Answers messages of an older term with the present one, so that their senders do not stay in the old term. */
  #receiveStale(from: NodeId, message: RaftMessage): void {
    const state = this.#state;
    const { term, log } = state;
    switch (message.type) {
      case "append-request":
      case "install-snapshot-request":
      case "heartbeat-request": {
        // Without an answer, a leader that this node no longer listens to would never step down for it.
        const previousIndex = logIndex(0);
        const result = { type: "rejected", previousIndex, hint: log.last } as const;
        return sendAfterSync(state, from, { type: "append-response", term, result });
      }
      case "vote-request":
        return sendAfterSync(state, from, { type: "vote-response", term, granted: false });
      case "read-index-request":
        return refuseRead(state, from, message.position);
      case "vote-response":
      case "append-response":
      case "heartbeat-response":
      case "commit-notice": // the next heartbeat is answered
      case "read-index-response":
      case "timeout-now":
      case "transfer-request":
      case "pre-vote-request":
      case "pre-vote-response":
        return;
    }
  }

  #onReadIndexResponse({
    position,
    readIndex,
    lastIndex,
  }: Extract<RaftMessage, { type: "read-index-response" }>): void {
    const { forwardedReads, effects, log, commitIndex } = this.#state;
    const read = forwardedReads.take(position);
    if (read === undefined) return;
    // A leader that confirms reads has all that was committed before, unless voters have lost it.
    if (readIndex !== undefined && readIndex < read.committed) effects.contradicted = log.positionAt(commitIndex);
    if (readIndex === undefined || readIndex < read.committed) return effects.refuseRead(position);
    effects.confirmRead(position, readIndex);
    capLostAck(this.#state, lastIndex);
  }

  /** Entries that are committed and synced here, and were not handed out yet. */
  #takeCommitted(): readonly Entry[] {
    const state = this.#state;
    const through = logIndex(Math.min(state.commitIndex, state.log.persisted));
    if (through <= state.emittedIndex) return [];
    const committed = state.log.between(logIndex(state.emittedIndex + 1), through);
    state.emittedIndex = through;
    return committed;
  }

  #hardStateChange(): HardState | undefined {
    const current = hardStateOf(this.#state);
    const reported = this.#reportedHardState;
    invariant(current.term >= reported.term, () => `term ${current.term} after ${reported.term}`);
    if (current.term === reported.term && current.votedFor === reported.votedFor) return undefined;
    const isRevote = current.term === reported.term && reported.votedFor !== undefined;
    invariant(!isRevote, () => `vote for ${current.votedFor} after ${reported.votedFor} in term ${current.term}`);
    this.#reportedHardState = current;
    return current;
  }

  #leadershipChange(): Leadership | undefined {
    const current = leadershipOf(this.#state);
    const reported = this.#reportedLeadership;
    if (current.role === reported.role && current.term === reported.term && current.leader === reported.leader)
      return undefined;
    this.#reportedLeadership = current;
    return current;
  }
}
