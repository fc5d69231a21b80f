/**
 * Limits how many tasks run in each tick of the event loop, so that a busy node still accepts connections and responds
 * to health checks promptly.
 */

import type { Server } from "node:http";
import type { Clock } from "../../base/clock.ts";

/** Each task takes a few milliseconds at most. */
const defaultPerTick = 16;
/** About the number of request slots. */
const maxSkippedTicks = 2048;

/**
 * A server accepts one connection per tick. If every tick ran all queued work, a health check behind a thousand new
 * clients would wait for all their requests. So each tick runs only a few tasks, and the tick after a new connection
 * runs none. Under a constant stream of connections, every other tick runs tasks.
 *
 *   run ──not busy──► runs at once
 *    └────► queue ──► `perTick` tasks in each tick, first in, first out
 */
export class EventLoopThrottle {
  readonly #clock: Pick<Clock, "defer">;
  readonly #perTick: number;
  readonly #queue: (() => void)[] = [];
  #startedThisTick = 0;
  #isTickScheduled = false;
  /** Whether a connection arrived since the last tick, in which case more may be waiting to be accepted. */
  #hasNewConnection = false;
  #isAccepting = false;
  /** Skipped ticks that have not been made up for yet. No tick is skipped while `#mustCatchUp` is set. */
  #skippedTicks = 0;
  #mustCatchUp = false;

  constructor(clock: Pick<Clock, "defer">, perTick = defaultPerTick) {
    this.#clock = clock;
    this.#perTick = perTick;
  }

  watch(server: Server): void {
    server.on("connection", () => {
      this.#hasNewConnection = true;
      this.#isAccepting = true;
      this.#scheduleTick();
    });
  }

  /** Whether the next task will have to wait. */
  get isBusy(): boolean {
    return this.#isSkippingTick || this.#startedThisTick >= this.#perTick || this.#queue.length > 0;
  }

  /** Runs a task now, or queues it for a later tick. */
  run(task: () => void): void {
    if (this.isBusy) {
      this.#scheduleTick();
      this.#queue.push(task);
    } else {
      this.countTask();
      task();
    }
  }

  /** Resolves when the caller may do its next unit of work. */
  next(): Promise<void> {
    return new Promise((resolve) => this.run(resolve));
  }

  /** Counts a task that ran without going through the queue. */
  countTask(): void {
    this.#scheduleTick();
    this.#startedThisTick += 1;
  }

  get #isSkippingTick(): boolean {
    return this.#isAccepting && !this.#mustCatchUp;
  }

  #scheduleTick(): void {
    if (this.#isTickScheduled) return;
    this.#isTickScheduled = true;
    this.#clock.defer(this.#tick);
  }

  readonly #tick = (): void => {
    this.#isTickScheduled = false;
    this.#isAccepting = this.#hasNewConnection;
    this.#hasNewConnection = false;
    this.#countSkippedTicks();
    const due = this.#isSkippingTick ? [] : this.#queue.splice(0, this.#perTick);
    this.#startedThisTick = due.length;
    if (this.#isAccepting || due.length > 0 || this.#queue.length > 0) this.#scheduleTick();
    for (const task of due) task();
  };

  #countSkippedTicks(): void {
    if (!this.#isAccepting && this.#queue.length === 0) this.#skippedTicks = 0;
    else this.#skippedTicks = Math.max(0, this.#skippedTicks + (this.#isSkippingTick ? 1 : -1));
    if (this.#skippedTicks === 0) this.#mustCatchUp = false;
    if (this.#skippedTicks === maxSkippedTicks) this.#mustCatchUp = true;
  }
}
