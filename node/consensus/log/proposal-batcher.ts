import type { Clock } from "../../base/clock.ts";
import { Coalescer } from "../../base/flow/coalescer.ts";
import type { LogIndex, NodeId } from "../../base/ids.ts";

/** Has the core append the commands of these nodes; returns the last entry's index, or undefined when they were refused. */
type Append = (commands: readonly Uint8Array[], proposers: readonly NodeId[]) => LogIndex | undefined;

/**
 * Commands reach the leader's log in rounds:
 *
 *   gathered ──► one append ──► one message to each follower, one sync on each node ──► committed
 *       ▲                                                                                 │
 *       └────────────────────── what came meanwhile is the next round ◄───────────────────┘
 *
 * A round costs about the same however many commands share it. So they are gathered while a round is under way, and then for
 * some turns of the event loop. A single command on an idle leader does not wait.
 *
 * Followers may be far away. When this node's own disk has the round and a majority has not, the next one begins after
 * `pipelineDelayMs`, so that several rounds are under way at once.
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
  /** The last entry of the newest round while that is under way. */
  #inFlightIndex: LogIndex | undefined;
  /** When this node's disk had that round. */
  #syncedMs: number | undefined;
  #cancelPipelineTimer: (() => void) | undefined;

  /** Commands of `maxBatchBytes` begin a round of their own at once. */
  constructor(clock: Clock, maxBatchBytes: number, append: Append) {
    this.#clock = clock;
    this.#coalescer = new Coalescer(clock);
    this.#maxBatchBytes = maxBatchBytes;
    this.#append = append;
  }

  /** Commands for this round or the next. */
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

  /** This node's disk has everything up to `index`. */
  synced(index: LogIndex): void {
    if (this.#inFlightIndex === undefined || index < this.#inFlightIndex) return;
    this.#syncedMs ??= this.#clock.monotonicMs();
    this.#armPipelineTimer();
  }

  /** A majority has everything up to `index`. */
  committed(index: LogIndex): void {
    if (this.#inFlightIndex !== undefined && index >= this.#inFlightIndex) this.finishBatch();
  }

  /** The round is over: it is committed, or this node does not lead any more. */
  finishBatch(): void {
    this.#clearInFlight();
    if (this.#queued.length > 0) this.#scheduleFlush();
  }

  /** Sets a timer only when commands wait: a lone write needs none. */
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
