/**
 * Submits this node's commands to the Raft leader, and returns each outcome once this node has applied the command. A
 * proposal can be lost or reach several leaders, so it is resubmitted until its id appears in an applied entry. The
 * catalog deduplicates by id, so each command takes effect only once.
 */

import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { type CommandId, type LogIndex, newCommandId } from "../../base/ids.ts";
import type { RandomSource } from "../../base/random-source.ts";
import type { Command } from "../../catalog/commands/command-types.ts";
import { encodeProposal, reencodeProposal } from "../../catalog/commands/proposal-codec.ts";
import type { Outcome } from "../../catalog/model/types.ts";
import type { QueueDepth } from "../queue-depth.ts";
import type { ProposalRequest, ProposalResult } from "../types.ts";

export interface ProposerOptions {
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly timeoutMs: number;
  /** How much longer than `timeoutMs` requests may wait at present. */
  readonly extraWaitMs: () => number;
  /** Why requests are not confirmed in time, and what to do (`stall-cause.ts`). */
  readonly stallCause: () => string;
  /** New proposals are refused while this many bytes of proposals are pending. */
  readonly maxPendingBytes: number;
  readonly applied: () => LogIndex;
  /**
   * Sends encoded proposals to the leader: at most `maxSubmitBytes`, or a single proposal. Delivery is not guaranteed.
   */
  readonly submit: (proposals: readonly Uint8Array[]) => void;
  /** The bytes that are still queued for sending to the leader. They are sent in the order of submission. */
  readonly queuedBytes: () => number;
}

/** A request that waits for an outcome. */
interface Waiter {
  readonly isAborted: (() => boolean) | undefined;
  readonly settle: (result: ProposalResult) => void;
}

interface Pending {
  readonly command: Command;
  /** Whether the requester supplied the id, which must then stay the same on every retry. */
  readonly hasGivenId: boolean;
  /** More than one if a client retries on this node. */
  readonly waiters: Waiter[];
  readonly deadlineMs: number;
  id: CommandId;
  bytes: Uint8Array;
  /** When the proposal is next resubmitted. `backoffMs` is the current interval. */
  dueMs: number;
  backoffMs: number;
  /** The value of `#submittedBytes` just after this proposal was last submitted. */
  throughBytes: number;
}

/**
 * The initial delay before a proposal without an outcome is resubmitted. It doubles each time, so that a slow log is
 * not flooded with duplicates.
 */
const resubmitMs = 1000;
/** Well below the size limit of a peer frame. */
const maxSubmitBytes = 1 << 20;
/** The estimated memory overhead of a pending proposal, in addition to its encoded bytes. */
const overheadBytes = 1024;

export class Proposer {
  readonly #options: ProposerOptions;
  readonly #pending = new Map<CommandId, Pending>();
  #pendingBytes = 0;
  #submittedBytes = 0;
  #unsent: Pending[] = [];
  #cancelResubmit: (() => void) | undefined;
  #cancelDeadline: (() => void) | undefined;
  #stopped = false;

  constructor(options: ProposerOptions) {
    this.#options = options;
  }

  /** The proposals that wait for their outcome. */
  get pending(): QueueDepth {
    return { count: this.#pending.size, sizeBytes: this.#pendingBytes };
  }

  /**
   * Calls `settle` exactly once, with the outcome or an error. After either error, the command may or may not take
   * effect, because it may already have reached a leader:
   * - `no-quorum`: the proposal timed out, or this node stopped.
   * - `upload-aborted`: every waiting request was aborted. This is checked before the first send and each resend.
   * @throws {DepositoError} `no-quorum` if this node is stopping; `too-many-requests` if too many proposals are
   * pending; `invalid-request` if the command exceeds the codec's limits. In these cases the command never takes
   * effect.
   */
  propose(proposal: ProposalRequest, settle: Waiter["settle"]): void {
    const { clock, timeoutMs, applied, maxPendingBytes } = this.#options;
    if (this.#stopped) throw new DepositoError("no-quorum", "this node is stopping; retry in a moment");
    if (this.#pendingBytes >= maxPendingBytes)
      throw new DepositoError(
        "too-many-requests",
        `${this.#pending.size} changes are already waiting on this node: ${this.#options.stallCause()}; retry later`,
      );
    const givenId = proposal.requester?.id;
    const id = givenId ?? newCommandId(this.#options.random);
    const waiter = { isAborted: proposal.requester?.isAborted, settle };
    const existing = this.#pending.get(id);
    if (existing !== undefined) return void existing.waiters.push(waiter);
    const nowMs = clock.monotonicMs();
    const pending: Pending = {
      command: proposal,
      id,
      bytes: encodeProposal({ id, basis: applied(), command: proposal }),
      hasGivenId: givenId !== undefined,
      waiters: [waiter],
      deadlineMs: nowMs + timeoutMs,
      dueMs: nowMs + resubmitMs,
      backoffMs: resubmitMs,
      throughBytes: 0,
    };
    this.#cancelDeadline ??= clock.after(timeoutMs, () => this.#rejectExpired());
    this.#track(pending);
  }

  /** Settles a proposal that this node has applied, or proposes it again if it had expired. */
  applied(id: CommandId, outcome: Outcome): void {
    const pending = this.#pending.get(id);
    if (pending === undefined) return;
    this.#remove(pending);
    if (outcome.type === "refused" && outcome.code === "expired") {
      // This node applies every entry in order and would have seen an earlier copy, so the command never took effect.
      if (!pending.hasGivenId) pending.id = newCommandId(this.#options.random);
      pending.bytes = reencodeProposal({ id: pending.id, basis: this.#options.applied(), command: pending.command });
      this.#track(pending);
    } else {
      settle(pending, outcome);
    }
  }

  /** Resends all pending proposals at once. Called when a leader becomes known or reconnects. */
  resubmit(): void {
    const all = this.#dropAborted([...this.#pending.values()]);
    for (const pending of all) this.#setBackoff(pending, resubmitMs);
    this.#send(all);
  }

  /** Fails all pending proposals, and refuses new ones. */
  stop(): void {
    this.#stopped = true;
    this.#cancelResubmit?.();
    this.#cancelDeadline?.();
    for (const pending of this.#pending.values()) this.#reject(pending, "this node is stopping");
  }

  #track(pending: Pending): void {
    const { bytes } = pending;
    this.#pending.set(pending.id, pending);
    this.#pendingBytes += bytes.length + overheadBytes;
    this.#enqueue(pending);
    this.#cancelResubmit ??= this.#options.clock.after(resubmitMs, () => this.#resubmitDue());
  }

  #remove({ id, bytes }: Pending): void {
    this.#pending.delete(id);
    this.#pendingBytes -= bytes.length + overheadBytes;
  }

  #enqueue(pending: Pending): void {
    this.#unsent.push(pending);
    if (this.#unsent.length > 1) return;
    this.#options.clock.defer(() => {
      // Check only now: after a pause, the process learns of disconnected clients during this event loop tick.
      const proposals = this.#dropAborted(this.#unsent);
      this.#unsent = [];
      if (!this.#stopped) this.#send(proposals);
    });
  }

  /** Drops the proposals whose requests have all been aborted, and returns the rest. */
  #dropAborted(proposals: readonly Pending[]): readonly Pending[] {
    return proposals.filter((pending) => {
      if (this.#pending.get(pending.id) !== pending) return false; // settled since it was queued
      if (pending.waiters.some(({ isAborted }) => isAborted?.() !== true)) return true;
      this.#remove(pending);
      settle(pending, new DepositoError("upload-aborted", "the client disconnected"));
      return false;
    });
  }

  #resubmitDue(): void {
    const { clock, queuedBytes } = this.#options;
    this.#cancelResubmit = undefined;
    if (this.#pending.size === 0) return;
    const nowMs = clock.monotonicMs();
    const all = [...this.#pending.values()];
    const sentBytes = this.#submittedBytes - queuedBytes();
    // A proposal that is still in the send queue cannot be lost, so its backoff starts at the next check at the
    // earliest.
    for (const pending of all)
      if (pending.throughBytes > sentBytes) pending.dueMs = nowMs + resubmitMs + pending.backoffMs;
    const due = this.#dropAborted(all.filter(({ dueMs }) => dueMs <= nowMs));
    for (const pending of due) this.#setBackoff(pending, 2 * pending.backoffMs);
    this.#send(due);
    this.#cancelResubmit = clock.after(resubmitMs, () => this.#resubmitDue());
  }

  #setBackoff(pending: Pending, backoffMs: number): void {
    pending.backoffMs = backoffMs;
    pending.dueMs = this.#options.clock.monotonicMs() + backoffMs;
  }

  /** Sends the proposals in batches that each fit into one frame. */
  #send(proposals: readonly Pending[]): void {
    let part: Uint8Array[] = [];
    let partBytes = 0;
    for (const pending of proposals) {
      const { bytes } = pending;
      this.#submittedBytes += bytes.length;
      pending.throughBytes = this.#submittedBytes;
      if (part.length > 0 && partBytes + bytes.length > maxSubmitBytes) {
        this.#options.submit(part);
        part = [];
        partBytes = 0;
      }
      part.push(bytes);
      partBytes += bytes.length;
    }
    if (part.length > 0) this.#options.submit(part);
  }

  /** Rejects the proposals that have timed out, and sets the shared timer for the next deadline. */
  #rejectExpired(): void {
    const { clock, timeoutMs, stallCause } = this.#options;
    this.#cancelDeadline = undefined;
    const nowMs = clock.monotonicMs();
    const extraMs = this.#options.extraWaitMs();
    let nextMs = Number.POSITIVE_INFINITY;
    for (const pending of this.#pending.values()) {
      if (pending.deadlineMs + extraMs <= nowMs)
        this.#reject(pending, `timed out after ${timeoutMs + extraMs} ms: ${stallCause()}`);
      else nextMs = Math.min(nextMs, pending.deadlineMs + extraMs, nowMs + timeoutMs);
    }
    if (nextMs < Number.POSITIVE_INFINITY)
      this.#cancelDeadline = clock.after(nextMs - nowMs, () => this.#rejectExpired());
  }

  #reject(pending: Pending, reason: string): void {
    this.#remove(pending);
    settle(pending, unknownOutcomeError(reason));
  }
}

function settle({ waiters }: Pending, result: ProposalResult): void {
  for (const waiter of waiters.splice(0)) waiter.settle(result);
}

function unknownOutcomeError(reason: string): DepositoError {
  return new DepositoError(
    "no-quorum",
    `${reason}; the change may or may not have been applied, and it is safe to retry the request`,
  );
}
