import { type BrokenAttempt, DepositoProblem, isUnexpected, NodesUnreachable } from "../errors.ts";
import { isTlsError, isTransient } from "./classify-error.ts";

/** When requests are repeated. */
export interface RetryOptions {
  /**
   * Milliseconds that may pass without a byte moving, pauses between attempts included; 15,000 if left out; 0 sends
   * each request once. Every node is asked before a call fails, and after a silence another connection is tried.
   */
  readonly limitMs?: number | undefined;
  /**
   * Milliseconds of silence after which a node is given up; 30,000 if left out. If there is another node, three seconds
   * are enough when it does not answer a probe either.
   */
  readonly silenceMs?: number | undefined;
  /** Called before a request is sent again. */
  readonly onRetry?: ((retry: Retry) => void) | undefined;
}

/** A failure after which the request is repeated. */
export interface Retry {
  /** The node that failed. */
  readonly endpoint: string;
  readonly error: Error;
  /** The pause before the next attempt; 0 while there are other nodes to ask. */
  readonly pauseMs: number;
}

const defaultLimitMs = 15_000;
const initialBackoffMs = 100;
const maxBackoffMs = 2000;

/** One failed attempt. */
export interface FailedAttempt {
  readonly endpoint: string;
  readonly error: Error;
  /** How long no byte had moved before. */
  readonly idleMs: number;
}

/** Decides when one request is repeated, and when it is given up. */
export class RetryPolicy {
  readonly #onRetry: RetryOptions["onRetry"];
  readonly #limitMs: number;
  readonly #endpoints: number;
  /** The last failure of each node that is no refusal of its own. */
  readonly #lastErrors = new Map<string, Error>();
  #refusal: DepositoProblem | undefined;
  /** Nodes that have failed since the last pause: the others are asked first. */
  readonly #failed = new Set<string>();
  readonly #tried = new Set<string>();
  /** The longest `Retry-After` of them. */
  #retryAfterMs = 0;
  #spentMs = 0;
  #backoffMs = initialBackoffMs;

  /** `limitMs` can shorten the time limit of the options. */
  constructor(options: RetryOptions, endpoints: number, limitMs: number) {
    this.#onRetry = options.onRetry;
    this.#limitMs = Math.min(options.limitMs ?? defaultLimitMs, limitMs);
    this.#endpoints = endpoints;
  }

  /**
   * Returns the pause before the next attempt.
   * @throws the last refusal, or {NodesUnreachable}, when the time limit is reached.
   */
  pauseAfter({ endpoint, error, idleMs }: FailedAttempt, mayRetry: boolean): number {
    if (error instanceof DepositoProblem && !isUnexpected(error)) this.#refusal = error;
    else this.#lastErrors.set(endpoint, error);
    // The first silence may be that of one connection, where another would get through.
    if (this.#tried.size > 0) this.#spentMs += idleMs;
    this.#failed.add(endpoint);
    this.#tried.add(endpoint);
    const pauseMs = this.#pauseMs(error);
    this.#spentMs += pauseMs;
    // Gives up before a pause that is too long, but not before every node was asked.
    const isLate = this.#spentMs > this.#limitMs && (pauseMs > 0 || this.#tried.size >= this.#endpoints);
    const isExhausted = isLate || this.#noEndpointIsNode();
    if (!mayRetry || isExhausted || this.#limitMs === 0) throw this.#finalError(error);
    this.#onRetry?.({ endpoint, error, pauseMs });
    return pauseMs;
  }

  #pauseMs(error: Error): number {
    const { status, retryAfterSeconds = 0 } = error instanceof DepositoProblem ? error : {};
    this.#retryAfterMs = Math.max(this.#retryAfterMs, 1000 * retryAfterSeconds);
    // Another node would count the requests anew, which would evade the limit.
    if (this.#failed.size < this.#endpoints && status !== 429) return 0;
    const backoffMs = this.#backoffMs * (0.5 + Math.random() / 2); // so that many clients do not come back at once
    const pauseMs = Math.round(Math.max(this.#retryAfterMs, backoffMs));
    this.#failed.clear();
    this.#retryAfterMs = 0;
    this.#backoffMs = Math.min(2 * this.#backoffMs, maxBackoffMs);
    return pauseMs;
  }

  /** Whether none of the addresses leads to a node for certain, as behind the login page of a hotel. */
  #noEndpointIsNode(): boolean {
    const nonNodeErrors = [...this.#lastErrors.values()].filter(
      (error) => isTlsError(error) || (isUnexpected(error) && !isTransient(error)),
    );
    return nonNodeErrors.length === this.#endpoints;
  }

  /** The last refusal if there was one, because it says more than a missing answer. */
  #finalError(error: Error): Error {
    if (this.#refusal !== undefined) return this.#refusal;
    const broken = [...this.#lastErrors];
    if (broken.every(([, failure]) => isUnexpected(failure))) return error;
    const attempts = broken.map(([endpoint, { message }]): BrokenAttempt => ({ endpoint, reason: message }));
    return new NodesUnreachable(attempts, { cause: error });
  }
}
