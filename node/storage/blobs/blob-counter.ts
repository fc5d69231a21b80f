/**
 * Counts, in the background, the blobs that were on disk when the blob store was opened. The store's `usage` is exact
 * only after this count, but a node does not wait for it to start.
 */

import type { Clock } from "../../base/clock.ts";
import type { Throttle } from "../../base/flow/background-throttle.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { SegmentStore } from "./segments/segment-store.ts";
import type { ShardStore } from "./shards/shard-store.ts";

export interface BlobCounterOptions {
  readonly segments: Pick<SegmentStore, "count">;
  readonly shards: Pick<ShardStore, "count" | "hasUnknownBlobs">;
  readonly logger: Logger;
  readonly throttle: Throttle;
  /** Schedules a retry for blobs that could not be read. Without a clock, there is no retry. */
  readonly clock: Clock | undefined;
}

const recountMs = 60_000;

/** Starts counting when it is constructed, and runs until the count is complete or `close` is called. */
export class BlobCounter {
  readonly #options: BlobCounterOptions;
  #isComplete = false;
  readonly #closing = new AbortController();
  #cancel: (() => void) | undefined;
  #running: Promise<void>;

  constructor(options: BlobCounterOptions) {
    this.#options = options;
    this.#running = this.#countAll();
  }

  /** Resolves when the current pass has counted every blob that is readable. */
  get finished(): Promise<void> {
    return this.#running;
  }

  get isComplete(): boolean {
    return this.#isComplete;
  }

  get #isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.#cancel?.();
    await this.#running;
  }

  /** Runs one pass, and schedules another if some blobs could not be counted. */
  async #countAll(): Promise<void> {
    const { segments, shards, throttle, clock } = this.#options;
    await this.#attempt(async () => {
      await segments.count(throttle, this.#closing.signal);
      await shards.count(() => this.#isClosed);
      this.#isComplete = !this.#isClosed;
    });
    if (this.#isClosed || (this.#isComplete && !shards.hasUnknownBlobs)) return;
    this.#cancel = clock?.after(recountMs, () => {
      this.#running = this.#countAll();
    });
  }

  async #attempt(count: () => Promise<void>): Promise<void> {
    try {
      await count();
    } catch (error) {
      if (!this.#isClosed)
        this.#options.logger.error({ error: String(error) }, "the blobs on disk could not be counted");
    }
  }
}
