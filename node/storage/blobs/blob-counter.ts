/**
 * Counts, in the background, the blobs that were on disk when the blob store was opened. The store's `usage` is exact
 * only after this count, but a node does not wait for it to start.
 */

import type { Throttle } from "../../base/flow/background-throttle.ts";
import type { Job, Jobs } from "../../base/flow/job.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { SegmentStore } from "./segments/segment-store.ts";
import type { ShardStore } from "./shards/shard-store.ts";

export interface BlobCounterOptions {
  readonly segments: Pick<SegmentStore, "count">;
  readonly shards: Pick<ShardStore, "count" | "hasUnknownBlobs">;
  readonly logger: Logger;
  readonly throttle: Throttle;
  readonly jobs: Jobs;
}

const recountMs = 60_000;

/** Starts counting when it is constructed, and runs until the count is complete or `close` is called. */
export class BlobCounter {
  readonly #options: BlobCounterOptions;
  #isComplete = false;
  readonly #job: Job;

  constructor(options: BlobCounterOptions) {
    this.#options = options;
    this.#job = options.jobs.add({ name: "blob-count", step: (signal) => this.#countAll(signal) });
    this.#job.wake();
  }

  /** Resolves when the current pass has counted every blob that is readable. */
  get finished(): Promise<void> {
    return this.#job.stepEnded;
  }

  get isComplete(): boolean {
    return this.#isComplete;
  }

  close(): Promise<void> {
    return this.#job.close();
  }

  /** Runs one pass, and asks for another if some blobs could not be counted. */
  async #countAll(signal: AbortSignal): Promise<number | undefined> {
    const { segments, shards, throttle, logger } = this.#options;
    try {
      await segments.count(throttle, signal);
      await shards.count(() => signal.aborted);
      this.#isComplete = !signal.aborted;
    } catch (error) {
      signal.throwIfAborted();
      this.#job.noteError(error);
      logger.error({ error: String(error) }, "the blobs on disk could not be counted");
    }
    return this.#isComplete && !shards.hasUnknownBlobs ? undefined : recountMs;
  }
}
