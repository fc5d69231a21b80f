/**
 * Makes this node's disk match the catalog: pulls missing replicas and deletes unwanted ones. Each of the node's rows
 * in the task table says what to do, and the node reports the result through the log:
 *
 *   deposit, edit ──► missing ──pull, verify, sync──► report "made" ──► present
 *                        ▲                                                │ a reader or the scrub finds it lost:
 *                        └───────────────── report "lost" ◄───────────────┘
 *   replace, remove, edit ──► doomed ──delete──► report "dropped" ──► no row
 *
 * A replica that no node can supply is pulled from the file's remote (`remote-pulls.ts`).
 *
 * Loss reports do not queue behind pulls: while a lost replica still counts, other replicas may be given up.
 *
 * The reconciler handles a row when it changes, and periodically scans all rows in case it missed a change. It reads
 * the row again just before acting, and never pulls and deletes the same blob concurrently.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import { type Backoff, backoffMs } from "../../base/flow/backoff.ts";
import type { BlobId, NodeId, WriteSequence } from "../../base/ids.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { FileRecord, TaskRow } from "../../catalog/model/types.ts";
import { countPresent } from "../../catalog/placement/holders.ts";
import { placementMembers } from "../../catalog/placement/members.ts";
import { intactLocation } from "../../catalog/placement/remote-replica.ts";
import { readFile, readTask } from "../../catalog/tables/read-rows.ts";
import { diskFills } from "../leader/disk-fills.ts";
import type { MaintenanceOptions } from "../options.ts";
import { existsOnDisk } from "../replica-check.ts";
import { rankCandidates } from "../replica-ranking.ts";
import { LostFileSearch } from "./lost-file-search.ts";
import { LostReplicaReporter } from "./lost-replica-reporter.ts";
import { createLossMetrics, createPullMetrics, type LossMetrics } from "./metrics.ts";
import { PendingDeletions } from "./pending-deletions.ts";
import { PullAdmission } from "./pull-admission.ts";
import type { PullPriority } from "./pull-priority-queue.ts";
import { maxPullWeight, PullRateLimiter, PullScheduler } from "./pull-scheduler.ts";
import { PullSources } from "./pull-sources.ts";
import { RemotePulls } from "./remote-pulls.ts";
import type { ReplicaProofs } from "./replica-proofs.ts";
import { ReplicaReporter } from "./replica-reporter.ts";
import { TaskScanner } from "./task-scanner.ts";

/** The useful concurrency on an idle node: four large replicas, or many small ones that share their syncs. */
const idlePullWeight = 4 * maxPullWeight;
/** One burst while clients are active: one large replica, or few enough small ones that no client waits long. */
const busyPullWeight = maxPullWeight / 4;
const maxWaitingPulls = 65_536;
const pullBackoff: Backoff = { firstMs: 250, maxMs: 8000 };
/** For a replica that no node is known to have, after a search that was inconclusive. */
const searchBackoff: Backoff = { ...pullBackoff, maxMs: 3_600_000 };
/**
 * Retry delays on a full disk. The first is short, since other in-flight writes may hold the space only briefly. The
 * second applies when no other node has space either.
 */
const firstDiskFullRetryMs = 2000;
const diskFullRetryMs = 30_000;
/** The minimum interval between handovers to overcommitted nodes, which may hand the replica on again. */
const overcommitIntervalMs = 100;
/** After this many failed pulls from nodes that seem to have the replica, its remote is tried too. */
const maxNodeFailures = 3;

export interface ReconcilerOptions extends MaintenanceOptions {
  readonly proofs: ReplicaProofs;
}

export class Reconciler {
  readonly #options: ReconcilerOptions;
  readonly #reports: ReplicaReporter;
  readonly #pulls: PullScheduler<BlobId>;
  readonly #remotePulls: RemotePulls;
  readonly #rates: PullRateLimiter;
  readonly #admission: PullAdmission;
  readonly #sources: PullSources;
  readonly #metrics: ReturnType<typeof createPullMetrics>;
  readonly #losses: LossMetrics;
  readonly #deletions: PendingDeletions;
  readonly #search: LostFileSearch;
  readonly #scan: TaskScanner;
  /** Consecutive failed pulls of each blob. */
  readonly #failures = new Map<BlobId, number>();
  readonly lost: LostReplicaReporter;
  #lastOvercommitMs = Number.NEGATIVE_INFINITY;
  #unsubscribe: (() => void) | undefined;

  constructor(options: ReconcilerOptions) {
    const { clients, clock, metrics, onFatal, repair } = options;
    this.#options = options;
    this.#reports = new ReplicaReporter(options);
    this.#admission = new PullAdmission(options);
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
    this.#remotePulls = new RemotePulls(options, {
      rates: this.#rates,
      admission: this.#admission,
      noteError: (error) => this.#scan.notePullError(error),
      wanted: (blobId) => this.#wantedFromRemote(blobId),
      reportMade: (blobId, writeSequence) => this.#reportPulledFromRemote(blobId, writeSequence),
      recheck: (blobId) => this.#recheck(blobId),
    });
    this.#metrics = createPullMetrics(metrics, (lane) => this.#pulls.waitingIn(lane));
    this.#deletions = new PendingDeletions(options, {
      reports: this.#reports,
      proofs: options.proofs,
      isBusy: (blobId) => this.#pulls.isRunning(blobId) || this.#remotePulls.deferIfPulling(blobId),
      recheck: (blobId) => this.#recheck(blobId),
    });
    this.#search = new LostFileSearch(options);
    this.#scan = new TaskScanner(
      {
        ...options,
        throttle: clients.urgentThrottle,
        admission: this.#admission,
        isPulling: () => this.#pulls.isBusy || this.#remotePulls.isBusy,
      },
      (row, isSearch) => (!isSearch && this.#skipIfNoNodeHasIt(row)) || this.#enqueue(row),
      this.#search,
    );
    this.#losses = createLossMetrics(metrics);
    this.lost = new LostReplicaReporter(options, this.#reports, this.#losses);
  }

  start(): void {
    this.#unsubscribe = this.#options.replication.onLocalTasks((rows) => {
      this.#readCatalog(() => {
        for (const row of rows) if (!this.#enqueue(row)) this.#scan.requestScan(row.state);
      });
    });
    this.#deletions.start();
    this.#scan.start();
    // Announce every start, even with nothing to report: that is how a stale copy of the data directory is detected.
    this.#reports.announceStart().catch((error: unknown) => {
      if (!hasCode(error, "no-quorum")) this.#options.onFatal(error);
    });
  }

  /** Stops starting work, and resolves when the pulls and deletions in flight have finished. */
  async close(): Promise<void> {
    this.#unsubscribe?.();
    this.#reports.close();
    this.#search.close();
    const workers = [this.#scan, this.lost, this.#pulls, this.#remotePulls, this.#deletions];
    await Promise.all(workers.map((worker) => worker.close()));
  }

  /** Returns false if the queue is full; a later scan must then pick up the row. */
  #enqueue(row: TaskRow): boolean {
    switch (row.state) {
      case "missing":
        return this.#pulls.add(row.blob.blobId, this.#priorityOf(row));
      case "pendingDeletion":
        this.#failures.delete(row.blob.blobId);
        return this.#deletions.add(row);
    }
  }

  /**
   * Returns true for a missing replica that no reachable node is known to have. It is pulled from its remote if it has
   * one, and otherwise waits for the next search.
   */
  #skipIfNoNodeHasIt(row: TaskRow): boolean {
    if (row.state !== "missing") return false;
    const record = readFile(this.#options.replication.catalog, row.clientId, row.name);
    if (record === undefined || this.#search.hasLiveSource(record)) return false;
    if (intactLocation(record) !== undefined) this.#remotePulls.add(record, row.lane);
    return true;
  }

  #recheck(blobId: BlobId): void {
    this.#readCatalog(() => {
      const row = this.#readTask(blobId);
      if (row !== undefined && !this.#enqueue(row)) this.#scan.requestScan(row.state);
    });
  }

  /** Tolerates a closed catalog: the next scan, at the latest after a restart, reads all rows. */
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

  /**
   * Takes one step towards the state that the blob's task row demands. Returns a retry delay, or undefined when done.
   */
  async #reconcile(blobId: BlobId, priority: PullPriority, onTransferred: () => void): Promise<number | undefined> {
    if (this.#deletions.isDeleting(blobId)) return undefined; // the deletion rechecks the row when it finishes
    if (this.#remotePulls.deferIfPulling(blobId)) return undefined;
    try {
      await this.#pullReplica(blobId, priority, onTransferred);
      this.#failures.delete(blobId);
      if (this.#readTask(blobId)?.state === "pendingDeletion") this.#recheck(blobId);
      return undefined;
    } catch (error) {
      if (!(error instanceof DepositoError) && !isAbort(error)) throw error;
      const failures = (this.#failures.get(blobId) ?? 0) + 1;
      this.#failures.set(blobId, failures);
      // The scheduler may drop failed keys, so their failure counts must be bounded too.
      evictOldest(this.#failures);
      this.#metrics.failed();
      const { logger } = this.#options;
      logger.info({ blob: blobId, failures, err: error }, "could not repair a replica; retrying");
      this.#scan.notePullError(error);
      if (priority.copies === 0) return backoffMs(searchBackoff, failures);
      if (hasCode(error, "not-enough-space")) return failures === 1 ? firstDiskFullRetryMs : diskFullRetryMs;
      return backoffMs(pullBackoff, failures);
    }
  }

  /** Pulls a missing replica from a present holder, using a different holder after each failure. */
  async #pullReplica(blobId: BlobId, priority: PullPriority, onTransferred: () => void): Promise<void> {
    const record = this.#recordOf(blobId);
    if (record === undefined) return;
    const failures = this.#failures.get(blobId) ?? 0;
    let receivedBytes = 0;
    const onBytes = (bytes: number) => {
      receivedBytes += bytes;
    };
    try {
      const pullFrom = (source: NodeId) => this.#pullFrom(source, record, onBytes);
      const hasLiveSource = this.#search.hasLiveSource(record);
      if (!hasLiveSource) this.#search.noteReachableNodes();
      const writeSequence = hasLiveSource
        ? await this.#sources.pull(record, failures, pullFrom)
        : await this.#sources.search(record, pullFrom);
      onTransferred();
      if (writeSequence === undefined) {
        this.#rates.charge(priority.lane, receivedBytes - priority.bytes);
        if (intactLocation(record) === undefined) this.#search.noteNotFound();
        return this.#remotePulls.add(record, priority.lane);
      }
      await this.#reportMade(record, priority, writeSequence);
    } catch (error) {
      // Refund the bytes that never arrived, so that they do not delay other pulls.
      this.#rates.charge(priority.lane, receivedBytes - priority.bytes);
      if (!hasCode(error, "not-enough-space")) {
        this.#remotePulls.add(record, priority.lane);
        throw error;
      }
      await this.#discardDamagedCopy(blobId);
      if (failures === 0 || !(await this.#reassign(blobId))) throw error;
    }
  }

  async #pullFrom(source: NodeId, record: FileRecord, onBytes: (bytes: number) => void): Promise<WriteSequence> {
    const { self, holder } = this.#options;
    // A copy that is already on this disk needs no room.
    if (source === self) return await holder.pull(source, record.blob, onBytes);
    using admitted = await this.#admission.admit(record);
    if (admitted === undefined)
      throw new DepositoError(
        "not-enough-space",
        "a replica waits, because it would evict the trash: free up space or add a node",
      );
    return await holder.pull(source, record.blob, onBytes);
  }

  async #reportMade(record: FileRecord, priority: PullPriority, writeSequence: WriteSequence): Promise<void> {
    const { self } = this.#options;
    const { blob, holders } = record;
    const wasLost = holders.some((entry) => entry.node === self && entry.state === "missing" && entry.damaged);
    await this.#reports.add({ type: "made", blobId: blob.blobId, writeSequence });
    this.#metrics.made(priority);
    if (wasLost) this.#losses.replaced();
    await this.#admission.notePulled(record);
  }

  #wantedFromRemote(blobId: BlobId): FileRecord | undefined {
    const record = this.#recordOf(blobId);
    if (record === undefined || this.#pulls.isRunning(blobId) || this.#deletions.isDeleting(blobId)) return undefined;
    const haveNodesFailed = (this.#failures.get(blobId) ?? 0) >= maxNodeFailures;
    return haveNodesFailed || !this.#search.hasLiveSource(record) ? record : undefined;
  }

  /** A copy that is not needed any more is left to its pending deletion or to garbage collection. */
  async #reportPulledFromRemote(blobId: BlobId, writeSequence: WriteSequence): Promise<void> {
    const [row, record] = [this.#readTask(blobId), this.#recordOf(blobId)];
    if (row !== undefined && record !== undefined) await this.#reportMade(record, this.#priorityOf(row), writeSequence);
  }

  /**
   * Frees the space of a damaged copy for its replacement. This needs a proof, since the copy may be the best that is
   * left.
   */
  async #discardDamagedCopy(blobId: BlobId): Promise<void> {
    const { self, holder, proofs } = this.#options;
    if (!(await existsOnDisk(holder, blobId))) return;
    // A report from before a restart may still be in flight and mark this replica as repaired.
    await this.#reports.announceStart();
    await proofs.deleteWhenProven(self, [blobId], async (deletable) => {
      if (this.#recordOf(blobId) !== undefined) await holder.discard(deletable);
    });
  }

  /** Hands over a replica that does not fit on this disk. Returns whether this node no longer has to pull it. */
  async #reassign(blobId: BlobId): Promise<boolean> {
    const record = this.#recordOf(blobId);
    const needsRoom = record !== undefined && (await this.#admission.needsRoom(record));
    const taker = record && (await reassignReplica(this.#options, record, () => this.#mayOvercommit(), needsRoom));
    if (taker !== undefined)
      this.#options.logger.warn(
        { blob: blobId, taker },
        "not enough space for a replica; reassigned it to another node",
      );
    return record === undefined || (taker !== undefined && this.#recordOf(blobId) === undefined);
  }

  #mayOvercommit(): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs < this.#lastOvercommitMs + overcommitIntervalMs) return false;
    this.#lastOvercommitMs = nowMs;
    return true;
  }

  /** The file whose replica is missing here, or undefined if this node no longer needs the replica. */
  #recordOf(blobId: BlobId): FileRecord | undefined {
    const row = this.#readTask(blobId);
    const record =
      row?.state === "missing" ? readFile(this.#options.replication.catalog, row.clientId, row.name) : undefined;
    return record?.blob.blobId === blobId ? record : undefined;
  }
}

/** Bounds the map to the capacity of the pull queue. */
function evictOldest(entries: Map<BlobId, unknown>): void {
  const [oldest] = entries.keys();
  if (oldest !== undefined && entries.size > maxWaitingPulls) entries.delete(oldest);
}

/** Whether a pull was aborted because the blob holder is closing. */
function isAbort(error: unknown): boolean {
  return error instanceof DOMException && error.name === "AbortError";
}

/**
 * Hands a replica that does not fit on this disk to another node. The leader cannot, because only this node knows
 * exactly how much still fits. Returns the new holder, or undefined if every live node lacks space or is already a
 * holder.
 *
 * If `mayOvercommit` agrees, the new holder may be a node whose pending pulls exceed its free space. Some of those
 * pulls may never happen; if they do, that node hands this replica on again. With `needsRoom`, the new holder must have
 * room for optional work.
 * @throws {DepositoError} what `propose` throws
 */
export async function reassignReplica(
  { self, replication, gossip, limits }: Pick<MaintenanceOptions, "self" | "replication" | "gossip" | "limits">,
  record: FileRecord,
  mayOvercommit: () => boolean,
  needsRoom = false,
): Promise<NodeId | undefined> {
  const others = placementMembers(replication.members()).filter(({ id }) => id !== self);
  const capacity = { gossipOf: (node: NodeId) => gossip.of(node), totals: replication.totals(), limits };
  const { fit, overcommitted } = rankCandidates(record, others, capacity);
  const disks = needsRoom ? diskFills({ ...capacity, cluster: replication }, () => 0) : [];
  const mayTake = (node: NodeId) =>
    !record.holders.some((holder) => holder.node === node) &&
    (!needsRoom || disks.some((disk) => disk.node === node && disk.accepts(record.blob.sizeBytes)));
  const target = fit.find(mayTake) ?? overcommitted.find((node) => mayTake(node) && mayOvercommit());
  if (target === undefined) return undefined;
  const { clientId, name, blob, holders } = record;
  const otherPending = holders
    .filter(({ node, state }) => state === "missing" && node !== self)
    .map(({ node }) => node);
  const files = [{ clientId, name, blobId: blob.blobId, ranking: [...otherPending, target] }];
  const outcome = await replication.propose({ type: "reassign-replicas", files });
  if (outcome.type === "refused") throw refusalError(outcome);
  return target;
}
