/**
 * Decides how many requests a webhook's target gets at once. The limit grows while responses are quick, so that all the
 * target's workers are busy. It shrinks when responses slow down, which means that requests are queuing at the target.
 */

import { type Answer, postDeadlineMs } from "./post-event.ts";

const firstInFlight = 4;
const maxInFlight = 64;
/** A response counts as quick if it takes at most twice the quickest time plus this slack. */
const slackMs = 5000;
/** A target that is down gets one request in this time, however long its backlog is. */
export const restMs = 250;
const unavailableStatuses: ReadonlySet<number | undefined> = new Set([undefined, 408, 429, 502, 503, 504]);
/**
 * The target counts as down after this many such statuses without a success. Fewer may be caused by particular events.
 */
const failuresUntilDown = 8;
/**
 * After a timeout, the limit of a slow target does not grow for this many responses. Quick refusals make it seem to have
 * more workers, so the limit would soon cause the next timeout, and each makes the target handle an event twice.
 */
const responsesAfterTimeout = 16;

export class SendPace {
  #limit = firstInFlight;
  /** An estimate of the target's response time without queuing. */
  #quickestMs = Infinity;
  #unavailableCount = 0;
  #acceptedSinceTimeout = Infinity;
  #restUntilMs = -Infinity;

  limit(nowMs: number): number {
    return nowMs < this.#restUntilMs ? 0 : this.#limit;
  }

  /** `load` is how many requests were in flight once this one had begun. */
  noteAccepted(tookMs: number, load: number): void {
    this.#unavailableCount = 0;
    this.#restUntilMs = -Infinity;
    this.#quickestMs = load === 1 ? tookMs : Math.min(this.#quickestMs, tookMs);
    // One more request can double the response time of a target with one worker, so the goal is at most half the
    // deadline.
    const goalMs = Math.min(2 * this.#quickestMs + slackMs, postDeadlineMs / 2);
    // Little's law: this many requests would have been answered within the goal.
    const fitting = (load * goalMs) / tookMs;
    this.#acceptedSinceTimeout += 1;
    // The timeouts of a quick target come from particular events, not from queuing.
    const mayGrow = tookMs <= slackMs || this.#acceptedSinceTimeout > responsesAfterTimeout;
    if (this.#limit < fitting) {
      if (mayGrow) this.#limit = Math.min(this.#limit + 1, maxInFlight);
    } else if (tookMs > goalMs) this.#limit = Math.max(this.#limit - 1, 1);
  }

  noteFailed({ status, tookMs }: Answer, nowMs: number): void {
    if (!unavailableStatuses.has(status)) return;
    this.#unavailableCount += 1;
    const isDown = this.#unavailableCount >= failuresUntilDown;
    if (isDown) this.#restUntilMs = nowMs + restMs;
    // After a timeout, the target may still be working on the request.
    const isTimeout = status === undefined && tookMs > slackMs;
    if (isDown || isTimeout) this.#limit = Math.ceil(this.#limit / 2);
    if (isTimeout) this.#acceptedSinceTimeout = 0;
  }
}
