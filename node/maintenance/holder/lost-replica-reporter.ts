/**
 * Reports this node's damaged or vanished replicas to the cluster, so that they stop counting and are repaired.
 * Readers, the scrub and the garbage collector supply the suspects.
 */

import { DepositoError } from "../../base/errors.ts";
import type { BlobId, WriteSequence } from "../../base/ids.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import { readFileByBlob } from "../../catalog/tables/read-rows.ts";
import { inParallel } from "../../storage/blobs/in-parallel.ts";
import type { LostReplica } from "../../storage/local-holder.ts";
import type { MaintenanceOptions } from "../options.ts";
import { checkReplica, existsOnDisk } from "../replica-check.ts";
import type { LossMetrics } from "./metrics.ts";
import { maxPullWeight, PullScheduler } from "./pull-scheduler.ts";
import type { ReplicaReporter } from "./replica-reporter.ts";

const maxWaiting = 65_536;
const checkConcurrency = 8;
/** Retry delay when a replica is temporarily unreadable. */
const recheckMs = 4000;

/**
 * A reader's finding may be stale, so each replica is checked again before it is reported. The checks transfer no data
 * and have their own queue, so they never wait behind pulls. A damaged replica stays on disk until it is replaced,
 * because parts of it may still be readable.
 */
export class LostReplicaReporter {
  readonly #options: MaintenanceOptions;
  readonly #reports: ReplicaReporter;
  readonly #metrics: LossMetrics;
  readonly #checks: PullScheduler<BlobId>;

  constructor(options: MaintenanceOptions, reports: ReplicaReporter, metrics: LossMetrics) {
    const { clock, onFatal } = options;
    this.#options = options;
    this.#reports = reports;
    this.#metrics = metrics;
    this.#checks = new PullScheduler({
      clock,
      maxWaiting,
      maxWeight: () => maxPullWeight,
      hasClientTraffic: () => false,
      rates: { waitMs: () => 0, charge: () => undefined },
      work: (blobId) => this.#verifyAndReport(blobId),
      onEvicted: () => undefined,
      onFatal,
    });
  }

  /**
   * Queues a check. Returns false if the queue is full or the catalog is unreadable; the next read finds the loss
   * again.
   */
  add({ blobId }: LostReplica): boolean {
    try {
      const copy = this.#localCopyOf(blobId);
      // The catalog does not count this replica as present, so there is nothing to report.
      if (copy === undefined) return true;
      return this.#checks.add(blobId, { lane: "repair", copies: 0, bytes: copy.blob.sizeBytes });
    } catch (error) {
      if (!(error instanceof DepositoError)) throw error;
      return false;
    }
  }

  /** Immediately reports those blobs that the catalog lists as present here but the disk lacks. */
  async addGone(blobIds: readonly BlobId[]): Promise<void> {
    const copies = blobIds.map((blobId) => this.#localCopyOf(blobId)?.writeSequence);
    const exist = await inParallel(blobIds, checkConcurrency, (blobId) => existsOnDisk(this.#options.holder, blobId));
    const gone = blobIds.filter((blobId, index) => exist[index] === false && this.#isSameCopy(blobId, copies[index]));
    if (gone.length === 0) return;
    this.#options.logger.warn({ replicas: gone.length }, "replicas are missing from this disk; repairing them");
    await Promise.all(gone.map((blobId) => this.#reports.add({ type: "lost", blobId })));
    this.#metrics.lost("gone", gone.length);
  }

  close(): Promise<void> {
    return this.#checks.close();
  }

  /** Returns a retry delay if the check was inconclusive. */
  async #verifyAndReport(blobId: BlobId): Promise<number | undefined> {
    const { holder, logger } = this.#options;
    try {
      const copy = this.#localCopyOf(blobId);
      const how = copy && (await checkReplica(holder, copy.blob, async () => true));
      if ((how !== "damaged" && how !== "gone") || !this.#isSameCopy(blobId, copy?.writeSequence)) return undefined;
      // Report even the last replica. If it stayed present, a new deposit of the same bytes would return "unchanged".
      await this.#reports.add({ type: "lost", blobId });
      this.#metrics.lost(how);
      logger.warn({ blob: blobId, how }, "a replica was lost; repairing it from a peer");
      return undefined;
    } catch (error) {
      if (!(error instanceof DepositoError)) throw error;
      logger.info({ blob: blobId, err: error }, "could not determine whether a replica is lost; retrying");
      return recheckMs;
    }
  }

  /** The replica may have been replaced during the check. The staged number tells the copies apart. */
  #isSameCopy(blobId: BlobId, writeSequence: WriteSequence | undefined): boolean {
    return writeSequence !== undefined && this.#localCopyOf(blobId)?.writeSequence === writeSequence;
  }

  /** This node's replica, if the catalog lists it as present. */
  #localCopyOf(blobId: BlobId): { readonly blob: BlobInfo; readonly writeSequence: WriteSequence } | undefined {
    const { replication, self } = this.#options;
    const { blob, holders = [] } = readFileByBlob(replication.catalog, blobId) ?? {};
    const localHolder = holders.find(({ node }) => node === self);
    return blob !== undefined && localHolder?.state === "present"
      ? { blob, writeSequence: localHolder.writeSequence }
      : undefined;
  }
}
