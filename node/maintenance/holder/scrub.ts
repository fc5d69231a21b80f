/**
 * The scrub: periodically reads and verifies this node's catalog and all its replicas, so that corruption is found
 * while other nodes still have intact copies.
 *
 *   day       0     1     2     3     …     29    30 = 0.45 × interval: the next round
 *   catalog   █                 █                 █
 *   replicas  00…   08…   11…   19…   …     f7…   00…
 *
 * Blob ids are random, so a blob's id determines its day. A day's replicas are read in one stretch, and the disk can
 * sleep in between. A node that was down catches up at the repair rate limit. Two rounds fit into the scrub interval,
 * so every replica is verified again within the interval, wherever it falls in each round.
 */

import { sleep } from "../../base/flow/abort.ts";
import { type Throttle, unthrottled } from "../../base/flow/background-throttle.ts";
import { steadyBackoff } from "../../base/flow/backoff.ts";
import { ByteThrottle } from "../../base/flow/byte-throttle.ts";
import type { Job } from "../../base/flow/job.ts";
import type { BlobId } from "../../base/ids.ts";
import type { BlobInfo, CatalogReader } from "../../catalog/model/types.ts";
import { type Digest, DigestAccumulator, requireDigest } from "../../catalog/tables/digest.ts";
import { allRowsRange, blobRange, keyAfter } from "../../catalog/tables/keys.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import { blobOfRow, type Row, readBlob } from "../../catalog/tables/read-rows.ts";
import type { CatalogSnapshot, ScrubProgress, ScrubProgressStore } from "../../storage/types.ts";
import type { MaintenanceOptions } from "../options.ts";
import { checkReplica } from "../replica-check.ts";
import { checkOverheadBytes, idFraction, roundMsOf, roundRatio } from "../scrub-progress.ts";
import { createScrubMetrics } from "./metrics.ts";
import { throttledScan } from "./throttled-scan.ts";

const dayMs = 24 * 3_600_000;
/** A round of less than a day has this many stretches. */
const shortRoundStretches = 256;
/** While clients are active, the pause after a read is the read's duration times this factor. */
const busyPauseFactor = 3;
const retryMs = 5000;
const saveEveryMs = 30_000;
/** Timers stand still while the machine is suspended, so a long sleep looks at the wall clock this often. */
const maxPauseMs = 3_600_000;

export interface ScrubOptions
  extends Pick<
    MaintenanceOptions,
    "self" | "replication" | "holder" | "clock" | "logger" | "repair" | "metrics" | "jobs" | "checkSpares"
  > {
  readonly throttle: Throttle;
  readonly clients: { readonly isIdle: boolean };
  /** Returns a snapshot of the applied catalog, which the caller must close. */
  readonly snapshotCatalog: () => Promise<CatalogSnapshot>;
  readonly record: ScrubProgressStore;
  /** Resolves once each of these replicas has been read after all, or no longer counts. */
  readonly reportFailed: (blobIds: readonly BlobId[]) => Promise<void>;
  /**
   * Set if the catalog was restored from a backup and may not match the disk. The scrub then verifies everything at
   * once, at the repair rate limit, and calls this function afterwards.
   */
  readonly onCompared: (() => Promise<void>) | undefined;
}

export class Scrub {
  readonly #options: ScrubOptions;
  readonly #rate: ByteThrottle;
  readonly #metrics: ReturnType<typeof createScrubMetrics>;
  readonly #job: Job;
  #progress: ScrubProgress;
  /** When the round began, on the monotonic clock. */
  #startedMs: number;
  readonly #createdMs: number;
  #savedMs: number;
  #hasUnsavedWork = false;
  #isUrgent: boolean;

  constructor(options: ScrubOptions) {
    const { clock, repair, record, onCompared, metrics, jobs } = options;
    this.#options = options;
    this.#job = jobs.add({
      name: "scrub",
      step: (signal) => this.#step(signal),
      backoff: () => steadyBackoff(retryMs),
      details: () => ({ progress: roundRatio(this.#progress) }),
    });
    this.#rate = new ByteThrottle(clock, repair.maxMiBPerSecond);
    this.#isUrgent = onCompared !== undefined;
    const saved = this.#isUrgent ? undefined : record.saved;
    if (saved === undefined) record.catalogCheckedInRound = undefined;
    this.#progress = saved ?? firstRound(clock.wallMs());
    this.#createdMs = clock.monotonicMs();
    this.#startedMs = this.#createdMs - (saved === undefined ? 0 : (record.elapsedMs ?? 0));
    this.#savedMs = this.#createdMs;
    this.#metrics = createScrubMetrics(metrics, { progress: () => this.#progress, clock });
  }

  get progress(): ScrubProgress {
    return this.#progress;
  }

  start(): void {
    this.#job.wake();
  }

  async close(): Promise<void> {
    this.#rate.close();
    await this.#job.close();
    await this.#save();
  }

  /** Runs one stretch, and sleeps until the next. */
  async #step(signal: AbortSignal): Promise<number> {
    const { logger, onCompared } = this.#options;
    await this.#checkCatalogIfDue(signal);
    const nextCheckMs = this.#catalogDueMs() + this.#catalogEveryMs;
    const nextReplicaMs = await this.#verifyDue(signal);
    signal.throwIfAborted();
    if (this.#isUrgent) await onCompared?.();
    const dueMs = Math.min(nextReplicaMs ?? this.#roundMs, nextCheckMs);
    const endsRound = nextReplicaMs === undefined && dueMs === this.#roundMs;
    if (endsRound || this.#isUrgent) logger.info({ lastedMs: this.#elapsedMs() }, "every replica was verified");
    this.#isUrgent = false;
    if (this.#hasUnsavedWork && dueMs - this.#elapsedMs() >= saveEveryMs) await this.#save();
    await this.#sleepUntil(dueMs, signal);
    if (endsRound) await this.#nextRound();
    return 0;
  }

  /** Verifies the replicas after the cursor that are due. Returns when the next one is, if the round has another. */
  async #verifyDue(signal: AbortSignal): Promise<number | undefined> {
    const { replication, self } = this.#options;
    const throttle = this.#throttle;
    const { cursor: after } = this.#progress;
    const read = (row: Row) => {
      const { blob, present } = blobOfRow(row);
      return present.includes(self) ? blob : undefined;
    };
    for await (const blobs of throttledScan({ replication, throttle }, { signal, range: blobRange(after), read }))
      for (const [dueMs, due] of Map.groupBy(blobs, ({ blobId }) => this.#dueMs(blobId))) {
        if (dueMs > this.#elapsedMs()) return dueMs;
        await this.#verify(due, signal);
      }
    return undefined;
  }

  /**
   * `verifiedAt` is derived from the cursor, so the cursor passes a replica only once it has been read or no longer
   * counts.
   */
  async #verify(blobs: readonly BlobInfo[], signal: AbortSignal): Promise<void> {
    const { replication, self, holder, reportFailed } = this.#options;
    const failed: BlobId[] = [];
    for (const blob of blobs) {
      // A stretch that catches up can take days.
      await this.#checkCatalogIfDue(signal);
      // The page may be old by now. Skip replicas that have since been given up or reported lost.
      if (readBlob(replication.catalog, blob.blobId)?.present.includes(self) === true) {
        const condition = await checkReplica(holder, blob, this.#pacer(blob.blobId, signal));
        if (condition === "stopped" || !(await this.#rate.acquire(checkOverheadBytes))) return;
        this.#metrics.checked(condition, blob.sizeBytes);
        if (condition !== "sound") failed.push(blob.blobId);
      }
      // Failures are reported together, because each report waits for the log.
      if (failed.length > 0 && blob === blobs.at(-1)) await reportFailed(failed.splice(0));
      if (failed.length === 0) await this.#advanceCursor(blob.blobId);
    }
  }

  /** Limits the rate of one replica's reads. They yield to clients only ahead of an even pace, so no round ends late. */
  #pacer(blobId: BlobId, signal: AbortSignal): (bytes: number) => Promise<boolean> {
    const { clock, clients } = this.#options;
    let resumedMs = clock.monotonicMs();
    return async (bytes) => {
      const leadMs = this.#isUrgent || clients.isIdle ? 0 : idFraction(blobId) * this.#roundMs - this.#elapsedMs();
      const pauseMs = Math.min(leadMs, busyPauseFactor * (clock.monotonicMs() - resumedMs));
      if (pauseMs > 0) await sleep(clock, pauseMs, signal);
      const isOpen = await this.#rate.acquire(bytes);
      resumedMs = clock.monotonicMs();
      return isOpen;
    };
  }

  async #checkCatalogIfDue(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const { record } = this.#options;
    const dueAt = this.#progress.roundStartedAt + this.#catalogDueMs();
    if (record.catalogCheckedInRound === dueAt) return;
    const throttle = this.#throttle;
    const view = await this.#options.snapshotCatalog();
    try {
      const rows = await checkCatalog(view, { throttle, signal, takeBytes: (bytes) => this.#rate.acquire(bytes) });
      if (rows === undefined) return;
      this.#metrics.checkedRows(rows);
      this.#options.checkSpares?.();
      record.catalogCheckedInRound = dueAt;
      this.#hasUnsavedWork = true;
    } finally {
      await view.close();
    }
  }

  async #advanceCursor(cursor: BlobId): Promise<void> {
    this.#progress = { ...this.#progress, cursor };
    this.#hasUnsavedWork = true;
    if (this.#options.clock.monotonicMs() - this.#savedMs >= saveEveryMs) await this.#save();
  }

  async #nextRound(): Promise<void> {
    const { clock } = this.#options;
    this.#startedMs = clock.monotonicMs();
    this.#progress = { ...firstRound(clock.wallMs()), previousRoundStartedAt: this.#progress.roundStartedAt };
    await this.#save();
  }

  async #save(): Promise<void> {
    const { clock, record } = this.#options;
    this.#savedMs = clock.monotonicMs();
    this.#hasUnsavedWork = false;
    record.elapsedMs = this.#elapsedMs();
    await record.save(this.#progress);
  }

  /** The first round after a restore is urgent, so it does not yield to clients. */
  get #throttle(): Throttle {
    return this.#isUrgent ? unthrottled : this.#options.throttle;
  }

  get #roundMs(): number {
    return roundMsOf(this.#options.repair);
  }

  /** A round of about three days or less verifies the catalog only at its start. */
  get #catalogEveryMs(): number {
    return this.#roundMs < 4 * dayMs ? Number.POSITIVE_INFINITY : 3 * dayMs;
  }

  /**
   * The age of the round, by which all work is due. It follows the faster clock: only the wall clock counts the time in
   * which the machine was off, and only the monotonic clock is never set back.
   */
  #elapsedMs(): number {
    const { clock } = this.#options;
    const nowMs = clock.monotonicMs();
    this.#startedMs = Math.min(this.#startedMs, nowMs - (clock.wallMs() - this.#progress.roundStartedAt));
    return Math.round(nowMs - this.#startedMs);
  }

  /** When the latest check of the catalog became due. */
  #catalogDueMs(): number {
    const elapsedMs = this.#elapsedMs();
    return elapsedMs - (elapsedMs % this.#catalogEveryMs);
  }

  #dueMs(blobId: BlobId): number {
    const everyMs = this.#roundMs < dayMs ? this.#roundMs / shortRoundStretches : dayMs;
    return this.#isUrgent ? 0 : everyMs * Math.floor((idFraction(blobId) * this.#roundMs) / everyMs);
  }

  /** @throws the signal's reason */
  async #sleepUntil(dueMs: number, signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    for (;;) {
      signal.throwIfAborted();
      const elapsedMs = this.#elapsedMs();
      if (elapsedMs >= dueMs) return;
      // With a clock that was set back, a machine that loses power every day would never reach its next stretch.
      const isClockBehind = this.#progress.roundStartedAt + elapsedMs - clock.wallMs() > dayMs;
      if (isClockBehind && clock.monotonicMs() - this.#createdMs < dayMs && dueMs - elapsedMs >= saveEveryMs)
        await this.#save();
      await this.#job.idleUntil(sleep(clock, Math.min(Math.ceil(dueMs - elapsedMs), maxPauseMs), signal));
    }
  }
}

function firstRound(roundStartedAt: number): ScrubProgress {
  return { roundStartedAt, cursor: undefined, previousRoundStartedAt: undefined };
}

const catalogPageRows = 256;

interface CatalogCheckOptions {
  readonly throttle: Throttle;
  readonly signal: AbortSignal;
  /** Rate limit, awaited after each page. Resolving to false stops the check. */
  readonly takeBytes?: (bytes: number) => Promise<boolean>;
}

/**
 * Reads a whole catalog snapshot. Verifies each row against its checksum, and all rows against the digest that was
 * maintained as they were written. Returns the number of rows, or undefined if the check was stopped.
 * @throws {DepositoError} `catalog-damaged`; the signal's reason
 */
export async function checkCatalog(
  view: CatalogReader,
  { throttle, signal, takeBytes = async () => true }: CatalogCheckOptions,
): Promise<number | undefined> {
  const expected: Digest = readMeta(view).digest;
  const digest = new DigestAccumulator();
  let rows = 0;
  for (let { from } = allRowsRange; ;) {
    const page = await throttle.run(signal, async () => {
      const read = await view.range({ from, before: allRowsRange.before, limit: catalogPageRows });
      for (const { key, value } of read) digest.add(key, value);
      return read;
    });
    rows += page.length;
    const last = page.at(-1);
    if (last === undefined || page.length < catalogPageRows) break;
    if (!(await takeBytes(page.reduce((sum, { key, value }) => sum + key.length + value.length, 0)))) return undefined;
    from = keyAfter(last.key);
  }
  requireDigest(digest.value, expected);
  return rows;
}
