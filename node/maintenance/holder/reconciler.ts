/**
 * How a node makes its disk agree with the catalog. Every row of the task table with this node's name says what the
 * node shall do, and the node says in the log what it did:
 *
 *   deposit, edit ──► missing ──pull, verify, sync──► report "made" ──► present
 *                        ▲                                                │ a reader or the scrub finds it lost:
 *                        └───────────────── report "lost" ◄───────────────┘
 *   replace, remove, edit ──► doomed ──delete──► report "dropped" ──► no row
 *
 * That a replica is lost is told before all that waits to be made: until then others' may be given up because of it.
 *
 * Rows are looked at when they change, and all of them from time to time, in case a change was not seen. What a row says
 * is read again right before it is acted on, and a blob is pulled or deleted, never both at once.
 */
import { DepositoError, hasCode } from "../../base/errors.ts";
import type { BlobId, NodeId } from "../../base/ids.ts";
import type { FileRecord, TaskRow } from "../../catalog/model/types.ts";
import { countPresent } from "../../catalog/placement/holders.ts";
import { readFile, readTask } from "../../catalog/tables/read-rows.ts";
import type { LostReplica } from "../../storage/local-holder.ts";
import type { MaintenanceOptions } from "../options.ts";
import { existsOnDisk } from "../replica-check.ts";
import { LostFileSearch } from "./lost-file-search.ts";
import { LostReplicaReporter } from "./lost-replica-reporter.ts";
import { createLossMetrics, createPullMetrics, type LossMetrics } from "./metrics.ts";
import { PendingDeletions } from "./pending-deletions.ts";
import type { PullPriority } from "./pull-priority-queue.ts";
import { maxPullWeight, PullRateLimiter, PullScheduler } from "./pull-scheduler.ts";
import { PullSources } from "./pull-sources.ts";
import { reassignReplica } from "./reassign-replica.ts";
import type { ReplicaProofs } from "./replica-proofs.ts";
import { ReplicaReporter } from "./replica-reporter.ts";
import { TaskScanner } from "./task-scanner.ts";

/** So much helps: four large replicas at once, or many small ones that share their syncs. */
const idlePullWeight = 4 * maxPullWeight;
/** In one turn beside clients: one large replica, or so many small ones that no client waits long behind them. */
const busyPullWeight = maxPullWeight / 4;
const maxWaitingPulls = 65_536;
const firstRetryMs = 250;
const maxRetryMs = 8000;
/** Where no node is known to have the bytes, and one could not tell whether it has. */
const maxSearchRetryMs = 3_600_000;
/** For want of room: what else is on its way here may have it only for now; and where no other node has any either. */
const firstDiskFullRetryMs = 2000;
const diskFullRetryMs = 30_000;
/** Between two replicas that are handed over to nodes that may hand them on. */
const overcommitIntervalMs = 100;

export interface ReconcilerOptions extends MaintenanceOptions {
  readonly proofs: ReplicaProofs;
}

/** Looks after the replicas of one node, from `start` to `close`. */
export class Reconciler {
  readonly #options: ReconcilerOptions;
  readonly #reports: ReplicaReporter;
  readonly #pulls: PullScheduler<BlobId>;
  readonly #rates: PullRateLimiter;
  readonly #sources: PullSources;
  readonly #metrics: ReturnType<typeof createPullMetrics>;
  readonly #losses: LossMetrics;
  readonly #deletions: PendingDeletions;
  readonly #search: LostFileSearch;
  readonly #scan: TaskScanner;
  /** Failed attempts in a row to mend a replica. */
  readonly #failures = new Map<BlobId, number>();
  readonly #lost: LostReplicaReporter;
  #lastOvercommitMs = Number.NEGATIVE_INFINITY;
  #unsubscribe: (() => void) | undefined;

  constructor(options: ReconcilerOptions) {
    const { clients, clock, metrics, onFatal, repair } = options;
    this.#options = options;
    this.#reports = new ReplicaReporter(options);
    this.#sources = new PullSources(options);
    this.#rates = new PullRateLimiter(clock, repair.maxMiBPerSecond);
    this.#pulls = new PullScheduler({
      clock,
      maxWaiting: maxWaitingPulls,
      maxWeight: () => (clients.isIdle ? idlePullWeight : busyPullWeight),
      hasClientTraffic: () => !clients.isIdle,
      rates: this.#rates,
      work: (blobId, priority, onTransferred) => this.#reconcile(blobId, priority, onTransferred),
      onEvicted: () => this.#scan.requestScan("missing"),
      onFatal,
    });
    this.#metrics = createPullMetrics(metrics, (lane) => this.#pulls.waitingIn(lane));
    this.#deletions = new PendingDeletions(options, {
      reports: this.#reports,
      proofs: options.proofs,
      isBusy: (blobId) => this.#pulls.isRunning(blobId),
      recheck: (blobId) => this.#recheck(blobId),
    });
    this.#search = new LostFileSearch(options);
    this.#scan = new TaskScanner(
      { ...options, throttle: clients.urgentThrottle },
      (row, isSearch) => (!isSearch && this.#hasNoSource(row)) || this.#enqueue(row),
      this.#search,
    );
    this.#losses = createLossMetrics(metrics);
    this.#lost = new LostReplicaReporter(options, this.#reports, this.#losses);
  }

  start(): void {
    this.#unsubscribe = this.#options.replication.onLocalTasks((rows) => {
      this.#readCatalog(() => {
        for (const row of rows) if (!this.#enqueue(row)) this.#scan.requestScan(row.state);
      });
    });
    this.#deletions.start();
    this.#scan.start();
    // Each start is heard of, also one that has nothing to report: by that an older copy of the data directory is known.
    this.#reports.announceStart().catch((error: unknown) => {
      if (!hasCode(error, "no-quorum")) this.#options.onFatal(error);
    });
  }

  /** Starts nothing new; resolves when pulls and removals under way have ended. */
  async close(): Promise<void> {
    this.#unsubscribe?.();
    this.#reports.close();
    this.#search.close();
    await Promise.all([this.#scan.close(), this.#lost.close(), this.#pulls.close(), this.#deletions.close()]);
  }

  /** As `LostReplicaReporter` has it. */
  reportLost(lost: LostReplica): boolean {
    return this.#lost.add(lost);
  }

  /** As `LostReplicaReporter` has it. */
  reportGone(blobIds: readonly BlobId[]): Promise<void> {
    return this.#lost.addGone(blobIds);
  }

  /** False when too much waits already, and the row must be looked at later. */
  #enqueue(row: TaskRow): boolean {
    switch (row.state) {
      case "missing":
        return this.#pulls.add(row.blob.blobId, this.#priorityOf(row));
      case "doomed":
        this.#failures.delete(row.blob.blobId);
        return this.#deletions.add(row);
    }
  }

  /** A replica to be made whose bytes no node is known to have: it waits for the next search. */
  #hasNoSource(row: TaskRow): boolean {
    const record = row.state === "missing" && readFile(this.#options.replication.catalog, row.clientId, row.name);
    return record !== undefined && record !== false && !this.#search.hasLiveSource(record);
  }

  #recheck(blobId: BlobId): void {
    this.#readCatalog(() => {
      const row = this.#readTask(blobId);
      if (row !== undefined && !this.#enqueue(row)) this.#scan.requestScan(row.state);
    });
  }

  /** The catalog may be closed already; the next run of the node looks at all rows. */
  #readCatalog(read: () => void): void {
    try {
      read();
    } catch (error) {
      if (!(error instanceof DepositoError)) throw error;
      this.#scan.requestScan();
    }
  }

  #priorityOf(row: TaskRow): PullPriority {
    const holders = readFile(this.#options.replication.catalog, row.clientId, row.name)?.holders ?? [];
    const others = holders.filter(({ node }) => node !== this.#options.self);
    return {
      lane: row.state === "missing" ? row.lane : "repair",
      copies: countPresent(others),
      bytes: row.blob.sizeBytes,
    };
  }

  #readTask(blobId: BlobId): TaskRow | undefined {
    return readTask(this.#options.replication.catalog, this.#options.self, blobId);
  }

  /** Brings one replica nearer to what its row says; answers when to try again. */
  async #reconcile(blobId: BlobId, priority: PullPriority, onTransferred: () => void): Promise<number | undefined> {
    if (this.#deletions.isDeleting(blobId)) return undefined; // looks at the row again when that has ended
    try {
      if (this.#readTask(blobId)?.state === "missing") await this.#pullReplica(blobId, priority, onTransferred);
      this.#failures.delete(blobId);
      if (this.#readTask(blobId)?.state === "doomed") this.#recheck(blobId);
      return undefined;
    } catch (error) {
      if (!(error instanceof DepositoError) && !isAbort(error)) throw error;
      const failures = (this.#failures.get(blobId) ?? 0) + 1;
      this.#failures.set(blobId, failures);
      // What failed gives way to others in the queue, and is forgotten here in its turn.
      evictOldest(this.#failures);
      this.#metrics.failed();
      const { logger } = this.#options;
      logger.info({ blob: blobId, failures, err: error }, "a replica could not be mended yet");
      const delayMs = firstRetryMs * 2 ** (failures - 1);
      if (priority.copies === 0) return Math.min(delayMs, maxSearchRetryMs);
      if (hasCode(error, "not-enough-space")) return failures === 1 ? firstDiskFullRetryMs : diskFullRetryMs;
      return Math.min(delayMs, maxRetryMs);
    }
  }

  /** Pulls a missing replica from one present holder, another one after each failure. */
  async #pullReplica(blobId: BlobId, priority: PullPriority, onTransferred: () => void): Promise<void> {
    const record = this.#recordOf(blobId);
    if (record === undefined) return;
    const { self, holder } = this.#options;
    const wasLost = record.holders.some((entry) => entry.node === self && entry.state === "missing" && entry.damaged);
    const failures = this.#failures.get(blobId) ?? 0;
    let receivedBytes = 0;
    const onBytes = (bytes: number) => {
      receivedBytes += bytes;
    };
    try {
      const pullFrom = (source: NodeId) => holder.pull(source, record.blob, onBytes);
      const staged = this.#search.hasLiveSource(record)
        ? await this.#sources.pull(record, failures, pullFrom)
        : await this.#sources.search(record, pullFrom);
      onTransferred();
      if (staged === undefined) {
        this.#rates.charge(priority.lane, receivedBytes - priority.bytes);
        return this.#search.noteNotFound();
      }
      await this.#reports.add({ type: "made", blobId, staged });
      this.#metrics.made(priority);
      if (wasLost) this.#losses.replaced();
    } catch (error) {
      // Others need not wait for what never came.
      this.#rates.charge(priority.lane, receivedBytes - priority.bytes);
      if (!hasCode(error, "not-enough-space")) throw error;
      await this.#discardDamagedCopy(blobId);
      if (failures === 0 || !(await this.#reassign(blobId))) throw error;
    }
  }

  /** The damaged one may be what takes the room that others' whole one needs, and may be the best that is left of the file. */
  async #discardDamagedCopy(blobId: BlobId): Promise<void> {
    const { self, holder, proofs } = this.#options;
    if (!(await existsOnDisk(holder, blobId))) return;
    // A new start of the node may still hear that it was made anew before.
    await this.#reports.announceStart();
    await proofs.deleteWhenProven(self, [blobId], async (deletable) => {
      if (this.#recordOf(blobId) !== undefined) await holder.discard(deletable);
    });
  }

  /** Whether another node makes a replica that this one has no room for. */
  async #reassign(blobId: BlobId): Promise<boolean> {
    const record = this.#recordOf(blobId);
    const taker = record && (await reassignReplica(this.#options, record, () => this.#mayOvercommit()));
    if (taker !== undefined)
      this.#options.logger.warn({ blob: blobId, taker }, "no room for a replica; another makes it");
    return record === undefined || (taker !== undefined && this.#recordOf(blobId) === undefined);
  }

  #mayOvercommit(): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs < this.#lastOvercommitMs + overcommitIntervalMs) return false;
    this.#lastOvercommitMs = nowMs;
    return true;
  }

  /** The file whose replica is missing here; undefined when none is wanted any more. */
  #recordOf(blobId: BlobId): FileRecord | undefined {
    const row = this.#readTask(blobId);
    const record =
      row?.state === "missing" ? readFile(this.#options.replication.catalog, row.clientId, row.name) : undefined;
    return record?.blob.blobId === blobId ? record : undefined;
  }
}

/** Of no more blobs than can wait. */
function evictOldest(entries: Map<BlobId, unknown>): void {
  const [oldest] = entries.keys();
  if (oldest !== undefined && entries.size > maxWaitingPulls) entries.delete(oldest);
}

/** The holder is closing. */
function isAbort(error: unknown): boolean {
  return error instanceof DOMException && error.name === "AbortError";
}
