/**
 * A queue that coalesces concurrent single-file calls into batch requests. `BatchingClient` has one for each kind of
 * call.
 */

import { orAborted } from "../base/abortable.ts";
import type { FailedFile } from "./results.ts";

interface PendingCall<Call, Result> {
  readonly call: Call;
  readonly signal: AbortSignal | undefined;
  readonly resolve: (result: Result) => void;
  readonly reject: (error: unknown) => void;
}

const maxBatchSize = 1000;
const maxBatchBytes = 2 * 1024 * 1024;
const maxInFlight = 2;

/** Calls that arrive while requests are in flight are queued and share the next request. */
export class CallBatcher<Call extends { readonly name: string }, Result extends object> {
  readonly #send: (calls: readonly Call[]) => Promise<readonly (Result | FailedFile)[]>;
  readonly #bytesOf: (call: Call) => number;
  #queue: PendingCall<Call, Result>[] = [];
  #inFlight = 0;
  #isScheduled = false;

  /** `send` must return one result for each call, in the same order. */
  constructor(
    send: (calls: readonly Call[]) => Promise<readonly (Result | FailedFile)[]>,
    bytesOf: (call: Call) => number = () => 0,
  ) {
    this.#send = send;
    this.#bytesOf = bytesOf;
  }

  /**
   * Queues a call. A call that is aborted while queued is not sent.
   * @throws the error that the single-file call would throw.
   */
  submit(call: Call, signal?: AbortSignal): Promise<Result> {
    const result = new Promise<Result>((resolve, reject) => {
      this.#queue.push({ call, signal, resolve, reject });
      this.#schedule();
    });
    return orAborted(result, signal);
  }

  /** Defers sending by a tick, so that calls made in the same tick share a request. */
  #schedule(): void {
    if (this.#isScheduled || this.#inFlight >= maxInFlight || this.#queue.length === 0) return;
    this.#isScheduled = true;
    setTimeout(() => {
      this.#isScheduled = false;
      this.#inFlight += 1;
      void this.#sendNext().finally(() => {
        this.#inFlight -= 1;
        this.#schedule();
      });
      this.#schedule();
    });
  }

  /**
   * Returns how many queued calls go into the next request. A name may occur only once in a request, because a node
   * uses the name to recognize finished work when part of the request is retried.
   */
  #nextBatchSize(): number {
    let bytes = 0;
    const names = new Set<string>();
    const index = this.#queue.findIndex(({ call }, position) => {
      bytes += this.#bytesOf(call);
      return position === maxBatchSize || bytes > maxBatchBytes || names.add(call.name).size === position;
    });
    return index === -1 ? maxBatchSize : Math.max(1, index);
  }

  async #sendNext(): Promise<void> {
    const batch = this.#queue.splice(0, this.#nextBatchSize()).filter(({ signal }) => signal?.aborted !== true);
    if (batch.length === 0) return;
    try {
      const results = await this.#send(batch.map(({ call }) => call));
      for (const [index, { resolve, reject }] of batch.entries()) {
        const result = results[index];
        if (result !== undefined && !("error" in result)) resolve(result);
        else reject(result?.error ?? new Error("the node returned no result for this file"));
      }
    } catch (error) {
      for (const { reject } of batch) reject(error);
    }
  }
}
