/**
 * Turns a remote's upload tasks into packs and single blobs, for the jobs that send them. Each size class has its own
 * pass over the tasks, so that no class waits for another, and a pass goes on after a failure, so that no blob is tried
 * twice before the others have had their turn. The blobs that a recovery point waits for go first.
 *
 * If the remote refuses a batch, a small probe tells whether the batch or the remote is the cause:
 *
 *   refused ─► probe ─► fails:   the remote takes nothing, and the job backs off
 *                    └► passes:  a pack is sent in halves, and a single blob joins the `RefusedBlobs`
 */

import { asExpectedError, hasCode } from "../../base/errors.ts";
import { sleep } from "../../base/flow/abort.ts";
import { backoffMs } from "../../base/flow/backoff.ts";
import type { Job } from "../../base/flow/job.ts";
import type { BlobId } from "../../base/ids.ts";
import { isFinished, isPoint, stateOf } from "../../catalog/remotes/backups.ts";
import { isStandby } from "../../catalog/remotes/standby.ts";
import { type BlobIdentity, sealedSize } from "../../remote/format/sealed-blob.ts";
import { reservePrefix } from "../../remote/layout.ts";
import type { RemoteContext } from "./context.ts";
import type { RefusedBlobs } from "./refused-blobs.ts";

type Batch = readonly BlobIdentity[];
/** Returns the blobs that no node could read. */
type Send = (blobs: Batch) => Promise<readonly BlobId[]>;

interface Postponement {
  readonly untilMs: number;
  readonly failures: number;
  readonly wasRefused: boolean;
}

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
/** A probe has this share of a part, by default 1 MiB. */
const probeShare = 1 / 8;
/** An unfilled pack waits this many times as long if the next recovery point will send it anyway. */
const comingPointFactor = 15;

export class UploadQueue {
  readonly #context: RemoteContext;
  readonly #sizeClass: SizeClass;
  readonly #refused: RefusedBlobs;
  readonly #inFlight = new Set<BlobId>();
  readonly #postponed = new Map<BlobId, Postponement>();
  #batches: AsyncGenerator<Batch, void> | undefined;

  constructor(context: RemoteContext, sizeClass: SizeClass, refused: RefusedBlobs) {
    this.#refused = refused;
    this.#context = context;
    this.#sizeClass = sizeClass;
  }

  /** Waits for the next batch and passes it to `send`, whole or in portions. */
  async sendNext(job: Job, send: Send): Promise<void> {
    const batch = await job.idleUntil(this.#next());
    const wasRefused = ({ blobId }: BlobIdentity) => this.#postponed.get(blobId)?.wasRefused === true;
    const [suspects, others] = [batch.filter(wasRefused), batch.filter((blob) => !wasRefused(blob))];
    try {
      await this.#send(others, send);
      for (const blob of suspects) await this.#send([blob], send);
    } finally {
      for (const { blobId } of batch) this.#inFlight.delete(blobId);
    }
  }

  async #send(batch: Batch, send: Send): Promise<void> {
    // A batch may have waited for a free job.
    const blobs = batch.filter(({ blobId }) => this.#context.needsUpload(blobId));
    if (blobs.length === 0) return;
    const { clock } = this.#context;
    const startedMs = clock.monotonicMs();
    let unreadable: readonly BlobId[];
    try {
      unreadable = await send(blobs);
    } catch (error) {
      if (hasCode(error, "remote-full") || hasCode(error, "remote-refused"))
        return await this.#afterRefusal(blobs, send, asExpectedError(error), clock.monotonicMs() - startedMs);
      if (!hasCode(error, "blob-not-found")) throw error;
      unreadable = blobs.map(({ blobId }) => blobId);
    }
    for (const blobId of unreadable) {
      this.#postpone(blobId);
      for (const awaited of this.#context.awaited) awaited.noteUnreadable(blobId, clock.monotonicMs());
    }
  }

  /** @throws `error`, unless the remote takes a probe */
  async #afterRefusal(blobs: Batch, send: Send, error: Error, attemptMs: number): Promise<void> {
    const { id, awaited, clock, tuning, logger } = this.#context;
    const startedMs = clock.monotonicMs();
    if (!(await this.#takesLessThan(blobs))) {
      if (hasCode(error, "remote-full") && this.#sizeClass.maxBlobs === 1)
        for (const { blobId } of blobs) this.#postpone(blobId, fullBackoffFactor * attemptMs);
      throw error;
    }
    const [blob, ...more] = blobs;
    if (blob === undefined || more.length > 0) {
      const bySize = blobs.toSorted((one, other) => one.sizeBytes - other.sizeBytes);
      await this.#send(bySize.slice(0, blobs.length >> 1), send);
      return await this.#send(bySize.slice(blobs.length >> 1), send);
    }
    const { blobId } = blob;
    const wasRefused = this.#postponed.get(blobId)?.wasRefused;
    // Only a full remote has lost the parts that were sent. Otherwise the first retry resumes, and costs little.
    const retryMs = wasRefused || hasCode(error, "remote-full") ? attemptMs : 0;
    // One refusal may be chance, such as another blob that filled the remote. But no point waits for a long retry.
    const isLasting = wasRefused || fullBackoffFactor * retryMs > tuning.maxRetryMs;
    // However many blobs are refused, their retries together take a small share of the time.
    const costMs = (retryMs + clock.monotonicMs() - startedMs) * (isLasting ? Math.max(1, this.#refused.size) : 1);
    this.#postpone(blobId, fullBackoffFactor * costMs, true);
    if (!isLasting) return;
    if (!this.#refused.has(id, blobId))
      logger.warn({ blobId, err: error }, "the remote refuses a file, but takes others");
    if (!this.#refused.add(id, blobId, error.message)) throw error;
    for (const each of awaited) if (each.needs(id, blobId)) each.leaveOut(blobId);
  }

  /** Whether the remote takes an object that is smaller than these blobs. Its success also ends the remote's failure. */
  async #takesLessThan(blobs: Batch): Promise<boolean> {
    const context = this.#context;
    const { signal, tuning, options } = context;
    const probeBytes = Math.ceil(probeShare * tuning.partBytes);
    if (blobs.reduce((sum, { sizeBytes }) => sum + sealedSize(sizeBytes), 0) <= probeBytes) return false;
    // A probe that stays behind is part of the reserve, and goes with it.
    const key = reservePrefix + options.random.uuid();
    try {
      const { store } = await context.openForWriting();
      // Random, because a store may compress.
      await store.put(key, options.random.secret(probeBytes), signal);
      await store.delete([key], signal);
      return true;
    } catch (error) {
      signal.throwIfAborted();
      if (!asExpectedError(error).code.startsWith("remote-")) throw error;
      return false;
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
      let [scanned, ofOtherSizes] = [0, 0];
      const mayHaveWork = context.isActive && context.totals().missingBytes >= minBytes;
      for await (const tasks of mayHaveWork ? context.tasks("missing") : []) {
        scanned += tasks.length;
        for (const blob of tasks) {
          const fits = blob.sizeBytes >= minBytes && blob.sizeBytes <= maxBytes;
          if (!fits) ofOtherSizes += 1;
          if (!fits || !this.#isDue(blob.blobId)) continue;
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
        const factor = this.#hasComingPoint() ? comingPointFactor : 1;
        if (
          nowMs - waiting.grewMs >= factor * tuning.packQuietMs ||
          nowMs - waiting.sinceMs >= factor * tuning.packWaitMs
        ) {
          waiting = undefined;
          yield this.#claim(batch);
        }
      }
      const pauseMs = (tasks: number) => tuning.pollMs * (1 + Math.floor(tasks / tasksPerPoll));
      const untilMs = clock.monotonicMs() + pauseMs(ofOtherSizes);
      await sleep(clock, Math.min(pauseMs(scanned), tuning.maxRetryMs), signal);
      if (waiting === undefined) yield* this.#waitForOtherSizes(ofOtherSizes, untilMs);
    }
  }

  /**
   * Waits until `untilMs`, or until half of these tasks are done. At a fixed interval, the passes over the backlog of
   * another class would cost the square of that backlog.
   */
  async *#waitForOtherSizes(tasks: number, untilMs: number): AsyncGenerator<Batch, void> {
    const context = this.#context;
    const { clock, tuning, signal } = context;
    while (!signal.aborted && clock.monotonicMs() < untilMs && 2 * context.totals().missingFiles > tasks) {
      yield* this.#awaitedBatches();
      await sleep(clock, tuning.pollMs, signal);
    }
  }

  /** Whether the remote is a backup whose next point will ask for its blobs, and nobody waits for an earlier one. */
  #hasComingPoint(): boolean {
    const record = this.#context.record();
    const { isBackup, backups, settings } = record;
    if (isBackup !== true || isStandby(record) || settings.backupEveryMs === 0) return false;
    const newest = backups.findLast(isFinished);
    // The first files make a point at once. After a partial backup that is not awaited, the backlog must shrink.
    const hasFiles = (backups.findLast(isPoint)?.summary?.files ?? 0) > 0;
    return hasFiles && newest !== undefined && stateOf(newest) !== "partial";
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

  #postpone(blobId: BlobId, minDelayMs = 0, wasRefused = false): void {
    const { clock, tuning, logger } = this.#context;
    logger.debug({ blobId }, "a blob cannot be uploaded at the moment; retrying later");
    const failures = (this.#postponed.get(blobId)?.failures ?? 0) + 1;
    const delayMs = backoffMs({ firstMs: tuning.retryMs, maxMs: tuning.maxRetryMs }, failures);
    // Bound the map. Most entries probably belong to blobs that have been uploaded or deleted since.
    if (this.#postponed.size >= maxPostponed) this.#postponed.clear();
    this.#postponed.set(blobId, { untilMs: clock.monotonicMs() + Math.max(delayMs, minDelayMs), failures, wasRefused });
  }
}
