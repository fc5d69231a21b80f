/**
 * Each node's job that erases what the encryption of existing files, or a rotation, has left in its own files:
 *
 *   files ──► own deletions ──► orphans ──► segments, their index ──► all nodes' deletions ──┐
 *   keys ────────────────────────────────────────────────────────────────────────────────────┴─► catalog ──► log
 *
 * Only the end is stored, so a node that restarts begins again. The job deletes no blob and no row itself.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import { unlessAborted } from "../../base/flow/abort.ts";
import type { Job } from "../../base/flow/job.ts";
import type { BlobId, NodeId } from "../../base/ids.ts";
import { parseTaskKey, taskRange } from "../../catalog/tables/keys.ts";
import { type Row, readFileByBlob, readTask } from "../../catalog/tables/read-rows.ts";
import type { ReplicatedCatalog } from "../../consensus/replicated-catalog.ts";
import type { Replication } from "../../consensus/types.ts";
import { hasRoomForOptionalWork } from "../../maintenance/disk/capacity.ts";
import type { LevelBackup } from "../../maintenance/disk/level-backup.ts";
import type { SpareCatalogJob } from "../../maintenance/disk/spare-catalog-job.ts";
import { compareDisk } from "../../maintenance/holder/disk-comparison.ts";
import { throttledScan } from "../../maintenance/holder/throttled-scan.ts";
import type { MaintenanceOptions } from "../../maintenance/options.ts";
import { existsOnDisk } from "../../maintenance/replica-check.ts";
import type { BackupCoverage } from "../../storage/backup-coverage.ts";
import type { ErasureFile } from "../../storage/erasure-file.ts";
import type { BlobStore } from "../../storage/types.ts";
import { type DueErasure, dueErasures } from "./erasure-state.ts";

export interface ErasureOptions
  extends Pick<
    MaintenanceOptions,
    "self" | "holder" | "setAside" | "clients" | "clock" | "limits" | "jobs" | "logger" | "onFatal"
  > {
  readonly replication: Replication & Pick<ReplicatedCatalog, "history">;
  readonly blobs: Pick<BlobStore, "eraseRemoved" | "eraseIndex" | "usage">;
  readonly spare: Pick<SpareCatalogJob, "eraseBefore">;
  readonly levelBackup: Pick<LevelBackup, "erase">;
  readonly freeBytes: () => number;
  readonly file: ErasureFile;
  readonly coverage: Pick<BackupCoverage, "current" | "onRaised">;
}

interface Wait {
  readonly task: string;
  readonly isOverdue: boolean;
}

/** Yields whenever it must wait, so that the erasure of keys does not wait behind that of files. */
type Steps = AsyncGenerator<Wait, void, void>;

const waitForSpace: Wait = { task: "waiting for space", isOverdue: false };
const pollMs = 500;
/** After a longer wait for one thing the job counts as failing, which becomes a problem of the cluster. */
const usualWaitMs = 60_000;
/** Garbage collection takes an orphan in its second pass. */
const orphanWaitMs = 4 * 3_600_000;

/** Writing the spare yields to clients. */
const spareWaitMs = 3_600_000;

/** Has no job until there is something to erase. */
export class ErasureJob {
  readonly #options: ErasureOptions;
  readonly #running = new Map<DueErasure["kind"], { readonly mark: number; readonly steps: Steps }>();
  #job: Job | undefined;
  #task: string | undefined;
  #subscriptions: readonly (() => void)[] | undefined;

  constructor(options: ErasureOptions) {
    this.#options = options;
  }

  start(): void {
    const { replication, coverage } = this.#options;
    const wake = () => this.#wakeIfDue();
    this.#subscriptions ??= [replication.onClusterChange(wake), coverage.onRaised(wake)];
    wake();
  }

  async close(): Promise<void> {
    for (const unsubscribe of this.#subscriptions ?? []) unsubscribe();
    await this.#job?.close();
  }

  #due(): readonly DueErasure[] {
    const { replication, file, coverage } = this.#options;
    return dueErasures(replication.catalog, file.erased, coverage.current()?.rewrittenAt);
  }

  #wakeIfDue(): void {
    const { jobs, onFatal } = this.#options;
    try {
      if (this.#due().length === 0) return;
    } catch (error) {
      if (!hasCode(error, "no-quorum")) onFatal(error);
      return;
    }
    this.#job ??= jobs.add({
      name: "erasure",
      step: (signal) => this.#step(signal),
      backoff: () => ({ firstMs: pollMs, maxMs: 10_000 }),
      waitsForSpace: () => this.#task === waitForSpace.task,
      details: () => ({ task: this.#task }),
    });
    this.#job.wake(pollMs);
  }

  async #step(signal: AbortSignal): Promise<number | undefined> {
    const waits: Wait[] = [];
    for (const due of this.#due()) {
      const begun = this.#running.get(due.kind);
      const steps = begun?.mark === due.mark ? begun.steps : this.#erase(due, signal);
      // Steps that have thrown cannot go on.
      this.#running.delete(due.kind);
      const next = await steps.next();
      if (next.done === true) continue;
      this.#running.set(due.kind, { mark: due.mark, steps });
      waits.push(next.value);
    }
    this.#task = waits[0]?.task;
    const overdue = waits.find(({ isOverdue }) => isOverdue);
    if (overdue !== undefined) throw new DepositoError("node-busy", `still ${overdue.task}`);
    return waits.length > 0 ? pollMs : undefined;
  }

  async *#erase({ kind, mark }: DueErasure, signal: AbortSignal): Steps {
    const { replication, spare, levelBackup, file, logger } = this.#options;
    const { history } = replication;
    await unlessAborted(signal, replication.barrier());
    if (kind === "files") yield* this.#eraseBlobs(signal);
    const through = replication.applied;
    yield* this.#until("deleting the backup from before the upgrade", () => levelBackup.erase());
    yield* this.#awaitRoom();
    yield* this.#until("replacing the catalog's spare", () => spare.eraseBefore(through), spareWaitMs);
    yield* this.#compact("the catalog", () => history.eraseCatalog(signal));
    yield* this.#until("waiting for every node to be up and to catch up with the log", () =>
      unlessAborted(signal, history.trimLog(through)),
    );
    yield* this.#compact("the log", () => history.eraseLog(signal));
    await file.save({ [kind]: mark });
    logger.info({ kind }, "erased what encryption had left on this disk");
  }

  async *#eraseBlobs(signal: AbortSignal): Steps {
    const { self, replication, blobs } = this.#options;
    yield* this.#awaitDeletions(self, signal);
    const compactSegments = () =>
      this.#until("compacting the segments, which needs free space", () => unlessAborted(signal, blobs.eraseRemoved()));
    // Also before the orphans, which take long, and of which a compaction can find more.
    yield* compactSegments();
    yield* this.#awaitOrphans(signal);
    yield* compactSegments();
    yield* this.#compact("the segment index", () => blobs.eraseIndex(signal));
    // Every catalog has the row of a pending deletion, with the blob's digest.
    for (const { id } of replication.members()) yield* this.#awaitDeletions(id, signal);
  }

  /** Passes over the node's tasks once, so that clients who keep deleting files cannot hold it up. */
  async *#awaitDeletions(node: NodeId, signal: AbortSignal): Steps {
    const { replication, clients } = this.#options;
    const scan = { signal, range: taskRange(node, undefined), read: ({ key }: Row) => parseTaskKey(key).blobId };
    for await (const blobIds of throttledScan({ replication, throttle: clients.backgroundThrottle }, scan))
      for (const blobId of blobIds)
        yield* this.#until(
          `waiting for ${node} to delete replicas`,
          () => readTask(replication.catalog, node, blobId) === undefined || this.#isInUse(blobId),
        );
  }

  /** An orphan may be a surplus copy of a plain file. */
  async *#awaitOrphans(signal: AbortSignal): Steps {
    const { self, replication, holder, setAside, clients } = this.#options;
    const source = { self, replication, throttle: clients.backgroundThrottle };
    for await (const { type, blobIds } of compareDisk(source, holder, signal)) {
      if (type === "gone") continue;
      for (const blobId of setAside.upTo === 0 ? blobIds : (await setAside.divide(blobIds)).orphans) {
        const isSettled = async () => this.#isInUse(blobId) || !(await existsOnDisk(holder, blobId));
        yield* this.#until("waiting for garbage collection", isSettled, orphanWaitMs);
      }
    }
  }

  #isInUse(blobId: BlobId): boolean {
    return readFileByBlob(this.#options.replication.catalog, blobId) !== undefined;
  }

  async *#compact(what: string, erase: () => Promise<boolean>): Steps {
    const { replication, jobs } = this.#options;
    const compact = async () =>
      jobs.temporaryCopies.whileCopyingMetadata(await replication.history.compactionBytes(), erase);
    yield* this.#awaitRoom();
    for await (const wait of this.#until(`compacting ${what}, which a backup in progress delays`, compact)) {
      yield wait;
      yield* this.#awaitRoom();
    }
  }

  async *#awaitRoom(): Steps {
    const { replication, blobs, freeBytes, limits } = this.#options;
    for (;;) {
      const sizeBytes = await replication.history.compactionBytes();
      if (hasRoomForOptionalWork({ freeBytes: freeBytes(), usedBytes: blobs.usage().bytes }, sizeBytes, limits)) break;
      yield waitForSpace;
    }
  }

  async *#until(task: string, isDone: () => boolean | Promise<boolean>, usualMs = usualWaitMs): Steps {
    const { clock } = this.#options;
    const overdueMs = clock.monotonicMs() + usualMs;
    this.#task = task;
    while (!(await isDone())) yield { task, isOverdue: clock.monotonicMs() > overdueMs };
  }
}
