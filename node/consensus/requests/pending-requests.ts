/**
 * Holds this node's proposals and reads while they wait for a majority and for the local apply. Routes consensus events
 * to the `Proposer` and the `ReadBarrier`.
 */

import type { Clock } from "../../base/clock.ts";
import type { LogIndex } from "../../base/ids.ts";
import type { RandomSource } from "../../base/random-source.ts";
import type { AppliedBatch } from "../log/applier.ts";
import type { DriverEvents } from "../log/driver.ts";
import type { QueueDepth } from "../queue-depth.ts";
import type { ProposalRequest, ProposalResult } from "../types.ts";
import { Proposer } from "./proposer.ts";
import { ReadBarrier } from "./read-barrier.ts";

export interface PendingRequestsOptions {
  readonly clock: Clock;
  readonly random: RandomSource;
  /** How many times this node has started. Makes read positions unique across restarts. */
  readonly boots: number;
  readonly timeoutMs: number;
  /** Why requests are not confirmed in time, and what to do (`stall-cause.ts`). */
  readonly stallCause: () => string;
  readonly applied: () => LogIndex;
  /** Sends proposals to the leader, if there is one. Delivery is not guaranteed. */
  readonly submit: (proposals: readonly Uint8Array[]) => void;
  /** The bytes that are still queued for sending to the leader. */
  readonly queuedBytes: () => number;
  /** Starts a read in the core. */
  readonly requestReadIndex: (position: number) => void;
}

const maxPositionsPerBoot = 2 ** 30;
const maxPendingBytes = 32 << 20;
const maxWaitingReads = 65_536;

export class PendingRequests implements Pick<DriverEvents, "readsConfirmed" | "readsRefused"> {
  readonly #proposer: Proposer;
  readonly #reads: ReadBarrier;

  constructor(options: PendingRequestsOptions) {
    const { boots } = options;
    this.#proposer = new Proposer({ ...options, maxPendingBytes });
    this.#reads = new ReadBarrier({
      ...options,
      maxWaiting: maxWaitingReads,
      firstPosition: boots * maxPositionsPerBoot,
    });
  }

  get proposals(): QueueDepth {
    return this.#proposer.pending;
  }

  get waitingReads(): number {
    return this.#reads.waiting;
  }

  /** See `Proposer.propose`. */
  propose(proposal: ProposalRequest, settle: (result: ProposalResult) => void): void {
    this.#proposer.propose(proposal, settle);
  }

  barrier(): Promise<void> {
    return this.#reads.barrier();
  }

  readsConfirmed(reads: Parameters<DriverEvents["readsConfirmed"]>[0]): void {
    this.#reads.confirmed(reads);
  }

  readsRefused(positions: readonly number[]): void {
    this.#reads.refused(positions);
  }

  /** Resends pending proposals and refused reads to the new leader. */
  leaderChanged(): void {
    this.#proposer.resubmit();
    this.#reads.retry();
  }

  /** Resends pending proposals, which may have been lost with the previous connection to the leader. */
  leaderReconnected(): void {
    this.#proposer.resubmit();
  }

  applied(results: AppliedBatch["results"]): void {
    for (const { id, outcome } of results) this.#proposer.applied(id, outcome);
    this.#reads.appliedAdvanced();
  }

  /** Fails every request that is waiting for a majority, and refuses new ones. */
  rejectAll(): void {
    this.#proposer.stop();
    this.#reads.stop();
  }
}
