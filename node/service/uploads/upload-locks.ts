/**
 * One lock per resumable upload, so that only one request works on it at a time. A new request makes the lock holder
 * stop receiving and then waits for the lock. Usually both come from the same client, whose broken connection this node
 * has not noticed yet.
 */

import type { Clock } from "../../base/clock.ts";
import type { UploadId } from "../../base/ids.ts";

/** How long the bytes of a broken connection get to reach the disk. */
const drainMs = 200;

interface LockHolder {
  readonly stop: AbortController;
  /** Stops the lock holder's receiving after `drainMs`. Idempotent. */
  readonly requestStop: () => void;
  /** Resolves when receiving has ended. The work that follows may take a long time and cannot be stopped. */
  readonly received: PromiseWithResolvers<void>;
  readonly ended: PromiseWithResolvers<void>;
  readonly cancelled: AbortController;
  /** One disconnect check for each request that waits for the result, including the lock holder. */
  readonly waiters: Set<IsAborted>;
}

/** Whether the client of a request has disconnected. */
export type IsAborted = () => boolean;

/** What a request gets while it holds the lock. */
export interface UploadLease {
  /** Aborted when another request has waited for `drainMs`. */
  readonly stop: AbortSignal;
  /** Call this when receiving has ended and the remaining work may take a long time. */
  readonly received: () => void;
  /** Aborted if the upload is removed. */
  readonly cancelled: AbortSignal;
  /** Whether all clients that waited for the result have disconnected. */
  readonly hasNoClient: IsAborted;
}

export class UploadLocks {
  readonly #clock: Clock;
  readonly #holders = new Map<UploadId, LockHolder>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `isAborted` reports whether the client that waits for the deposit has disconnected. Omit it if no client waits. */
  async withLock<T>(
    uploadId: UploadId,
    work: (lease: UploadLease) => Promise<T>,
    isAborted: IsAborted = () => true,
  ): Promise<T> {
    for (let current = this.#holders.get(uploadId); current !== undefined; current = this.#holders.get(uploadId)) {
      current.requestStop();
      current.waiters.add(isAborted);
      await current.ended.promise;
    }
    const stop = new AbortController();
    let cancel: (() => void) | undefined;
    const holder: LockHolder = {
      stop,
      requestStop: () => (cancel ??= this.#clock.after(drainMs, () => stop.abort())),
      received: Promise.withResolvers<void>(),
      ended: Promise.withResolvers<void>(),
      cancelled: new AbortController(),
      waiters: new Set([isAborted]),
    };
    this.#holders.set(uploadId, holder);
    const { signal: cancelled } = holder.cancelled;
    const hasNoClient = () => cancelled.aborted || [...holder.waiters].every((isAborted) => isAborted());
    try {
      return await work({ stop: stop.signal, received: holder.received.resolve, cancelled, hasNoClient });
    } finally {
      cancel?.();
      this.#holders.delete(uploadId);
      holder.received.resolve();
      holder.ended.resolve();
    }
  }

  isLocked(uploadId: UploadId): boolean {
    return this.#holders.has(uploadId);
  }

  /** Aborts the work on an upload that is being removed. */
  cancel(uploadId: UploadId, reason: Error): void {
    this.#holders.get(uploadId)?.cancelled.abort(reason);
  }

  /** Stops the upload's receiving, and resolves when it has ended or is about to. */
  async stopReceiving(uploadId: UploadId): Promise<void> {
    const holder = this.#holders.get(uploadId);
    holder?.requestStop();
    await holder?.received.promise;
  }

  /** Stops the receiving of all uploads immediately, and resolves when it has ended. */
  async stopAll(): Promise<void> {
    const holders = [...this.#holders.values()];
    for (const { stop } of holders) stop.abort();
    await Promise.all(holders.map(({ received }) => received.promise));
  }
}
