/**
 * Deletes the replicas that the catalog marks for deletion on this node, in batches and after a short grace period, and
 * reports them as dropped. The reconciler feeds it.
 */

import { sleep } from "../../base/flow/abort.ts";
import { steadyBackoff } from "../../base/flow/backoff.ts";
import type { Job } from "../../base/flow/job.ts";
import type { BlobId } from "../../base/ids.ts";
import type { ObjectId, RemoteId } from "../../catalog/model/remote-types.ts";
import type { TaskRow } from "../../catalog/model/types.ts";
import { readRemote } from "../../catalog/remotes/read-remotes.ts";
import { readFileByBlob, readTask } from "../../catalog/tables/read-rows.ts";
import { inParallel } from "../../storage/blobs/in-parallel.ts";
import type { MaintenanceOptions } from "../options.ts";
import { isPacked } from "../remote-replicas.ts";
import { existsOnDisk } from "../replica-check.ts";
import { KeptBlobs } from "./kept-blobs.ts";
import type { ReplicaProofs } from "./replica-proofs.ts";
import type { ReplicaReporter } from "./replica-reporter.ts";

/** Gives readers that saw the record just before it changed time to open the replica. */
const readersGraceMs = 2000;
/** Nobody waits for a deletion, and larger batches make the proofs cheaper. */
const pollIntervalMs = 2000;
const remoteRetryMs = 5000;
const maxWaiting = 65_536;
const maxBatchSize = 256;
/** A proof from a remote costs a request for each object, so a batch takes as much of one object as it can. */
const maxRemoteBatchSize = 8192;
/** A changed rule reaches the files of one object at different times. The first waits this long for the others. */
const maxGatherMs = 30_000;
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

interface PendingDeletion {
  readonly dueMs: number;
  readonly bytesToProve: number;
  /** The remote's object that the proof reads, if it is not a node's. */
  readonly objectId: ObjectId | undefined;
}

/** Blobs pending deletion, in the order in which their grace periods end. */
type Lane = Map<BlobId, PendingDeletion>;

/**
 * If a file still has a replica's content, the replica stays until another holder has verified its own
 * (`replica-proofs.ts`), however long that takes. Until then other nodes can pull it from here. Very large replicas
 * have their own lane, because their proofs are slow. So do the replicas that a remote proves, because it may hang.
 */
export class PendingDeletions {
  readonly #options: MaintenanceOptions;
  readonly #dependencies: DeletionDependencies;
  readonly #lanes = new Map<string, Lane>();
  readonly #deleting = new Set<BlobId>();
  readonly #kept: KeptBlobs;
  readonly #jobs: Job[] = [];
  #isClosed = false;

  constructor(options: MaintenanceOptions, dependencies: DeletionDependencies) {
    this.#options = options;
    this.#dependencies = dependencies;
    this.#kept = new KeptBlobs(options);
  }

  start(): void {
    for (const isLarge of [false, true]) this.#laneOf(undefined, isLarge);
  }

  /** Returns false if the queue is full. */
  add(task: TaskRow): boolean {
    const { blobId, sizeBytes } = task.blob;
    const lanes = [...this.#lanes.values()];
    if (this.#deleting.has(blobId) || lanes.some((lane) => lane.has(blobId))) return true;
    if (this.#kept.has(blobId) || this.#kept.keep(task)) return true;
    const { self, clock, replication } = this.#options;
    const file = readFileByBlob(replication.catalog, blobId);
    const { remoteId, objectId } = (file && this.#dependencies.proofs.remoteProverOf(file, self)) ?? {};
    const bytesToProve = file === undefined ? 0 : sizeBytes;
    const lane = this.#laneOf(remoteId, bytesToProve > maxBatchBytes);
    // The next scan finds a row that a remote's lane has no room for. The scan must not wait for that remote.
    if (lane.size >= maxWaiting) return remoteId !== undefined;
    lane.set(blobId, { dueMs: clock.monotonicMs() + readersGraceMs, bytesToProve, objectId });
    return true;
  }

  isDeleting(blobId: BlobId): boolean {
    return this.#deleting.has(blobId);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#jobs.map((job) => job.close()));
  }

  /** Starts a lane on first use. */
  #laneOf(remoteId: RemoteId | undefined, isLarge: boolean): Lane {
    const key = `${remoteId} ${isLarge}`;
    const existing = this.#lanes.get(key);
    const lane: Lane = existing ?? new Map();
    if (existing !== undefined || this.#isClosed) return lane;
    const { jobs, replication } = this.#options;
    const remote = () => (remoteId === undefined ? undefined : readRemote(replication.catalog, remoteId)?.name);
    const job = jobs.add({
      name: isLarge ? "deletion-large" : "deletion",
      remote: remote(),
      step: async (signal, self) => {
        if (remoteId === undefined || lane.size > 0 || remote() !== undefined)
          return await this.#deleteDue(lane, signal);
        // The remote has been removed.
        this.#lanes.delete(key);
        return void self.close();
      },
      backoff: () => steadyBackoff(pollIntervalMs),
      details: () => ({ remaining: lane.size }),
    });
    this.#lanes.set(key, lane);
    this.#jobs.push(job);
    // Not at once: the caller has yet to add its row.
    job.wake(pollIntervalMs);
    return lane;
  }

  async #deleteDue(lane: Lane, signal: AbortSignal): Promise<number> {
    const { clients, clock } = this.#options;
    for (const blobId of this.#kept.release())
      this.#laneOf(undefined, false).set(blobId, { dueMs: clock.monotonicMs(), bytesToProve: 0, objectId: undefined });
    if (isGathering(lane, clock.monotonicMs())) return pollIntervalMs;
    while (!signal.aborted) {
      const startedMs = clock.monotonicMs();
      const [first] = lane.values();
      const blobIds = this.#takeDue(lane, first?.objectId);
      if (blobIds.length === 0) break;
      for (const blobId of blobIds) this.#deleting.add(blobId);
      try {
        const isProvedByRemote = first?.objectId !== undefined;
        const droppedCount = await this.#delete(blobIds, isProvedByRemote);
        // During a long outage of the remote, each poll would otherwise go through the whole lane in vain.
        if (isProvedByRemote && droppedCount === 0) return remoteRetryMs;
      } finally {
        for (const blobId of blobIds) this.#deleting.delete(blobId);
        for (const blobId of blobIds) this.#dependencies.recheck(blobId);
      }
      if (!clients.isIdle) await sleep(clock, Math.min(clock.monotonicMs() - startedMs, maxPauseMs), signal);
    }
    return pollIntervalMs;
  }

  #takeDue(lane: Lane, ofObject: ObjectId | undefined): readonly BlobId[] {
    const nowMs = this.#options.clock.monotonicMs();
    const taken: BlobId[] = [];
    let bytes = 0;
    const maxSize = ofObject === undefined ? maxBatchSize : maxRemoteBatchSize;
    for (const [blobId, { dueMs, bytesToProve, objectId }] of lane) {
      if (dueMs > nowMs || taken.length === maxSize) break;
      if (objectId !== ofObject) continue;
      bytes += bytesToProve;
      if (taken.length > 0 && bytes > maxBatchBytes) break;
      lane.delete(blobId);
      if (!this.#dependencies.isBusy(blobId)) taken.push(blobId);
    }
    return taken;
  }

  /** Returns how many of the replicas are gone. */
  async #delete(blobIds: readonly BlobId[], isProvedByRemote: boolean): Promise<number> {
    const { self, holder } = this.#options;
    const { reports, proofs } = this.#dependencies;
    // After a power cut the catalog may show stale rows until it has caught up, and some of these replicas may be
    // needed again.
    await reports.announceStart();
    const deleted = new Set<BlobId>();
    // A remote's proof is a download, which a copy that never arrived is not worth.
    const unneeded = new Set(isProvedByRemote ? await this.#absentAmong(blobIds) : []);
    const toProve = blobIds.filter((blobId) => !unneeded.has(blobId));
    await proofs.deleteWhenProven(self, toProve, async (deletable) => {
      const pending = deletable.filter((blobId) => this.#isPending(blobId));
      if (pending.length > 0) await holder.discard(pending);
      for (const blobId of pending) deleted.add(blobId);
    });
    const absent = await this.#absentAmong(blobIds.filter((blobId) => !deleted.has(blobId)));
    await Promise.all([...deleted, ...absent].map((blobId) => reports.add({ type: "dropped", blobId })));
    return deleted.size + absent.length;
  }

  async #absentAmong(blobIds: readonly BlobId[]): Promise<readonly BlobId[]> {
    const exist = await inParallel(blobIds, checkConcurrency, (blobId) => existsOnDisk(this.#options.holder, blobId));
    return blobIds.filter((_, index) => exist[index] === false);
  }

  #isPending(blobId: BlobId): boolean {
    const { replication, self } = this.#options;
    return readTask(replication.catalog, self, blobId)?.state === "pendingDeletion";
  }
}

/** Whether the lane starts with replicas that share an object on a remote, and more of them are still arriving. */
function isGathering(lane: Lane, nowMs: number): boolean {
  const [first] = lane.values();
  if (first?.objectId === undefined || !isPacked({ sizeBytes: first.bytesToProve })) return false;
  return nowMs < first.dueMs + maxGatherMs && lane.values().some(({ dueMs }) => dueMs > nowMs);
}
