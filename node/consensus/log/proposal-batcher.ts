/**
 * Batches proposed commands on the Raft leader, so that many commands share one append, one message per follower and
 * one disk sync per node.
 */

import type { Clock } from "../../base/clock.ts";
import { Coalescer } from "../../base/flow/coalescer.ts";
import type { LogIndex, NodeId } from "../../base/ids.ts";

/** Appends the commands through the core. Returns the index of the last entry, or undefined if they were refused. */
type Append = (commands: readonly Uint8Array[], proposers: readonly NodeId[]) => LogIndex | undefined;

/**
 * The cycle of a batch:
 *
 *    queued ───► one append ──► one message to each follower, one sync on each node ──► committed
 *       ▲                                                                                 │
 *       └─────────────── commands queued in the meantime form the next batch ◄────────────┘
 *
 * A batch costs about the same regardless of its size. So commands are queued while a batch is in flight, and for a few
 * more event loop ticks after that. A single command on an idle leader does not wait.
 *
 * Followers may have high latency. If the leader has synced a batch but a majority has not, the next batch starts after
 * `pipelineDelayMs`, so that several batches are in flight at once.
 */
export class ProposalBatcher {
  readonly #clock: Clock;
  readonly #coalescer: Coalescer;
  readonly #maxBatchBytes: number;
  readonly #append: Append;
  #queued: Uint8Array[] = [];
  #proposers: NodeId[] = [];
  #queuedBytes = 0;
  #isFlushScheduled = false;
  /** The last index of the newest batch, while that batch is in flight. */
  #inFlightIndex: LogIndex | undefined;
  /** When this node synced that batch. */
  #syncedMs: number | undefined;
  #cancelPipelineTimer: (() => void) | undefined;

  /** The queue is flushed at once when it reaches `maxBatchBytes`. */
  constructor(clock: Clock, maxBatchBytes: number, append: Append) {
    this.#clock = clock;
    this.#coalescer = new Coalescer(clock);
    this.#maxBatchBytes = maxBatchBytes;
    this.#append = append;
  }

  /** Queues commands for the next batch. */
  add(commands: readonly Uint8Array[], proposer: NodeId): void {
    if (!this.#proposers.includes(proposer)) this.#proposers.push(proposer);
    for (const command of commands) {
      this.#queued.push(command);
      this.#queuedBytes += command.byteLength;
    }
    if (this.#queuedBytes >= this.#maxBatchBytes) this.#flush();
    else if (this.#inFlightIndex === undefined) this.#scheduleFlush();
    else this.#armPipelineTimer();
  }

  /** Records that this node has synced the log up to `index`. */
  synced(index: LogIndex): void {
    if (this.#inFlightIndex === undefined || index < this.#inFlightIndex) return;
    this.#syncedMs ??= this.#clock.monotonicMs();
    this.#armPipelineTimer();
  }

  /** Records that the log is committed up to `index`. */
  committed(index: LogIndex): void {
    if (this.#inFlightIndex !== undefined && index >= this.#inFlightIndex) this.finishBatch();
  }

  /**
   * Stops waiting for the batch in flight, because it is committed, leadership changed or the pipeline delay has
   * passed.
   */
  finishBatch(): void {
    this.#clearInFlight();
    if (this.#queued.length > 0) this.#scheduleFlush();
  }

  /** Sets a timer only if commands are queued, so that a single write needs none. */
  #armPipelineTimer(): void {
    if (this.#syncedMs === undefined || this.#queued.length === 0 || this.#cancelPipelineTimer !== undefined) return;
    const remainingMs = this.#syncedMs + pipelineDelayMs - this.#clock.monotonicMs();
    if (remainingMs <= 0) this.finishBatch();
    else this.#cancelPipelineTimer = this.#clock.after(remainingMs, () => this.finishBatch());
  }

  #clearInFlight(): void {
    this.#cancelPipelineTimer?.();
    this.#cancelPipelineTimer = undefined;
    this.#syncedMs = undefined;
    this.#inFlightIndex = undefined;
  }

  #scheduleFlush(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    this.#coalescer.schedule(() => {
      this.#isFlushScheduled = false;
      if (this.#inFlightIndex === undefined && this.#queued.length > 0) this.#flush();
    });
  }

  #flush(): void {
    const commands = this.#queued;
    const proposers = this.#proposers;
    this.#coalescer.recordBatchSize(commands.length);
    this.#queued = [];
    this.#proposers = [];
    this.#queuedBytes = 0;
    this.#clearInFlight();
    this.#inFlightIndex = this.#append(commands, proposers);
  }
}

const pipelineDelayMs = 5;
