/**
 * The library's retry options, and the policy that decides after each failed attempt whether to fail over at once, back
 * off, or give up.
 */

import { DepositoProblem, type FailedAttempt, isUnexpected, NodesUnreachable } from "../errors.ts";
import { isTlsError, isTransient } from "./classify-error.ts";

/** Controls timeouts and retries. */
export interface RetryOptions {
  /**
   * How long a call may go without progress, in milliseconds, including the pauses between attempts. Default: 15,000.
   * With 0, each request is sent only once. Otherwise a call tries every node before it fails, and its first idle
   * timeout does not count.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * How long a connection may be idle before it is dropped, in milliseconds. Default: 30,000. If another node is
   * available, an idle node that also fails a probe is dropped within three seconds.
   */
  readonly idleTimeoutMs?: number | undefined;
  /** Called before each retry. */
  readonly onRetry?: ((retry: Retry) => void) | undefined;
}

/** A failed attempt that is about to be retried. */
export interface Retry {
  /** The node that failed. */
  readonly endpoint: string;
  readonly error: Error;
  /** The pause before the next attempt; 0 while there are other nodes to try. */
  readonly pauseMs: number;
}

const defaultTimeoutMs = 15_000;
const defaultIdleTimeoutMs = 30_000;
const initialBackoffMs = 100;
const maxBackoffMs = 2000;

/** `RetryOptions` with defaults applied. */
export interface RetrySettings extends Pick<RetryOptions, "onRetry"> {
  readonly timeoutMs: number;
  readonly idleTimeoutMs: number;
}

export function retrySettingsOf(options: RetryOptions): RetrySettings {
  return {
    timeoutMs: options.timeoutMs ?? defaultTimeoutMs,
    idleTimeoutMs: options.idleTimeoutMs ?? defaultIdleTimeoutMs,
    onRetry: options.onRetry,
  };
}

/** One failed attempt, as input to the retry policy. */
export interface AttemptFailure {
  readonly endpoint: string;
  readonly error: Error;
  /** How long the connection had been idle when the attempt failed. */
  readonly idleMs: number;
  /** Whether the other side closed the connection, without a response, while a large body was being sent. */
  readonly isCutOff?: boolean;
}

/** The retry state of one request: exponential backoff with jitter, limited by a timeout. */
export class RetryPolicy {
  readonly #onRetry: RetryOptions["onRetry"];
  readonly #limitMs: number;
  readonly #endpoints: number;
  /** The last error of each endpoint, excluding refusals by a node. */
  readonly #lastErrors = new Map<string, Error>();
  #refusal: DepositoProblem | undefined;
  /** Endpoints that have failed since the last pause. The others are tried before pausing again. */
  readonly #failed = new Set<string>();
  readonly #tried = new Set<string>();
  /** The longest `Retry-After` since the last pause. */
  #retryAfterMs = 0;
  #spentMs = 0;
  #backoffMs = initialBackoffMs;

  /** `limitMs` can shorten the timeout that `options` sets. */
  constructor(options: RetrySettings, endpoints: number, limitMs: number) {
    this.#onRetry = options.onRetry;
    this.#limitMs = Math.min(options.timeoutMs, limitMs);
    this.#endpoints = endpoints;
  }

  /**
   * Records a failure and returns the pause before the next attempt.
   * @throws the last refusal, or {NodesUnreachable}, if the request must not be retried.
   */
  pauseAfter({ endpoint, error, idleMs }: AttemptFailure, mayRetry: boolean): number {
    if (error instanceof DepositoProblem && !isUnexpected(error)) this.#refusal = error;
    else this.#lastErrors.set(endpoint, error);
    // The first idle period is not counted: only that connection may be stuck, and a new one may work.
    if (this.#tried.size > 0) this.#spentMs += idleMs;
    this.#failed.add(endpoint);
    this.#tried.add(endpoint);
    const pauseMs = this.#pauseMs(error);
    this.#spentMs += pauseMs;
    // Give up rather than pause beyond the timeout, but try every node first.
    const isLate = this.#spentMs > this.#limitMs && (pauseMs > 0 || this.#tried.size >= this.#endpoints);
    const isExhausted = isLate || this.#noEndpointIsNode();
    if (!mayRetry || isExhausted || this.#limitMs === 0) throw this.#finalError(error);
    this.#onRetry?.({ endpoint, error, pauseMs });
    return pauseMs;
  }

  #pauseMs(error: Error): number {
    const { status, retryAfterSeconds = 0 } = error instanceof DepositoProblem ? error : {};
    this.#retryAfterMs = Math.max(this.#retryAfterMs, 1000 * retryAfterSeconds);
    // Always pause after a 429. Each node counts requests separately, so failing over at once would evade the rate
    // limit.
    if (this.#failed.size < this.#endpoints && status !== 429) return 0;
    const backoffMs = this.#backoffMs * (0.5 + Math.random() / 2); // jitter, so that clients do not retry in step
    const pauseMs = Math.round(Math.max(this.#retryAfterMs, backoffMs));
    this.#failed.clear();
    this.#retryAfterMs = 0;
    this.#backoffMs = Math.min(2 * this.#backoffMs, maxBackoffMs);
    return pauseMs;
  }

  /** Whether it is certain that no endpoint leads to a node, for example behind a captive portal. */
  #noEndpointIsNode(): boolean {
    const nonNodeErrors = [...this.#lastErrors.values()].filter(
      (error) => isTlsError(error) || (isUnexpected(error) && !isTransient(error)),
    );
    return nonNodeErrors.length === this.#endpoints;
  }

  /** Prefers the last refusal, which is more informative than a network error. */
  #finalError(error: Error): Error {
    if (this.#refusal !== undefined) return this.#refusal;
    const broken = [...this.#lastErrors];
    if (broken.every(([, failure]) => isUnexpected(failure))) return error;
    const attempts = broken.map(([endpoint, { message }]): FailedAttempt => ({ endpoint, reason: message }));
    return new NodesUnreachable(attempts, { cause: error });
  }
}
