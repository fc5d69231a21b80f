/** Limits how many requests run at a time. The rest wait their turn. */

import type { IncomingMessage } from "node:http";
import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import { asLong, FairSharePool, isLong, maxShortBytes, type Owner } from "../../base/flow/fair-share-pool.ts";
import type { ApiResponse } from "../exchange.ts";
import type { Overload } from "./overload.ts";

interface Waiter {
  readonly owner: Owner;
  readonly size: number;
  readonly start: () => void;
}

export interface WaitLimits {
  /**
   * The bytes that waiting requests may hold. Several queues may share this pool. Omit it only if each request already
   * holds a slot of another queue, which then bounds how many can wait here.
   */
  readonly memory?: FairSharePool;
  /** Measures `maxWaitMs`. */
  readonly clock: Pick<Clock, "after" | "monotonicMs">;
  /** Told of each request that is refused, or whose client gives up. */
  readonly overload?: Overload;
}

export interface RequestQueueOptions {
  /** The maximum number of concurrent requests, or a shared budget from which each request takes its `size`. */
  readonly concurrency: number | FairSharePool;
  /** If omitted, a request waits until its client disconnects. */
  readonly waitLimits?: WaitLimits;
  /** A larger request counts as this size, so that it fits in the budget. */
  readonly maxSize?: number;
}

/** The memory that a large response and its compression need until it has been sent. */
export const largeResponseBytes = 4 << 20;
/** Long, because the requests ahead may be a thousand uploads that share one slow line. */
export const maxWaitMs = 600_000;
/**
 * A client that disconnects after waiting this long is reported to `overload` as turned away. After a shorter wait, it
 * has probably just changed its mind.
 */
const patienceMs = 5000;
/** The allowance for a waiting request's socket, headers and objects. */
export const waitingRequestBytes = 32 << 10;
/** `node:http` reads a body that nobody has asked for up to the high-water mark, plus one chunk. */
const maxUnreadBodyBytes = 80 << 10;

/**
 * The requests of one owner wait in a lane, in arrival order, and its long transfers in another. The lanes take turns.
 * A lane is skipped while its owner has used up its share of the slots (see `FairSharePool`).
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

  /** Whether the owner's share has room for this size. */
  hasRoom(owner: Owner, size: number): boolean {
    return this.#slots.canAcquire(owner, size);
  }

  /** Takes a slot if one is free and nobody waits. */
  tryAcquire(owner: Owner, response: ApiResponse, size = 1): boolean {
    if (this.#lanes.size > 0 || !this.#slots.tryAcquire(owner, size)) return false;
    this.#hold(owner, response, size);
    return true;
  }

  /**
   * Resolves when the request has a slot, which it holds until its response closes or until `releaseSlots`.
   * @throws {DepositoError} `too-many-requests`; `upload-aborted`: the client has disconnected.
   */
  async acquire(owner: Owner, response: ApiResponse, wantedSize = 1): Promise<void> {
    const size = Math.min(wantedSize, this.#maxSize);
    if (response.destroyed) throw clientDisconnected();
    if (!this.tryAcquire(owner, response, size)) await this.#wait(owner, response, size);
  }

  #hold(owner: Owner, response: ApiResponse, size: number): void {
    if (response.locals.slots === undefined) {
      response.locals.slots = [];
      response.on("close", () => releaseSlots(response));
    }
    response.locals.slots.push({ queue: this, pool: this.#slots, owner, size });
  }

  #wait(owner: Owner, response: ApiResponse, size: number): Promise<void> {
    // An owner's requests that need more memory than a listing get a separate lane. They may have to wait for long
    // transfers to end, and must not hold up the owner's listings meanwhile.
    const laneName = JSON.stringify([owner, size > largeResponseBytes]);
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const lane = this.#lanes.get(laneName) ?? new Set();
    let endLimits: (() => void) | undefined;
    const dequeue = (): void => {
      lane.delete(waiter);
      if (lane.size === 0) this.#lanes.delete(laneName);
      response.off("close", onClose);
      response.locals.isWaiting = false;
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
    response.locals.isWaiting = true;
    // Ahead of `releaseSlots`, which could otherwise hand a slot to this closed response.
    response.prependListener("close", onClose);
    this.#admit();
    // Only now, so that a full queue never refuses a request for which a slot is free.
    if (lane.has(waiter)) endLimits = this.#limitWait(owner, response, giveUp);
    return promise;
  }

  /** Calls `refuse` if the request may not wait, now or later. Returns the function that ends a wait. */
  #limitWait(owner: Owner, response: ApiResponse, giveUp: (error: DepositoError) => void): (() => void) | undefined {
    if (this.#waitLimits === undefined) return undefined;
    const { memory, clock, overload } = this.#waitLimits;
    const refuse = (cause: string): void => {
      overload?.noteTurnedAway();
      giveUp(new DepositoError("too-many-requests", `${cause}: retry, and send fewer requests at once`));
    };
    const sizeBytes = waitingBytesOf(response.req);
    if (memory?.tryAcquire(owner, sizeBytes) === false) {
      refuse("this node has no memory for more waiting requests of this key or address");
      return undefined;
    }
    const startMs = clock.monotonicMs();
    const cancel = clock.after(maxWaitMs, () =>
      refuse(`the request waited ${maxWaitMs / 60_000} minutes for earlier requests to finish`),
    );
    return () => {
      cancel();
      memory?.release(owner, sizeBytes);
      if (response.destroyed && clock.monotonicMs() - startMs >= patienceMs) overload?.noteTurnedAway();
    };
  }

  #admit(): void {
    for (const [name, lane] of this.#lanes) {
      const { owner, size, start } = lane.values().next().value as Waiter;
      if (this.#slots.tryAcquire(owner, size)) {
        start();
        // The lane goes to the back, where this loop reaches it again.
        if (this.#lanes.delete(name)) this.#lanes.set(name, lane);
      } else if (!isLong(owner) && size <= this.#slots.leftByTransfers && !this.#slots.has(owner)) {
        // Admit nobody else: this request will fit once other short ones have ended, and smaller ones behind it would
        // starve it. A request that waits for long transfers does not stop the loop, because that wait may take hours.
        break;
      }
    }
  }
}

/** Gives back the slots that a request holds, in every queue. */
export function releaseSlots(response: ApiResponse): void {
  for (const { pool, owner, size } of response.locals.slots?.splice(0) ?? []) pool.release(owner, size);
}

/**
 * Exchanges an admitted request's slot for that of a long transfer. Call it before the response starts, and before
 * reserving memory.
 * @throws {DepositoError} as `RequestQueue.acquire`, and `CredentialGuard.confirm` after a wait
 */
export async function continueAsLong(response: ApiResponse): Promise<void> {
  await exchangeForLong(response);
}

/**
 * Like `continueAsLong`, but returns undefined if the request need not wait. Memory that the request has already
 * reserved is released too, and reserved again as a long transfer's.
 */
export function exchangeForLong(response: ApiResponse): Promise<void> | undefined {
  const { slots = [], access } = response.locals;
  const owner = slots[0]?.owner;
  // Only a client's short request has a slot to exchange. An operator's request keeps its slot, whose owner is a
  // string: the operator's address.
  if (owner === undefined || typeof owner === "string" || isLong(owner)) return undefined;
  const held = [...slots];
  releaseSlots(response);
  let wait: Promise<void> | undefined;
  for (const { queue, owner: short, size } of held) {
    const long = typeof short === "string" ? short : asLong(short);
    if (wait === undefined && queue.tryAcquire(long, response, size)) continue;
    wait =
      wait === undefined ? queue.acquire(long, response, size) : wait.then(() => queue.acquire(long, response, size));
  }
  return wait?.then(() => access?.confirm());
}

/** Whether the request's body makes it a long transfer. */
export function hasLongBody({ headers }: Pick<IncomingMessage, "headers">): boolean {
  if (headers["transfer-encoding"] === undefined) return Number(headers["content-length"] ?? 0) > maxShortBytes;
  // A chunked body counts as long, unless this header declares a small size. AWS SDKs send even small files in chunks,
  // to append a checksum.
  return !(Number(headers["x-amz-decoded-content-length"]) <= maxShortBytes);
}

function waitingBytesOf({ headers }: IncomingMessage): number {
  const bodyBytes = "transfer-encoding" in headers ? maxUnreadBodyBytes : Number(headers["content-length"] ?? 0);
  return waitingRequestBytes + Math.min(bodyBytes, maxUnreadBodyBytes);
}

function clientDisconnected(): DepositoError {
  return new DepositoError("upload-aborted", "the client disconnected before the response was sent");
}
