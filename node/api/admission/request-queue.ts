import type { ServerResponse } from "node:http";
import { DepositoError } from "../../base/errors.ts";
import { FairSharePool } from "../../base/flow/fair-share-pool.ts";

interface Waiter {
  readonly owner: string;
  readonly size: number;
  readonly start: () => void;
}

export interface RequestQueueOptions {
  /** The number of requests at a time, or a budget of which each request takes a part. */
  readonly concurrency: number | FairSharePool;
  readonly maxQueued: number;
}

/** The memory of a long answer with its compression, until it has left. */
export const largeResponseBytes = 4 << 20;

/**
 * Answers few expensive requests at a time. The others wait in the order of their arrival, except that an owner (a
 * client or an address) that has its share of the places comes after the others.
 *
 *   enter ──► a place ──► the answer is made, and sent ──► the next one's
 *     │         ▲
 *     └► line ──┴ its client leaves: out of it
 *         └ full: 429
 */
export class RequestQueue {
  readonly #slots: FairSharePool;
  readonly #queueSlots: FairSharePool;
  readonly #waiters = new Set<Waiter>();

  constructor({ concurrency, maxQueued }: RequestQueueOptions) {
    this.#slots = typeof concurrency === "number" ? new FairSharePool(concurrency) : concurrency;
    this.#queueSlots = new FairSharePool(maxQueued);
    this.#slots.onRelease(() => this.#admit());
  }

  /**
   * Resolves when the request may be answered; its place is free again once the answer has left this process.
   * @throws {DepositoError} `too-many-requests`; `upload-aborted`: its client has gone.
   */
  async acquire(owner: string, response: ServerResponse, size = 1): Promise<void> {
    if (response.destroyed) throw clientDisconnected();
    if (this.#waiters.size === 0 && this.#slots.tryAcquire(owner, size)) this.#releaseOnClose(owner, response, size);
    else await this.#wait(owner, response, size);
  }

  #releaseOnClose(owner: string, response: ServerResponse, size: number): void {
    response.once("close", () => this.#slots.release(owner, size));
  }

  #wait(owner: string, response: ServerResponse, size: number): Promise<void> {
    if (!this.#queueSlots.tryAcquire(owner))
      throw new DepositoError("too-many-requests", "too many such requests wait already");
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
      // Not enough is free for the first in line: smaller requests behind it must not take that away again and again.
      else if (!this.#slots.has(owner)) break;
  }
}

function clientDisconnected(): DepositoError {
  return new DepositoError("upload-aborted", "the client went away before its answer");
}
