/**
 * The scrub: periodically reads and verifies this node's catalog and all its replicas, so that corruption is found
 * while other nodes still have intact copies.
 *
 *   round  ── catalog ── 00… ── 4a… ──► cursor ── …ff ──► next round ──►
 *          0                              (persisted)        0.45 × interval
 *
 * Blob ids are random, so a blob's id determines when it is due, which spreads the reads over the round. A node that
 * was down catches up at the repair rate limit. Two rounds fit into the scrub interval, so every replica is verified
 * again within the interval, wherever it falls in each round.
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

/** Replicas are checked in this many groups, because waking up costs more than checking a small one. */
const wakesPerRound = 4096;
const retryMs = 5000;
const saveEveryMs = 30_000;
/** The runtime's timers overflow after a few weeks, so long sleeps are split. */
const maxPauseMs = 3_600_000;

export interface ScrubOptions
  extends Pick<
    MaintenanceOptions,
    "self" | "replication" | "holder" | "clock" | "logger" | "repair" | "metrics" | "jobs" | "checkSpares"
  > {
  readonly throttle: Throttle;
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
  #savedMs: number;
  #isUrgent: boolean;

  constructor(options: ScrubOptions) {
    const { clock, repair, record, onCompared, metrics, jobs } = options;
    this.#options = options;
    this.#job = jobs.add({
      name: "scrub",
      step: (signal) => this.#runRound(signal),
      backoff: () => steadyBackoff(retryMs),
      details: () => ({ progress: roundRatio(this.#progress) }),
    });
    this.#rate = new ByteThrottle(clock, repair.maxMiBPerSecond);
    const wallMs = clock.wallMs();
    this.#isUrgent = onCompared !== undefined;
    this.#progress = (this.#isUrgent ? undefined : record.saved) ?? firstRound(wallMs);
    const { cursor, roundStartedAt } = this.#progress;
    // A wall clock that was set back must not lengthen the round. The blob at the cursor was due, which bounds the
    // elapsed time.
    const minElapsedMs = cursor === undefined ? 0 : this.#roundMs * idFraction(cursor);
    const elapsedMs = Math.max(minElapsedMs, wallMs - roundStartedAt);
    this.#startedMs = clock.monotonicMs() - elapsedMs;
    this.#savedMs = clock.monotonicMs();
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
    await this.#options.record.save(this.#progress);
  }

  async #runRound(signal: AbortSignal): Promise<number> {
    await this.#verifyRemaining(signal);
    if (!signal.aborted && this.#isUrgent) await this.#options.onCompared?.();
    if (!signal.aborted) await this.#nextRound(signal);
    return 0;
  }

  /** Verifies everything from the cursor to the end of the round. */
  async #verifyRemaining(signal: AbortSignal): Promise<void> {
    const { replication, self } = this.#options;
    // The first round after a restore is urgent, so it does not yield to clients.
    const throttle = this.#isUrgent ? unthrottled : this.#options.throttle;
    const { cursor: after } = this.#progress;
    if (after === undefined && !this.#hasCheckedCatalog) await this.#checkCatalog(throttle, signal);
    const read = (row: Row) => {
      const { blob, present } = blobOfRow(row);
      return present.includes(self) ? blob : undefined;
    };
    for await (const blobs of throttledScan({ replication, throttle }, { signal, range: blobRange(after), read }))
      for (const [dueMs, due] of Map.groupBy(blobs, ({ blobId }) => this.#dueMs(blobId))) {
        await this.#sleepUntil(dueMs, signal);
        if (signal.aborted) return;
        await this.#verify(due, signal);
      }
  }

  /**
   * `verifiedAt` is derived from the cursor, so the cursor passes a replica only once it has been read or no longer
   * counts.
   */
  async #verify(blobs: readonly BlobInfo[], signal: AbortSignal): Promise<void> {
    const { replication, self, holder, reportFailed } = this.#options;
    const failed: BlobId[] = [];
    for (const blob of blobs) {
      if (signal.aborted) return;
      // The page may be old by now. Skip replicas that have since been given up or reported lost.
      if (readBlob(replication.catalog, blob.blobId)?.present.includes(self) === true) {
        const condition = await checkReplica(holder, blob, (bytes) => this.#rate.acquire(bytes));
        if (condition === "stopped" || !(await this.#rate.acquire(checkOverheadBytes))) return;
        this.#metrics.checked(condition, blob.sizeBytes);
        if (condition !== "sound") failed.push(blob.blobId);
      }
      // Failures are reported together, because each report waits for the log.
      if (failed.length > 0 && blob === blobs.at(-1)) await reportFailed(failed.splice(0));
      if (failed.length === 0) await this.#advanceCursor(blob.blobId);
    }
  }

  get #hasCheckedCatalog(): boolean {
    return !this.#isUrgent && this.#options.record.catalogCheckedInRound === this.#progress.roundStartedAt;
  }

  async #checkCatalog(throttle: Throttle, signal: AbortSignal): Promise<void> {
    const view = await this.#options.snapshotCatalog();
    try {
      const rows = await checkCatalog(view, { throttle, signal, takeBytes: (bytes) => this.#rate.acquire(bytes) });
      if (rows === undefined) return;
      this.#metrics.checkedRows(rows);
      this.#options.checkSpares?.();
      this.#options.record.catalogCheckedInRound = this.#progress.roundStartedAt;
    } finally {
      await view.close();
    }
  }

  async #advanceCursor(cursor: BlobId): Promise<void> {
    const { clock, record } = this.#options;
    this.#progress = { ...this.#progress, cursor };
    if (clock.monotonicMs() - this.#savedMs < saveEveryMs) return;
    this.#savedMs = clock.monotonicMs();
    await record.save(this.#progress);
  }

  async #nextRound(signal: AbortSignal): Promise<void> {
    const { clock, record, logger } = this.#options;
    const { roundStartedAt } = this.#progress;
    logger.info({ lastedMs: clock.monotonicMs() - this.#startedMs }, "every replica was verified");
    this.#isUrgent = false;
    await this.#sleepUntil(this.#startedMs + this.#roundMs, signal);
    if (signal.aborted) return;
    this.#startedMs = clock.monotonicMs();
    this.#progress = { ...firstRound(clock.wallMs()), previousRoundStartedAt: roundStartedAt };
    await record.save(this.#progress);
  }

  get #roundMs(): number {
    return roundMsOf(this.#options.repair);
  }

  #dueMs(blobId: BlobId): number {
    return this.#isUrgent
      ? 0
      : this.#startedMs + (this.#roundMs * Math.ceil(idFraction(blobId) * wakesPerRound)) / wakesPerRound;
  }

  async #sleepUntil(dueMs: number, signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    for (;;) {
      const remainingMs = dueMs - clock.monotonicMs();
      if (remainingMs <= 0 || signal.aborted) return;
      await this.#job.idleUntil(sleep(clock, Math.min(remainingMs, maxPauseMs), signal));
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
  for (let { from } = allRowsRange; ; ) {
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
