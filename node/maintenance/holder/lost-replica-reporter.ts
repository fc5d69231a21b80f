import { DepositoError } from "../../base/errors.ts";
import type { BlobId, Staged } from "../../base/ids.ts";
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
/** Where the disk does not show a replica now. */
const recheckMs = 4000;

/**
 * Tells the group which replicas of this node are damaged or gone, so that no node counts on them and they are made anew. Readers that
 * found that out may be late: each is looked at again before. Nothing is moved for that, so it waits for nothing that is. A damaged one
 * stays where it is, for what can still be read of it, until a new one takes its place.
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

  /** False when too much waits already, or nothing can be looked up: the next read finds it again. */
  add({ blobId }: LostReplica): boolean {
    try {
      const copy = this.#localCopyOf(blobId);
      // What does not count is looked after already.
      if (copy === undefined) return true;
      return this.#checks.add(blobId, { lane: "repair", copies: 0, bytes: copy.blob.sizeBytes });
    } catch (error) {
      if (!(error instanceof DepositoError)) throw error;
      return false;
    }
  }

  /** Tells at once of those blobs that are not on this disk, where the group counts on them. */
  async addGone(blobIds: readonly BlobId[]): Promise<void> {
    const copies = blobIds.map((blobId) => this.#localCopyOf(blobId)?.staged);
    const exist = await inParallel(blobIds, checkConcurrency, (blobId) => existsOnDisk(this.#options.holder, blobId));
    const gone = blobIds.filter((blobId, index) => exist[index] === false && this.#isSameCopy(blobId, copies[index]));
    if (gone.length === 0) return;
    this.#options.logger.warn({ replicas: gone.length }, "replicas are not on this disk; they are made anew");
    await Promise.all(gone.map((blobId) => this.#reports.add({ type: "lost", blobId })));
    this.#metrics.lost("gone", gone.length);
  }

  close(): Promise<void> {
    return this.#checks.close();
  }

  /** Answers when to look again, where it cannot be told now. */
  async #verifyAndReport(blobId: BlobId): Promise<number | undefined> {
    const { holder, logger } = this.#options;
    try {
      const copy = this.#localCopyOf(blobId);
      const how = copy && (await checkReplica(holder, copy.blob, async () => true));
      if ((how !== "damaged" && how !== "gone") || !this.#isSameCopy(blobId, copy?.staged)) return undefined;
      // The last one too: a record that called it present would answer a new deposit of the same bytes with "unchanged".
      await this.#reports.add({ type: "lost", blobId });
      this.#metrics.lost(how);
      logger.warn({ blob: blobId, how }, "a replica was lost; another is made from a peer");
      return undefined;
    } catch (error) {
      if (!(error instanceof DepositoError)) throw error;
      logger.info({ blob: blobId, err: error }, "whether a replica is lost could not be told yet");
      return recheckMs;
    }
  }

  /** While one was looked at, another may have been made: each has a number of its own. */
  #isSameCopy(blobId: BlobId, staged: Staged | undefined): boolean {
    return staged !== undefined && this.#localCopyOf(blobId)?.staged === staged;
  }

  /** This node's copy that the catalog counts on. */
  #localCopyOf(blobId: BlobId): { readonly blob: BlobInfo; readonly staged: Staged } | undefined {
    const { replication, self } = this.#options;
    const { blob, holders = [] } = readFileByBlob(replication.catalog, blobId) ?? {};
    const localHolder = holders.find(({ node }) => node === self);
    return blob !== undefined && localHolder?.state === "present" ? { blob, staged: localHolder.staged } : undefined;
  }
}
