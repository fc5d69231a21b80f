/** Decides how many requests a webhook's target gets at once: enough for all its workers, and few that wait there. */

import { type Answer, postDeadlineMs } from "./post-event.ts";

const firstInFlight = 4;
const maxInFlight = 64;
/** How long a request may wait at the target, beyond the time of one other. */
const slackMs = 5000;
/** A target that is down gets one request in this time, however long its backlog is. */
export const restMs = 250;
const unavailableStatuses: ReadonlySet<number | undefined> = new Set([undefined, 408, 429, 502, 503, 504]);
/** Fewer of those in a row may be about their names. */
const downAfter = 8;

export class SendPace {
  #limit = firstInFlight;
  /** What the target needs for an event that does not wait there. */
  #quickestMs = Infinity;
  #unavailableCount = 0;
  #restUntilMs = -Infinity;

  limit(nowMs: number): number {
    return nowMs < this.#restUntilMs ? 0 : this.#limit;
  }

  /** `load` is how many requests were in flight once this one had begun. */
  noteAccepted(tookMs: number, load: number): void {
    this.#unavailableCount = 0;
    this.#restUntilMs = -Infinity;
    this.#quickestMs = load === 1 ? tookMs : Math.min(this.#quickestMs, tookMs);
    // Up to half of the deadline, one more request is answered in time even by a single worker.
    const goalMs = Math.min(2 * this.#quickestMs + slackMs, postDeadlineMs / 2);
    // Little's law: this many requests would have been answered within the goal.
    const fitting = (load * goalMs) / tookMs;
    if (this.#limit < fitting) this.#limit = Math.min(this.#limit + 1, maxInFlight);
    else if (tookMs > goalMs) this.#limit = Math.max(this.#limit - 1, 1);
  }

  noteFailed({ status, tookMs }: Answer, nowMs: number): void {
    if (!unavailableStatuses.has(status)) return;
    this.#unavailableCount += 1;
    const isDown = this.#unavailableCount >= downAfter;
    if (isDown) this.#restUntilMs = nowMs + restMs;
    // After a timeout, the target may still be working on the request.
    if (isDown || (status === undefined && tookMs > slackMs)) this.#limit = Math.ceil(this.#limit / 2);
  }
}
