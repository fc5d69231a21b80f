import type { Clock } from "../../base/clock.ts";
import type { UploadId } from "../../base/ids.ts";

/** The time for bytes of a broken connection to reach the disk. */
const drainMs = 200;

interface LockHolder {
  readonly stop: AbortController;
  /** Asks the present request to stop after a moment; may be called repeatedly. */
  readonly requestStop: () => void;
  /** Resolved when the receiving has ended: what follows may take long, and cannot be stopped. */
  readonly received: PromiseWithResolvers<void>;
  readonly ended: PromiseWithResolvers<void>;
  readonly cancelled: AbortController;
  /** For each request that waits for the result, the present one included, whether its client has left. */
  readonly waiters: Set<IsAborted>;
}

/** Whether the client of a request has left. */
export type IsAborted = () => boolean;

/** What a request gets with its turn. */
export interface UploadLease {
  /** Aborted when another request has waited for a moment. */
  readonly stop: AbortSignal;
  /** Call this when the receiving has ended, and the rest may take long. */
  readonly received: () => void;
  /** Aborted when the upload is removed meanwhile. */
  readonly cancelled: AbortSignal;
  /** Whether no client waits for the result any more. */
  readonly hasNoClient: IsAborted;
}

/**
 * One request at a time works on an upload. A later one makes the present one stop receiving, and waits for that:
 * usually it is the same client, whose broken connection this node has not noticed yet.
 */
export class UploadLocks {
  readonly #clock: Clock;
  readonly #holders = new Map<UploadId, LockHolder>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `isAborted`: whether the client that waits for the deposit has left; left out if none waits. */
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

  /** Stops what is being received for the upload; resolves when that has ended, or almost. */
  async stopReceiving(uploadId: UploadId): Promise<void> {
    const holder = this.#holders.get(uploadId);
    holder?.requestStop();
    await holder?.received.promise;
  }

  /** Stops all receiving at once; resolves when it has ended. */
  async stopAll(): Promise<void> {
    const holders = [...this.#holders.values()];
    for (const { stop } of holders) stop.abort();
    await Promise.all(holders.map(({ received }) => received.promise));
  }
}
