/**
 * Limits how many expensive requests, such as large listings and archives, run at a time. The rest wait in a bounded
 * queue.
 */

import type { ServerResponse } from "node:http";
import { DepositoError } from "../../base/errors.ts";
import { FairSharePool } from "../../base/flow/fair-share-pool.ts";

interface Waiter {
  readonly owner: string;
  readonly size: number;
  readonly start: () => void;
}

export interface RequestQueueOptions {
  /** The maximum number of concurrent requests, or a shared budget from which each request takes its `size`. */
  readonly concurrency: number | FairSharePool;
  readonly maxQueued: number;
  /** A larger request counts as this size, so that it fits in the budget. */
  readonly maxSize?: number;
}

/** The memory that a large response and its compression need until it has been sent. */
export const largeResponseBytes = 4 << 20;

/**
 * Requests wait in arrival order, except that an owner (a client or an address) that has used up its share of the slots
 * goes after the others.
 *
 *   acquire ──► slot ──► response is built and sent ──► slot goes to the next request
 *     │          ▲
 *     └► queue ──┴ client disconnects: removed from the queue
 *          └ full: 429
 */
export class RequestQueue {
  readonly #slots: FairSharePool;
  readonly #queueSlots: FairSharePool;
  readonly #maxSize: number;
  readonly #waiters = new Set<Waiter>();

  constructor({ concurrency, maxQueued, maxSize = Number.POSITIVE_INFINITY }: RequestQueueOptions) {
    this.#maxSize = maxSize;
    this.#slots = typeof concurrency === "number" ? new FairSharePool(concurrency) : concurrency;
    this.#queueSlots = new FairSharePool(maxQueued);
    this.#slots.onRelease(() => this.#admit());
  }

  /**
   * Resolves when the request has a slot. The slot is released when the response has been sent.
   * @throws {DepositoError} `too-many-requests`; `upload-aborted`: the client has disconnected.
   */
  async acquire(owner: string, response: ServerResponse, wantedSize = 1): Promise<void> {
    const size = Math.min(wantedSize, this.#maxSize);
    if (response.destroyed) throw clientDisconnected();
    if (this.#waiters.size === 0 && this.#slots.tryAcquire(owner, size)) this.#releaseOnClose(owner, response, size);
    else await this.#wait(owner, response, size);
  }

  #releaseOnClose(owner: string, response: ServerResponse, size: number): void {
    response.once("close", () => this.#slots.release(owner, size));
  }

  #wait(owner: string, response: ServerResponse, size: number): Promise<void> {
    if (!this.#queueSlots.tryAcquire(owner))
      throw new DepositoError("too-many-requests", "too many requests of this kind are already queued");
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const dequeue = (): void => {
      this.#waiters.delete(waiter);
      this.#queueSlots.release(owner);
      response.off("close", onClose);
    };
    const onClose = (): void => {
      dequeue();
      reject(clientDisconnected());
      this.#admit();
    };
    const waiter: Waiter = {
      owner,
      size,
      start: () => {
        dequeue();
        this.#releaseOnClose(owner, response, size);
        resolve();
      },
    };
    this.#waiters.add(waiter);
    response.once("close", onClose);
    this.#admit();
    return promise;
  }

  #admit(): void {
    for (const { owner, size, start } of this.#waiters)
      if (this.#slots.tryAcquire(owner, size)) start();
      // The head of the queue does not fit yet. Stop here, so that smaller requests behind it cannot starve it.
      else if (!this.#slots.has(owner)) break;
  }
}

function clientDisconnected(): DepositoError {
  return new DepositoError("upload-aborted", "the client disconnected before the response was sent");
}
