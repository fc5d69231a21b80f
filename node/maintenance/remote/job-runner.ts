/**
 * Repeats the steps of one remote's jobs until they are stopped. A job that fails backs off, and the log gets one line
 * when the remote starts to fail in a new way and one when it works again.
 */

import type { Clock } from "../../base/clock.ts";
import { asExpectedError, type DepositoError, type ErrorCode } from "../../base/errors.ts";
import { sleep } from "../../base/flow/abort.ts";
import type { RandomSource } from "../../base/random-source.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { RemoteTuning } from "./tuning.ts";

export interface JobRunnerOptions {
  readonly clock: Clock;
  readonly random: Pick<RandomSource, "random">;
  readonly logger: Logger;
  readonly tuning: Pick<RemoteTuning, "retryMs" | "maxRetryMs">;
  readonly signal: AbortSignal;
}

interface Failure {
  readonly code: ErrorCode;
  readonly count: number;
  readonly atMs: number;
}

/** A job that has not failed again within this many of the longest delays has no work left that could fail. */
const staleAfterRetries = 10;

export class JobRunner {
  readonly #options: JobRunnerOptions;
  /** By job, because a full remote fails uploads while it answers reads. */
  readonly #failures = new Map<string, Failure>();

  constructor(options: JobRunnerOptions) {
    this.#options = options;
  }

  /**
   * Calls `step` until the signal aborts. It resolves to the delay before its next call. Several loops may share a
   * name. Rejects only on a bug or a damaged catalog.
   */
  async run(job: string, step: () => Promise<number>): Promise<void> {
    const { clock, signal } = this.#options;
    while (!signal.aborted) {
      let delayMs: number;
      try {
        delayMs = await step();
        if (!signal.aborted) this.#noteSuccess(job);
      } catch (error) {
        if (signal.aborted) return;
        delayMs = this.#noteFailure(job, asExpectedError(error));
      }
      await sleep(clock, delayMs, signal);
    }
  }

  #noteSuccess(job: string): void {
    const { clock, logger, tuning } = this.#options;
    if (this.#failures.size === 0) return;
    const staleMs = clock.monotonicMs() - staleAfterRetries * tuning.maxRetryMs;
    for (const [name, { atMs }] of this.#failures) if (name === job || atMs < staleMs) this.#failures.delete(name);
    if (this.#failures.size === 0) logger.info("the remote works again");
  }

  /** Returns the delay before the next attempt. */
  #noteFailure(job: string, error: DepositoError): number {
    const { clock, random, logger, tuning } = this.#options;
    const { code } = error;
    if (code === "catalog-damaged") throw error;
    if (!code.startsWith("remote-")) {
      logger.debug({ job, err: error }, "a job for a remote was interrupted; retrying");
      return tuning.retryMs;
    }
    if (!this.#failures.values().some((failure) => failure.code === code))
      logger.warn({ job, code, error: error.message }, "the remote fails; retrying with growing delays");
    const count = (this.#failures.get(job)?.count ?? 0) + 1;
    this.#failures.set(job, { code, count, atMs: clock.monotonicMs() });
    const delayMs = Math.max(tuning.retryMs * 2 ** (count - 1), (error.retryAfterSeconds ?? 0) * 1000);
    return Math.min(delayMs, tuning.maxRetryMs) * (1 + random.random() / 4);
  }
}
