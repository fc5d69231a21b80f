import type { Entry } from "../../raft/types.ts";
import { depthOf, type QueueDepth } from "../queue-depth.ts";

/** Beyond either limit the log writes nothing more until the catalog has caught up. */
export interface ApplyLimits {
  readonly maxUnappliedEntries: number;
  readonly maxUnappliedBytes: number;
}

/** Commands of this size take some milliseconds. */
const maxBytesPerTick = 12 * 1024;

/**
 * Committed entries that wait for the catalog, which is slower than the log. When there are too many, `backpressure` makes the log
 * wait; this node then acknowledges nothing more, and the leader stops sending to it.
 */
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

  /** Resolves once there is room again; undefined: there is. */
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

  /** The first entries: at most so many, and no more than a turn of the event loop has time for. */
  take(maxEntries: number): readonly Entry[] {
    let [count, bytes] = [0, 0];
    while (count < maxEntries && count < this.#entries.length && bytes < maxBytesPerTick)
      bytes += this.#entries[count++]?.data.byteLength ?? 0;
    const taken = this.#entries.splice(0, count);
    this.#sizeBytes -= depthOf(taken).sizeBytes;
    if (this.backpressure === undefined) this.release();
    return taken;
  }

  /** Lets all go on that wait for room. */
  release(): void {
    this.#backpressure?.resolve();
    this.#backpressure = undefined;
  }
}
