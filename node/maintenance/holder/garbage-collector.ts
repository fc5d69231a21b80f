/**
 * Removes orphaned blobs, which no command will ever name: copies whose deposit was refused or given up, replicas that were given up. A command
 * that names a copy may be on its way for long, so the log decides from when on it cannot be named any more:
 *
 *   staged ──── unnamed for one pause ────► fence ordered ──► applied here ──► deleted
 *                  │                            │
 *                  └ a command names it: not orphaned   a command that names it later is refused by `decide`
 *
 * A group without orphaned blobs orders no fence, so no request is refused for being slow there. What a file still has is not orphaned, though no
 * row of this node names it: it stays until another holder has shown that it has all of it (`replica-proofs.ts`).
 *
 * A node that is being removed goes when its disk is empty. No command names a copy there any more, so it waits for no pause.
 */

import { type Throttle, throttlePages } from "../../base/flow/background-throttle.ts";
import { PeriodicTask } from "../../base/flow/periodic-task.ts";
import { type BlobId, newBlobId, type Staged, staged } from "../../base/ids.ts";
import { memberInEpoch } from "../../catalog/placement/members.ts";
import { readMembers, readReplica } from "../../catalog/tables/read-rows.ts";
import { minStaged } from "../../storage/blobs/segments/segment-store.ts";
import type { MaintenanceOptions } from "../options.ts";
import { compareDisk } from "./disk-comparison.ts";
import { createGcMetrics } from "./metrics.ts";
import type { ReplicaProofs } from "./replica-proofs.ts";

const collectBatchSize = 256;
/**
 * So many times as long as a look lasted passes before the next: the larger a disk, the more seldom, within a bound. A look itself
 * rests for most of its time, so more would only let a replica that is gone wait to be made again.
 */
const pauseFactor = 5;
const maxPauseIntervals = 10;
/** Between two looks whether it is time. */
const pollIntervalMs = 1000;

export interface GarbageCollectorOptions
  extends Pick<
    MaintenanceOptions,
    | "self"
    | "replication"
    | "holder"
    | "clock"
    | "random"
    | "logger"
    | "keeping"
    | "scrubRecord"
    | "metrics"
    | "onDiskCompared"
    | "onFatal"
  > {
  readonly proofs: ReplicaProofs;
  readonly throttle: Throttle;
  /** Where something waits for it. */
  readonly urgentThrottle: Throttle;
  /** Tells the group of replicas that are not here, where that is so; resolves once the catalog says so. */
  readonly reportGone: (blobIds: readonly BlobId[]) => Promise<void>;
}

/** Looks for orphaned blobs on this node's disk, and for replicas that are not there, from `start` to `close`. */
export class GarbageCollector {
  readonly #options: GarbageCollectorOptions;
  readonly #metrics: ReturnType<typeof createGcMetrics>;
  readonly #loop: PeriodicTask;
  /** Whatever was staged up to here has lain there for a whole pause. */
  #agedUpTo = staged(0);
  #dueMs = Number.NEGATIVE_INFINITY;
  #hasCompared: boolean;
  /** Up to here the disk was looked at last; the next look begins there, and ends there. */
  #cursor: BlobId;

  constructor(options: GarbageCollectorOptions) {
    const { random, clock, logger, metrics, scrubRecord, onFatal } = options;
    // At first anywhere, so that a node that never runs for long gets everywhere in the end.
    this.#cursor = scrubRecord.comparedUpTo ?? newBlobId(random);
    this.#options = options;
    this.#hasCompared = options.onDiskCompared === undefined;
    this.#metrics = createGcMetrics(metrics);
    this.#loop = new PeriodicTask({
      clock,
      runOnce: (signal) => this.#runPass(signal),
      onFailure: (error) => {
        logger.info({ err: error }, "the disk could not be compared with the catalog to the end; it is tried again");
        return pollIntervalMs;
      },
      onFatal,
    });
  }

  start(): void {
    this.#loop.start();
  }

  close(): Promise<void> {
    return this.#loop.close();
  }

  async #runPass(signal: AbortSignal): Promise<number> {
    if (!this.#hasCompared) await this.#reportMissingReplicas(signal);
    const { clock, holder, keeping } = this.#options;
    const { collectEveryMs } = keeping;
    const pollMs = Math.min(pollIntervalMs, collectEveryMs);
    const startedMs = clock.monotonicMs();
    const isFinishingRemoval = this.#isFinishingRemoval();
    if (!isFinishingRemoval && startedMs < this.#dueMs) return pollMs;
    this.#dueMs = startedMs + collectEveryMs;
    const { lastStaged } = holder;
    if (isFinishingRemoval) this.#agedUpTo = lastStaged;
    const lowestLeft = await this.#collectOrphans(signal);
    const upTo = isFinishingRemoval ? this.#agedUpTo : this.#safeFence();
    if (lowestLeft !== undefined && lowestLeft <= upTo) {
      await this.#advanceFence(upTo);
      await this.#collectOrphans(signal);
    }
    this.#agedUpTo = lastStaged;
    const nowMs = clock.monotonicMs();
    const pauseMs = pauseFactor * (nowMs - startedMs);
    this.#dueMs = nowMs + Math.min(Math.max(pauseMs, collectEveryMs), maxPauseIntervals * collectEveryMs);
    return pollMs;
  }

  /** A catalog from a backup does not know what the disk has lost since: that comes before anything that takes long. */
  async #reportMissingReplicas(signal: AbortSignal): Promise<void> {
    const { self, replication, holder, reportGone, urgentThrottle: throttle, onDiskCompared } = this.#options;
    for await (const difference of compareDisk({ self, replication, throttle }, holder, signal))
      if (difference.type === "gone") await reportGone(difference.blobIds);
    signal.throwIfAborted();
    this.#hasCompared = true;
    onDiskCompared?.();
  }

  /** Whether this node is being removed, and has nothing any more that its rows name. */
  #isFinishingRemoval(): boolean {
    const { self, replication } = this.#options;
    const isLeaving = readMembers(replication.catalog).some(({ id, state }) => id === self && state === "leaving");
    return isLeaving && !replication.totals().nodes.has(self);
  }

  /** Up to where nothing waits any more to be named. */
  #safeFence(): Staged {
    const { self, replication, holder } = this.#options;
    const uncommitted = holder.lowestUncommitted(
      (blobId) => readReplica(replication.catalog, self, blobId) !== undefined,
    );
    return uncommitted === undefined ? this.#agedUpTo : staged(Math.min(this.#agedUpTo, uncommitted - 1));
  }

  /** Goes once round the whole disk; the lowest number of what may still be named by a command, if there is any. */
  async #collectOrphans(signal: AbortSignal): Promise<Staged | undefined> {
    const { self, replication, holder, reportGone, urgentThrottle, scrubRecord } = this.#options;
    const throttle = this.#isFinishingRemoval() ? urgentThrottle : this.#options.throttle;
    let lowestLeft: Staged | undefined;
    const noteRemaining = (remaining: Staged | undefined) => {
      lowestLeft = minStaged(lowestLeft, remaining);
    };
    const startCursor = this.#cursor;
    const onPassed = (last: BlobId) => {
      this.#cursor = last;
      scrubRecord.comparedUpTo = last;
    };
    for (const range of [{ after: startCursor }, { through: startCursor }])
      for await (const difference of compareDisk({ self, replication, throttle }, holder, signal, range, onPassed)) {
        signal.throwIfAborted();
        if (difference.type === "gone") {
          await reportGone(difference.blobIds);
          continue;
        }
        for (let offset = 0; offset < difference.blobIds.length; offset += collectBatchSize)
          noteRemaining(await this.#collect(difference.blobIds.slice(offset, offset + collectBatchSize)));
      }
    // What a row names and is away has been reported as gone.
    for await (const blobIds of throttlePages(throttle, signal, holder.awayIds())) {
      const unreferenced = blobIds.filter((blobId) => readReplica(replication.catalog, self, blobId) === undefined);
      if (unreferenced.length > 0) noteRemaining(await this.#collect(unreferenced));
    }
    this.#metrics.swept();
    return lowestLeft;
  }

  async #collect(blobIds: readonly BlobId[]): Promise<Staged | undefined> {
    const { self, replication, holder, logger, proofs } = this.#options;
    let lowestLeft: Staged | undefined;
    await proofs.deleteWhenProven(self, blobIds, async (deletable) => {
      const { catalog, epoch } = replication;
      // The fence before the rows: a row that is not there behind an applied fence will never name these copies.
      const fence = memberInEpoch(readMembers(catalog), self, epoch)?.collectionFence ?? staged(0);
      const unreferenced = deletable.filter((blobId) => readReplica(catalog, self, blobId) === undefined);
      const collected = await holder.collect(unreferenced, fence);
      this.#metrics.collected(collected);
      if (collected.files > 0)
        logger.info({ files: collected.files, bytes: collected.bytes }, "orphaned blobs were deleted");
      lowestLeft = minStaged(lowestLeft, collected.lowestRemaining);
    });
    return lowestLeft;
  }

  async #advanceFence(upTo: Staged): Promise<void> {
    const { self, replication, logger } = this.#options;
    await replication.propose({ type: "collection-fence", node: self, life: replication.epoch, upTo });
    logger.info({ upTo }, "copies staged up to here can no longer be named");
  }
}
