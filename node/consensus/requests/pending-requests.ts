/**
 * Holds this node's proposals and reads while they wait for a majority and for the local apply. Routes consensus events
 * to the `Proposer` and the `ReadBarrier`.
 */

import { memoryBudgets } from "../../base/memory-budgets.ts";
import type { AppliedBatch } from "../log/applier.ts";
import type { DriverEvents } from "../log/driver.ts";
import type { QueueDepth } from "../queue-depth.ts";
import type { ProposalRequest, ProposalResult } from "../types.ts";
import type { ProposerOptions } from "./proposer.ts";
import { Proposer } from "./proposer.ts";
import type { ReadBarrierOptions } from "./read-barrier.ts";
import { ReadBarrier } from "./read-barrier.ts";

export interface PendingRequestsOptions
  extends Omit<ProposerOptions, "maxPendingBytes">,
    Pick<ReadBarrierOptions, "requestReadIndex"> {
  /** How many times this node has started. Makes read positions unique across restarts. */
  readonly boots: number;
}

const maxPositionsPerBoot = 2 ** 30;
const maxWaitingReads = 65_536;

export class PendingRequests implements Pick<DriverEvents, "readsConfirmed" | "readsRefused"> {
  readonly #proposer: Proposer;
  readonly #reads: ReadBarrier;

  constructor(options: PendingRequestsOptions) {
    const { boots } = options;
    this.#proposer = new Proposer({ ...options, maxPendingBytes: memoryBudgets().pendingEntryBytes });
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
