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
  /** Beyond this many bytes of unanswered proposals, no more are taken. */
  readonly maxPendingBytes: number;
  readonly applied: () => LogIndex;
  /** Sends encoded proposals to the leader, at most `maxSubmitBytes` of them or a single one; may lose them. */
  readonly submit: (proposals: readonly Uint8Array[]) => void;
  /** Bytes that still wait for the link to the leader; they leave in the order in which they were submitted. */
  readonly queuedBytes: () => number;
}

/** A request that waits for an outcome. */
interface Waiter {
  readonly isAborted: (() => boolean) | undefined;
  readonly settle: (result: ProposalResult) => void;
}

interface Pending {
  readonly command: Command;
  /** The command is repeated under the same id. */
  readonly hasGivenId: boolean;
  /** More than one where a client retries at this node. */
  readonly waiters: Waiter[];
  readonly deadlineMs: number;
  id: CommandId;
  bytes: Uint8Array;
  /** When it is submitted again, and the wait after that. */
  dueMs: number;
  backoffMs: number;
  /** The bytes of all that was submitted up to its last copy. */
  throughBytes: number;
}

/**
 * A proposal without an outcome is submitted again after this time, then after twice as long, and so on, so that a slow log
 * does not get ever more copies to write.
 */
const resubmitMs = 1000;
/** Well below what one frame between nodes may hold. */
const maxSubmitBytes = 1 << 20;
/** The estimated memory of a pending proposal besides its bytes. */
const overheadBytes = 1024;

/**
 * The door's side of the log: proposes commands exactly once and answers from this node's own apply.
 *
 * A proposal may be lost on the way or reach several leaders; it is submitted until its id is seen among the applied
 * entries. The catalog's window of recent ids makes the copies harmless.
 */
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
   * Calls `settle` once, with the outcome or the error: `no-quorum` after the timeout: the command may still happen, or never;
   * `upload-aborted` when the request was given up before it was sent: it never happens.
   * @throws {DepositoError} `no-quorum` when this node is stopping; `too-many-requests` when too much waits already;
   *   `invalid-request` when the command is beyond the limits of the codec. It never happens then.
   */
  propose(proposal: ProposalRequest, settle: Waiter["settle"]): void {
    const { clock, timeoutMs, applied, maxPendingBytes } = this.#options;
    if (this.#stopped) throw new DepositoError("no-quorum", "this node is stopping; ask another node");
    if (this.#pendingBytes >= maxPendingBytes)
      throw new DepositoError("too-many-requests", `${this.#pending.size} changes wait for a majority already`);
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

  /** This node has applied the command. */
  applied(id: CommandId, outcome: Outcome): void {
    const pending = this.#pending.get(id);
    if (pending === undefined) return;
    this.#remove(pending);
    if (outcome.type === "refused" && outcome.code === "expired") {
      // This node applies every entry in order and would have seen an earlier copy, so the command never happened.
      if (!pending.hasGivenId) pending.id = newCommandId(this.#options.random);
      pending.bytes = reencodeProposal({ id: pending.id, basis: this.#options.applied(), command: pending.command });
      this.#track(pending);
    } else {
      settle(pending, outcome);
    }
  }

  /** A leader has become known: everything unanswered goes to it at once. */
  resubmit(): void {
    const all = this.#dropAborted([...this.#pending.values()]);
    for (const pending of all) this.#setBackoff(pending, resubmitMs);
    this.#send(all);
  }

  /** Gives up all that waits, and refuses whatever comes. */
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
      // After a pause, the process learns only in this turn of the event loop that clients have left.
      const proposals = this.#dropAborted(this.#unsent);
      this.#unsent = [];
      if (!this.#stopped) this.#send(proposals);
    });
  }

  /** Gives up the proposals that no request waits for any more, and returns the others. */
  #dropAborted(proposals: readonly Pending[]): readonly Pending[] {
    return proposals.filter((pending) => {
      if (this.#pending.get(pending.id) !== pending) return false; // settled since it was gathered
      if (pending.waiters.some(({ isAborted }) => isAborted?.() !== true)) return true;
      this.#remove(pending);
      settle(pending, new DepositoError("upload-aborted", "the client went away"));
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
    // What has not left is not lost, so its wait begins at the next look at the earliest.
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

  /** Sends many at a time, but not more bytes than fit into one frame. */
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

  /** One timer for all proposals, set for the next one that is due. */
  #rejectExpired(): void {
    const { clock } = this.#options;
    this.#cancelDeadline = undefined;
    const nowMs = clock.monotonicMs();
    let nextMs = Number.POSITIVE_INFINITY;
    for (const pending of this.#pending.values()) {
      if (pending.deadlineMs <= nowMs) this.#reject(pending);
      else nextMs = Math.min(nextMs, pending.deadlineMs);
    }
    if (nextMs < Number.POSITIVE_INFINITY)
      this.#cancelDeadline = clock.after(nextMs - nowMs, () => this.#rejectExpired());
  }

  #reject(pending: Pending, reason = `no majority of voters answered within ${this.#options.timeoutMs} ms`): void {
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
    `${reason}; it may have happened or not: ask again, a repeated request is safe`,
  );
}
