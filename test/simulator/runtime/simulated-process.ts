/** A simulated process that can be paused and killed, with its own clock. */

import type { Clock } from "../../../node/base/clock.ts";
import type { NodeId } from "../../../node/base/ids.ts";
import type { Timeline } from "./timeline.ts";

/** What an exact wall clock shows at the start of a run. */
export const epochMs = 1_700_000_000_000;

/**
 * All external events enter through `run`. A paused process receives them when it resumes, and a dead one never does.
 */
export class SimulatedProcess {
  readonly node: NodeId;
  readonly number: number;
  readonly stop = new AbortController();
  readonly #timeline: Timeline;
  readonly #onThrow: (error: unknown) => void;
  readonly #skewMs: () => number;
  readonly #exitListeners = new Set<() => void>();
  #deferred: (() => void)[] = [];
  #isPaused = false;
  #isDead = false;

  constructor(options: {
    readonly node: NodeId;
    /** The sequence number among the node's processes, from 1. */
    readonly number: number;
    readonly timeline: Timeline;
    /** The offset of its wall clock. */
    readonly skewMs: () => number;
    /** Called for an uncaught exception. */
    readonly onThrow: (error: unknown) => void;
  }) {
    this.node = options.node;
    this.number = options.number;
    this.#timeline = options.timeline;
    this.#skewMs = options.skewMs;
    this.#onThrow = options.onThrow;
  }

  get isDead(): boolean {
    return this.#isDead;
  }
  get isPaused(): boolean {
    return this.#isPaused;
  }

  run(task: () => void): void {
    if (this.#isDead) return;
    if (this.#isPaused) {
      this.#deferred.push(task);
      return;
    }
    try {
      task();
    } catch (error) {
      this.#onThrow(error);
    }
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    // Run each task in its own tick, as the event loop would.
    for (const task of this.#deferred.splice(0)) this.#timeline.after(0, () => this.run(task));
  }

  terminate(): void {
    if (this.#isDead) return;
    this.#isDead = true;
    this.#deferred = [];
    for (const listener of this.#exitListeners) listener();
    this.#exitListeners.clear();
  }

  /** Calls `task` when the process exits, or at once if it already has. Returns a function that unsubscribes. */
  onExit(task: () => void): () => void {
    if (this.#isDead) task();
    else this.#exitListeners.add(task);
    return () => this.#exitListeners.delete(task);
  }

  /** This process's clock. Monotonic time restarts with each process. */
  get clock(): Clock {
    const timeline = this.#timeline;
    const bootMs = timeline.nowMs - 1000 * this.number;
    return {
      monotonicMs: () => timeline.nowMs - bootMs,
      wallMs: () => Math.floor(epochMs + timeline.nowMs + this.#skewMs()),
      after: (delayMs, task) => {
        let isDue = true;
        const fire = () => {
          // A timer that was cancelled while the process was paused must not fire afterwards.
          if (isDue) task();
        };
        // Like setTimeout, use whole milliseconds and at least one.
        const cancel = timeline.after(Math.max(1, Math.trunc(delayMs)), () => this.run(fire));
        return () => {
          isDue = false;
          cancel();
        };
      },
      defer: (task) => void timeline.after(0, () => this.run(task)),
    };
  }
}
