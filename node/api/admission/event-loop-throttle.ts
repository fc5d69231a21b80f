import type { Server } from "node:http";
import type { Clock } from "../../base/clock.ts";

/** Pieces of some milliseconds at most. */
const defaultPerTick = 16;
/** As many as there are places for requests. */
const maxSkippedTicks = 2048;

/**
 * Limits the work of each turn of the event loop. A server accepts one connection in each turn: if each turn did all
 * waiting work, a health check behind a thousand new clients would wait for all their requests. So each turn does a few
 * pieces, and after a new connection the next turn does none. Under constant connections every other turn works.
 *
 *   run ──few want it──► at once
 *    └────► waits ──► so many in each turn, first come, first served
 */
export class EventLoopThrottle {
  readonly #clock: Pick<Clock, "defer">;
  readonly #perTick: number;
  readonly #queue: (() => void)[] = [];
  #startedThisTick = 0;
  #isTickScheduled = false;
  /** Whether a connection came since the last turn, so that more may wait at the port. */
  #hasNewConnection = false;
  #isAccepting = false;
  /** Turns without work that are still to be made up for; while `#mustCatchUp`, there are no new ones. */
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

  /** Whether the next piece will have to wait. */
  get isBusy(): boolean {
    return this.#isSkippingTick || this.#startedThisTick >= this.#perTick || this.#queue.length > 0;
  }

  /** Does a piece, at once or in its turn. */
  run(task: () => void): void {
    if (this.isBusy) {
      this.#scheduleTick();
      this.#queue.push(task);
    } else {
      this.countTask();
      task();
    }
  }

  /** Resolves when the next piece may be done. */
  next(): Promise<void> {
    return new Promise((resolve) => this.run(resolve));
  }

  /** Counts a piece of work that was done without waiting for its turn. */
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
