/** Limits how many requests run at a time. The rest wait their turn. */

import type { IncomingMessage } from "node:http";
import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { FairSharePool } from "../../base/flow/fair-share-pool.ts";
import type { ApiResponse } from "../exchange.ts";

interface Waiter {
  readonly owner: string;
  readonly size: number;
  readonly start: () => void;
}

export interface WaitLimits {
  /** The bytes that waiting requests may hold. Several queues may share them. */
  readonly memory: FairSharePool;
  /** Measures `maxWaitMs`. */
  readonly clock: Pick<Clock, "after">;
}

export interface RequestQueueOptions {
  /** The maximum number of concurrent requests, or a shared budget from which each request takes its `size`. */
  readonly concurrency: number | FairSharePool;
  /** Omit it only if each request already holds a slot of another queue, which then bounds this one. */
  readonly waitLimits?: WaitLimits;
  /** A larger request counts as this size, so that it fits in the budget. */
  readonly maxSize?: number;
}

/** The memory that a large response and its compression need until it has been sent. */
export const largeResponseBytes = 4 << 20;
/** Long, because the requests ahead may be a thousand uploads that share one slow line. */
export const maxWaitMs = 600_000;
/** The allowance for a waiting request's socket, headers and objects. */
export const waitingRequestBytes = 32 << 10;
/** `node:http` reads a body that nobody has asked for up to the high-water mark, plus one chunk. */
const maxUnreadBodyBytes = 80 << 10;

/**
 * The requests of one owner (a client or an address) wait in a lane, in arrival order. The lanes take turns. A lane is
 * skipped while its owner has used up its share of the slots.
 *
 *   acquire ──► slot ──► response is built and sent ──► slot goes to the next lane
 *     │          ▲
 *     └► lane ───┴ client disconnects: removed from the lane
 *          └ out of memory or time: 429
 */
export class RequestQueue {
  readonly #slots: FairSharePool;
  readonly #waitLimits: WaitLimits | undefined;
  readonly #maxSize: number;
  /** In the order of their turns. No lane is empty. */
  readonly #lanes = new Map<string, Set<Waiter>>();

  constructor({ concurrency, waitLimits, maxSize = Number.POSITIVE_INFINITY }: RequestQueueOptions) {
    this.#maxSize = maxSize;
    this.#slots = typeof concurrency === "number" ? new FairSharePool(concurrency) : concurrency;
    this.#waitLimits = waitLimits;
    this.#slots.onRelease(() => this.#admit());
  }

  /** Takes a slot if one is free and nobody waits. */
  tryAcquire(owner: string, response: ApiResponse, size = 1): boolean {
    if (this.#lanes.size > 0 || !this.#slots.tryAcquire(owner, size)) return false;
    this.#hold(owner, response, size);
    return true;
  }

  /**
   * Resolves when the request has a slot, which it holds until its response closes or until `releaseSlots`. Parties that
   * share one owner's slots, such as the clients at one address, each get a lane.
   * @throws {DepositoError} `too-many-requests`; `upload-aborted`: the client has disconnected.
   */
  async acquire(owner: string, response: ApiResponse, wantedSize = 1, party = ""): Promise<void> {
    const size = Math.min(wantedSize, this.#maxSize);
    if (response.destroyed) throw clientDisconnected();
    if (!this.tryAcquire(owner, response, size)) await this.#wait(owner, response, size, `${owner} ${party}`);
  }

  #hold(owner: string, response: ApiResponse, size: number): void {
    if (response.locals.slots === undefined) {
      response.locals.slots = [];
      response.on("close", () => releaseSlots(response));
    }
    response.locals.slots.push({ pool: this.#slots, owner, size });
  }

  #wait(owner: string, response: ApiResponse, size: number, laneName: string): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const lane = this.#lanes.get(laneName) ?? new Set();
    let endLimits: (() => void) | undefined;
    const dequeue = (): void => {
      lane.delete(waiter);
      if (lane.size === 0) this.#lanes.delete(laneName);
      response.off("close", onClose);
      endLimits?.();
    };
    const giveUp = (error: DepositoError): void => {
      dequeue();
      reject(error);
      this.#admit();
    };
    const onClose = (): void => giveUp(clientDisconnected());
    const start = (): void => {
      dequeue();
      this.#hold(owner, response, size);
      resolve();
    };
    const waiter: Waiter = { owner, size, start };
    this.#lanes.set(laneName, lane.add(waiter));
    // Ahead of `releaseSlots`, which could otherwise hand a slot to this closed response.
    response.prependListener("close", onClose);
    this.#admit();
    // Only now, so that a full queue never refuses a request for which a slot is free.
    if (lane.has(waiter)) endLimits = this.#limitWait(laneName, response.req, giveUp);
    return promise;
  }

  /** Calls `refuse` if the request may not wait, now or later. Returns the function that ends a wait. */
  #limitWait(
    laneName: string,
    request: IncomingMessage,
    refuse: (error: DepositoError) => void,
  ): (() => void) | undefined {
    if (this.#waitLimits === undefined) return undefined;
    const { memory, clock } = this.#waitLimits;
    const sizeBytes = waitingBytesOf(request);
    if (!memory.tryAcquire(laneName, sizeBytes)) {
      refuse(overloaded("this node has no memory for more waiting requests of this client or address"));
      return undefined;
    }
    const cancel = clock.after(maxWaitMs, () =>
      refuse(overloaded(`the request waited ${maxWaitMs / 60_000} minutes for earlier requests to finish`)),
    );
    return () => {
      cancel();
      memory.release(laneName, sizeBytes);
    };
  }

  #admit(): void {
    for (const [name, lane] of this.#lanes) {
      const { owner, size, start } = lane.values().next().value as Waiter;
      if (this.#slots.tryAcquire(owner, size)) {
        start();
        // The lane goes to the back, where this loop reaches it again.
        if (this.#lanes.delete(name)) this.#lanes.set(name, lane);
      }
      // The next request does not fit yet. Stop here, so that smaller requests behind it cannot starve it.
      else if (!this.#slots.has(owner)) break;
    }
  }
}

/** Gives back the slots that a request holds, in every queue. */
export function releaseSlots(response: ApiResponse): void {
  for (const { pool, owner, size } of response.locals.slots?.splice(0) ?? []) pool.release(owner, size);
}

function waitingBytesOf({ headers }: IncomingMessage): number {
  const bodyBytes = "transfer-encoding" in headers ? maxUnreadBodyBytes : Number(headers["content-length"] ?? 0);
  return waitingRequestBytes + Math.min(bodyBytes, maxUnreadBodyBytes);
}

function overloaded(cause: string): DepositoError {
  return new DepositoError("too-many-requests", `${cause}: retry, and send fewer requests at once`);
}

function clientDisconnected(): DepositoError {
  return new DepositoError("upload-aborted", "the client disconnected before the response was sent");
}
