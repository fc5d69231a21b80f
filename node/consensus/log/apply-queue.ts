/**
 * Queues committed Raft entries until they are applied to the catalog, which is slower than the log. A full queue
 * applies backpressure to log writes: this node stops acknowledging entries, and so the leader stops sending them.
 */

import type { Entry } from "../../raft/types.ts";
import { depthOf, type QueueDepth } from "../queue-depth.ts";

/** When either limit is reached, log writes pause until the catalog catches up. */
export interface ApplyLimits {
  readonly maxUnappliedEntries: number;
  readonly maxUnappliedBytes: number;
}

/** Applying this many bytes of commands takes a few milliseconds. */
const maxBytesPerTick = 12 * 1024;

export class ApplyQueue {
  readonly #limits: ApplyLimits;
  #entries: Entry[] = [];
  #sizeBytes = 0;
  #backpressure: PromiseWithResolvers<void> | undefined;

  constructor(limits: ApplyLimits) {
    this.#limits = limits;
  }

  get depth(): QueueDepth {
    return { count: this.#entries.length, sizeBytes: this.#sizeBytes };
  }

  get first(): Entry | undefined {
    return this.#entries[0];
  }

  /** Resolves when the queue has capacity again; undefined if it is not full. */
  get backpressure(): Promise<void> | undefined {
    const { maxUnappliedEntries, maxUnappliedBytes } = this.#limits;
    if (this.#entries.length < maxUnappliedEntries && this.#sizeBytes < maxUnappliedBytes) return undefined;
    this.#backpressure ??= Promise.withResolvers<void>();
    return this.#backpressure.promise;
  }

  push(entries: readonly Entry[]): void {
    for (const entry of entries) this.#entries.push(entry);
    this.#sizeBytes += depthOf(entries).sizeBytes;
  }

  /** Removes up to `maxEntries` entries from the front, but no more than can be applied in one event loop tick. */
  take(maxEntries: number): readonly Entry[] {
    let count = 0;
    let bytes = 0;
    while (count < maxEntries && count < this.#entries.length && bytes < maxBytesPerTick)
      bytes += this.#entries[count++]?.data.byteLength ?? 0;
    const taken = this.#entries.splice(0, count);
    this.#sizeBytes -= bytes;
    if (this.backpressure === undefined) this.release();
    return taken;
  }

  /** Wakes everything that is waiting on `backpressure`. */
  release(): void {
    this.#backpressure?.resolve();
    this.#backpressure = undefined;
  }
}
