/**
 * Reports the replicas that this node fails to read, so that they stop counting and are repaired. Readers, the scrub
 * and the garbage collector supply the suspects.
 *
 * An unreadable replica may be intact, and is reported all the same. That destroys nothing: the repair reads the local
 * copy first, and replaces it only with a verified one.
 */

import { DepositoError } from "../../base/errors.ts";
import type { BlobId, WriteSequence } from "../../base/ids.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import { readFileByBlob } from "../../catalog/tables/read-rows.ts";
import { inParallel } from "../../storage/blobs/in-parallel.ts";
import type { LostReplica } from "../../storage/local-holder.ts";
import type { MaintenanceOptions } from "../options.ts";
import { checkReplica, existsOnDisk, type ReplicaCondition } from "../replica-check.ts";
import type { LossMetrics } from "./metrics.ts";
import { maxPullWeight, PullScheduler } from "./pull-scheduler.ts";
import type { ReplicaReporter } from "./replica-reporter.ts";

const maxWaiting = 65_536;
const checkConcurrency = 8;
/** Retry delay after a check that was inconclusive. */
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
      work: (blobId) => this.#checkQueued(blobId),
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

  /** Reads these replicas again, and reports those that fail. Resolves once the catalog no longer counts them. */
  addNow(blobIds: readonly BlobId[]): Promise<void> {
    return this.#reportFailing(blobIds, (blob) => checkReplica(this.#options.holder, blob, async () => true));
  }

  /** Like `addNow`, but only looks whether the blobs exist. */
  addGone(blobIds: readonly BlobId[]): Promise<void> {
    const { holder } = this.#options;
    return this.#reportFailing(blobIds, async ({ blobId }) =>
      (await existsOnDisk(holder, blobId)) ? "sound" : "gone",
    );
  }

  close(): Promise<void> {
    return this.#checks.close();
  }

  /** Returns a retry delay if the check was inconclusive. */
  async #checkQueued(blobId: BlobId): Promise<number | undefined> {
    try {
      await this.addNow([blobId]);
      return undefined;
    } catch (error) {
      if (!(error instanceof DepositoError)) throw error;
      this.#options.logger.info(
        { blob: blobId, err: error },
        "could not determine whether a replica is lost; retrying",
      );
      return recheckMs;
    }
  }

  async #reportFailing(
    blobIds: readonly BlobId[],
    check: (blob: BlobInfo) => Promise<ReplicaCondition>,
  ): Promise<void> {
    // A restored disk has no tally until its first comparison with the catalog ends, which may be during this check.
    const isRestored = this.#options.setAside.tally === undefined;
    const copies = blobIds.flatMap((blobId) => this.#localCopyOf(blobId) ?? []);
    const conditions = await inParallel(copies, checkConcurrency, ({ blob }) => check(blob));
    const lost = copies.flatMap(({ blob: { blobId }, writeSequence }, index): LostReplica[] => {
      const how = conditions[index] ?? "stopped";
      return how === "sound" || how === "stopped" || !this.#isSameCopy(blobId, writeSequence) ? [] : [{ blobId, how }];
    });
    // Report even the last replica. If it stayed present, a new deposit of the same bytes would return "unchanged".
    await Promise.all(lost.map(({ blobId }) => this.#reports.add({ type: "lost", blobId })));
    for (const [how, replicas] of Map.groupBy(lost, (replica) => replica.how)) {
      this.#metrics.lost(how, replicas.length);
      const fields = { how, replicas: replicas.length, blob: replicas[0]?.blobId };
      const isRefill = how === "gone" && isRestored;
      if (!isRefill) this.#options.incidents.add("damagedReplicas", replicas.length);
      this.#options.logger.warn(
        fields,
        isRefill
          ? "restored files are not on this disk yet; reading them from remotes or other nodes"
          : "replicas on this disk cannot be read; repairing them",
      );
    }
  }

  /** The replica may have been replaced during the check. The staged number tells the copies apart. */
  #isSameCopy(blobId: BlobId, writeSequence: WriteSequence): boolean {
    return this.#localCopyOf(blobId)?.writeSequence === writeSequence;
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
