/**
 * Deletes the replicas that the catalog marks for deletion on this node, in batches and after a short grace period, and
 * reports them as dropped. The reconciler feeds it.
 */

import type { DepositoError } from "../../base/errors.ts";
import { sleep } from "../../base/flow/abort.ts";
import { PeriodicTask } from "../../base/flow/periodic-task.ts";
import type { BlobId } from "../../base/ids.ts";
import type { TaskRow } from "../../catalog/model/types.ts";
import { readBlob, readTask } from "../../catalog/tables/read-rows.ts";
import { inParallel } from "../../storage/blobs/in-parallel.ts";
import type { MaintenanceOptions } from "../options.ts";
import { existsOnDisk } from "../replica-check.ts";
import type { ReplicaProofs } from "./replica-proofs.ts";
import type { ReplicaReporter } from "./replica-reporter.ts";

/** Gives readers that saw the record just before it changed time to open the replica. */
const readersGraceMs = 2000;
/** Nobody waits for a deletion, and larger batches make the proofs cheaper. */
const pollIntervalMs = 2000;
const maxWaiting = 65_536;
const maxBatchSize = 256;
const maxBatchBytes = 64 * 1024 * 1024;
/** While clients are active, each batch is followed by a pause as long as the batch took, up to this limit. */
const maxPauseMs = 500;
const checkConcurrency = 8;

/** What `PendingDeletions` needs from the reconciler. */
export interface DeletionDependencies {
  readonly reports: ReplicaReporter;
  readonly proofs: ReplicaProofs;
  /** Whether a pull of this blob is in flight. The pull reads the task row again when it finishes. */
  isBusy(blobId: BlobId): boolean;
  recheck(blobId: BlobId): void;
}

/** Blobs pending deletion, in the order in which their grace periods end. */
type Lane = Map<BlobId, { readonly dueMs: number; readonly bytesToProve: number }>;

/**
 * If a file still has a replica's content, the replica stays until another holder has verified its own
 * (`replica-proofs.ts`), however long that takes. Until then other nodes can pull it from here. Very large replicas
 * have their own lane, because their proofs are slow.
 */
export class PendingDeletions {
  readonly #options: MaintenanceOptions;
  readonly #dependencies: DeletionDependencies;
  readonly #normalLane: Lane = new Map();
  readonly #largeLane: Lane = new Map();
  readonly #deleting = new Set<BlobId>();
  readonly #loops: readonly PeriodicTask[];

  constructor(options: MaintenanceOptions, dependencies: DeletionDependencies) {
    const { clock, logger, onFatal } = options;
    this.#options = options;
    this.#dependencies = dependencies;
    const onFailure = (error: DepositoError) => {
      logger.info({ err: error }, "could not delete replicas; retrying");
      return pollIntervalMs;
    };
    this.#loops = [this.#normalLane, this.#largeLane].map(
      (lane) => new PeriodicTask({ clock, runOnce: (signal) => this.#deleteDue(lane, signal), onFailure, onFatal }),
    );
  }

  start(): void {
    for (const loop of this.#loops) loop.start();
  }

  /** Returns false if the queue is full. */
  add({ blob: { blobId, sizeBytes } }: TaskRow): boolean {
    if (this.#deleting.has(blobId) || this.#normalLane.has(blobId) || this.#largeLane.has(blobId)) return true;
    if (this.#normalLane.size + this.#largeLane.size >= maxWaiting) return false;
    const { clock, replication } = this.#options;
    const bytesToProve = readBlob(replication.catalog, blobId) === undefined ? 0 : sizeBytes;
    const lane = bytesToProve > maxBatchBytes ? this.#largeLane : this.#normalLane;
    lane.set(blobId, { dueMs: clock.monotonicMs() + readersGraceMs, bytesToProve });
    return true;
  }

  isDeleting(blobId: BlobId): boolean {
    return this.#deleting.has(blobId);
  }

  async close(): Promise<void> {
    await Promise.all(this.#loops.map((loop) => loop.close()));
  }

  async #deleteDue(lane: Lane, signal: AbortSignal): Promise<number> {
    const { clients, clock } = this.#options;
    while (!signal.aborted) {
      const startedMs = clock.monotonicMs();
      const blobIds = this.#takeDue(lane);
      if (blobIds.length === 0) break;
      for (const blobId of blobIds) this.#deleting.add(blobId);
      try {
        await this.#delete(blobIds);
      } finally {
        for (const blobId of blobIds) this.#deleting.delete(blobId);
        for (const blobId of blobIds) this.#dependencies.recheck(blobId);
      }
      if (!clients.isIdle) await sleep(clock, Math.min(clock.monotonicMs() - startedMs, maxPauseMs), signal);
    }
    return pollIntervalMs;
  }

  #takeDue(lane: Lane): readonly BlobId[] {
    const nowMs = this.#options.clock.monotonicMs();
    const taken: BlobId[] = [];
    let bytes = 0;
    for (const [blobId, { dueMs, bytesToProve }] of lane) {
      bytes += bytesToProve;
      if (dueMs > nowMs || taken.length === maxBatchSize || (taken.length > 0 && bytes > maxBatchBytes)) break;
      lane.delete(blobId);
      if (!this.#dependencies.isBusy(blobId)) taken.push(blobId);
    }
    return taken;
  }

  async #delete(blobIds: readonly BlobId[]): Promise<void> {
    const { self, holder } = this.#options;
    const { reports, proofs } = this.#dependencies;
    // After a power cut the catalog may show stale rows until it has caught up, and some of these replicas may be
    // needed again.
    await reports.announceStart();
    const deleted = new Set<BlobId>();
    await proofs.deleteWhenProven(self, blobIds, async (deletable) => {
      const pending = deletable.filter((blobId) => this.#isPending(blobId));
      if (pending.length > 0) await holder.discard(pending);
      for (const blobId of pending) deleted.add(blobId);
    });
    const remaining = blobIds.filter((blobId) => !deleted.has(blobId));
    const exist = await inParallel(remaining, checkConcurrency, (blobId) => existsOnDisk(holder, blobId));
    const absent = remaining.filter((_, index) => exist[index] === false);
    await Promise.all([...deleted, ...absent].map((blobId) => reports.add({ type: "dropped", blobId })));
  }

  #isPending(blobId: BlobId): boolean {
    const { replication, self } = this.#options;
    return readTask(replication.catalog, self, blobId)?.state === "doomed";
  }
}
