/**
 * Turns a remote's upload tasks into packs and single blobs, for the jobs that send them. Each size class has its own
 * pass over the tasks, so that no class waits for another, and a pass goes on after a failure, so that no blob is tried
 * twice before the others have had their turn. The blobs that a recovery point waits for go first.
 */

import { hasCode } from "../../base/errors.ts";
import { sleep } from "../../base/flow/abort.ts";
import { backoffMs } from "../../base/flow/backoff.ts";
import type { Job } from "../../base/flow/job.ts";
import type { BlobId } from "../../base/ids.ts";
import type { BlobIdentity } from "../../remote/format/sealed-blob.ts";
import type { RemoteContext } from "./context.ts";

type Batch = readonly BlobIdentity[];

export interface SizeClass {
  readonly minBytes: number;
  readonly maxBytes: number;
  /** The most blobs in one batch. */
  readonly maxBlobs: number;
}

/** A pass that reads this many tasks is followed by one more poll interval, which keeps scans of a long backlog rare. */
const tasksPerPoll = 2048;
const maxPostponed = 65_536;
/** A blob that has filled the remote waits this many times as long as its attempt took, which leaves room for others. */
const fullBackoffFactor = 10;

export class UploadQueue {
  readonly #context: RemoteContext;
  readonly #sizeClass: SizeClass;
  readonly #inFlight = new Set<BlobId>();
  readonly #postponed = new Map<BlobId, { readonly untilMs: number; readonly failures: number }>();
  #batches: AsyncGenerator<Batch, void> | undefined;

  constructor(context: RemoteContext, sizeClass: SizeClass) {
    this.#context = context;
    this.#sizeClass = sizeClass;
  }

  /** Waits for the next batch and passes it to `send`, which returns the blobs that no node could read. */
  async sendNext(job: Job, send: (blobs: Batch) => Promise<readonly BlobId[]>): Promise<void> {
    const batch = await job.idleUntil(this.#next());
    // A batch may have waited for a free job.
    const blobs = batch.filter(({ blobId }) => this.#context.needsUpload(blobId));
    const { clock } = this.#context;
    const startedMs = clock.monotonicMs();
    let unreadable: readonly BlobId[] = [];
    try {
      if (blobs.length > 0) unreadable = await send(blobs);
    } catch (error) {
      const attemptMs = clock.monotonicMs() - startedMs;
      if (hasCode(error, "remote-full") && this.#sizeClass.maxBlobs === 1)
        for (const { blobId } of blobs) this.#postpone(blobId, fullBackoffFactor * attemptMs);
      if (!hasCode(error, "blob-not-found")) throw error;
      unreadable = blobs.map(({ blobId }) => blobId);
    } finally {
      for (const { blobId } of batch) this.#inFlight.delete(blobId);
    }
    for (const blobId of unreadable) {
      this.#postpone(blobId);
      for (const awaited of this.#context.awaited) awaited.noteUnreadable(blobId, clock.monotonicMs());
    }
  }

  async #next(): Promise<Batch> {
    for (;;) {
      this.#context.signal.throwIfAborted();
      const batches = (this.#batches ??= this.#passes());
      const next = await batches.next();
      if (next.done !== true) return next.value;
      if (this.#batches === batches) this.#batches = undefined;
    }
  }

  async *#passes(): AsyncGenerator<Batch, void> {
    const context = this.#context;
    const { clock, tuning, signal } = context;
    const { minBytes, maxBytes, maxBlobs } = this.#sizeClass;
    /** The batch that the last pass left unfilled. */
    let waiting: { count: number; readonly sinceMs: number; grewMs: number } | undefined;
    while (!signal.aborted) {
      yield* this.#awaitedBatches();
      let batch: BlobIdentity[] = [];
      let batchBytes = 0;
      let scanned = 0;
      const mayHaveWork = context.isActive && context.totals().missingBytes >= minBytes;
      for await (const tasks of mayHaveWork ? context.tasks("missing") : []) {
        scanned += tasks.length;
        for (const blob of tasks) {
          if (blob.sizeBytes < minBytes || blob.sizeBytes > maxBytes || !this.#isDue(blob.blobId)) continue;
          batch.push(blob);
          batchBytes += blob.sizeBytes;
          if (batch.length < maxBlobs && batchBytes < tuning.packBytes) continue;
          yield this.#claim(batch);
          [batch, batchBytes, waiting] = [[], 0, undefined];
          yield* this.#awaitedBatches();
        }
      }
      const nowMs = clock.monotonicMs();
      waiting = batch.length === 0 ? undefined : (waiting ?? { count: 0, sinceMs: nowMs, grewMs: nowMs });
      if (waiting !== undefined) {
        if (batch.length > waiting.count) waiting.grewMs = nowMs;
        waiting.count = batch.length;
        if (nowMs - waiting.grewMs >= tuning.packQuietMs || nowMs - waiting.sinceMs >= tuning.packWaitMs) {
          waiting = undefined;
          yield this.#claim(batch);
        }
      }
      await sleep(clock, Math.min(tuning.pollMs * (1 + Math.floor(scanned / tasksPerPoll)), tuning.maxRetryMs), signal);
    }
  }

  /** One pass, whose last batch does not wait to be filled. */
  *#awaitedBatches(): Generator<Batch, void> {
    const { awaited, id, tuning } = this.#context;
    const { minBytes, maxBytes, maxBlobs } = this.#sizeClass;
    for (const { waiting } of awaited) {
      let [batch, batchBytes]: [BlobIdentity[], number] = [[], 0];
      for (const { remoteId, blobId, sizeBytes } of waiting.values()) {
        if (remoteId !== id || sizeBytes < minBytes || sizeBytes > maxBytes || !this.#isDue(blobId)) continue;
        batchBytes += sizeBytes;
        if (batch.push({ blobId, sizeBytes }) < maxBlobs && batchBytes < tuning.packBytes) continue;
        yield this.#claim(batch);
        [batch, batchBytes] = [[], 0];
      }
      if (batch.length > 0) yield this.#claim(batch);
    }
  }

  #claim(batch: Batch): Batch {
    for (const { blobId } of batch) this.#inFlight.add(blobId);
    return batch;
  }

  #isDue(blobId: BlobId): boolean {
    const untilMs = this.#postponed.get(blobId)?.untilMs ?? Number.NEGATIVE_INFINITY;
    return !this.#inFlight.has(blobId) && untilMs <= this.#context.clock.monotonicMs();
  }

  #postpone(blobId: BlobId, minDelayMs = 0): void {
    const { clock, tuning, logger } = this.#context;
    logger.debug({ blobId }, "a blob cannot be uploaded at the moment; retrying later");
    const failures = (this.#postponed.get(blobId)?.failures ?? 0) + 1;
    const delayMs = backoffMs({ firstMs: tuning.retryMs, maxMs: tuning.maxRetryMs }, failures);
    // Bound the map. Most entries probably belong to blobs that have been uploaded or deleted since.
    if (this.#postponed.size >= maxPostponed) this.#postponed.clear();
    this.#postponed.set(blobId, { untilMs: clock.monotonicMs() + Math.max(delayMs, minDelayMs), failures });
  }
}
