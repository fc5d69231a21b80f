/**
 * The entry point of the Raft core: a pure state machine that turns each input into effects, which
 * consensus/log/driver.ts carries out.
 *
 * It follows Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm" (2014), and Ongaro's
 * dissertation for PreVote, CheckQuorum, ReadIndex and leadership transfer. The design is modeled on etcd-io/raft.
 *
 *   input ──► Raft.step ──► dispatch by message and role                    ──► Effects
 *          checks the term  election.ts   elects the leader
 *                           follower.ts   accepts appends, requests snapshots
 *                           leader.ts     commits, confirms reads; replicate.ts, heartbeats.ts, transfer.ts, membership.ts
 *                           state.ts      the state record that all of them mutate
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
import { changeMembership, isCaughtUp } from "./membership.ts";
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

  /** 0 before the first step, so that the driver ticks at once and the timers start. */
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
        isCaughtUp: isCaughtUp(this.#state, leaderState, node),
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
    // A sole voter needs no other votes, so it campaigns at once.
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

  /** Applies the term rules (§5.1), then handles the message. */
  #receive(from: NodeId, message: RaftMessage): void {
    const state = this.#state;
    if (from === state.options.id) return;
    // A pre-vote refers to a term that has not started, so the term rules below do not apply.
    if (message.type === "pre-vote-request") return onPreVoteRequest(state, from, message);
    if (message.type === "pre-vote-response") return onPreVoteResponse(state, from, message);
    if (message.term < state.term) return this.#receiveStale(from, message);
    if (message.term > state.term) {
      // A removed or partitioned node must not depose a leader that the other nodes still have contact with (§6).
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

  /** Responds to a message from an earlier term with the current term, so that the sender catches up. */
  #receiveStale(from: NodeId, message: RaftMessage): void {
    const state = this.#state;
    const { term, log } = state;
    switch (message.type) {
      case "append-request":
      case "install-snapshot-request":
      case "heartbeat-request": {
        // Without a response, the stale leader would never learn of this node's term and step down.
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
      case "commit-notice": // the sender learns the term from the response to its next heartbeat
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
    // A leader that confirms reads has every previously committed entry, unless voters have lost data.
    if (readIndex !== undefined && readIndex < read.committed) effects.contradicted = log.positionAt(commitIndex);
    if (readIndex === undefined || readIndex < read.committed) return effects.refuseRead(position);
    effects.confirmRead(position, readIndex);
    capLostAck(this.#state, lastIndex);
  }

  /** The entries that are committed, synced locally and not yet passed to the driver. */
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
