/**
 * Decides when the catalog's spare is written: when there is none, when the log since it has outgrown a share of its
 * size, for an erasure, and for the scrub. The share makes the cost of each change constant, and an idle node writes
 * nothing.
 */

import type { SpareCatalog } from "../../backup/spare-catalog.ts";
import { hasCode } from "../../base/errors.ts";
import { unlessAborted } from "../../base/flow/abort.ts";
import type { Job } from "../../base/flow/job.ts";
import { type LogIndex, logIndex } from "../../base/ids.ts";
import type { RetentionLimits } from "../../consensus/log/log-retention.ts";
import type { ReplicatedCatalog } from "../../consensus/replicated-catalog.ts";
import type { RepairRecorder } from "../../storage/disk/checked-json-file.ts";
import type { DataDirectory, OpenedStores } from "../../storage/types.ts";
import { checkCatalog } from "../holder/scrub.ts";
import type { MaintenanceOptions } from "../options.ts";
import { type DiskSpace, hasRoomForOptionalWork, spaceDeficit } from "./capacity.ts";

export interface SpareCatalogJobOptions extends Pick<MaintenanceOptions, "clients" | "clock" | "limits" | "jobs"> {
  readonly stores: Pick<OpenedStores, "log" | "space"> & { readonly spare: SpareCatalog };
  readonly directory: Pick<DataDirectory, "renewHardState">;
  readonly replication: Pick<
    ReplicatedCatalog,
    "applied" | "totals" | "catalog" | "onCatalogSynced" | "renewSpareLog" | "trimLog"
  >;
  readonly retention: RetentionLimits;
  /** The space for replicas, by which eviction goes. */
  readonly replicaSpace: () => DiskSpace;
  readonly repairs: RepairRecorder;
}

const spacePollMs = 5000;
/** The spare may lag by this multiple of what a peer may. More makes writes cheaper, and the log and a start longer. */
const patience = 2;

export class SpareCatalogJob {
  readonly #options: SpareCatalogJobOptions;
  readonly #job: Job;
  readonly #unsubscribe: () => void;
  /** The spare must reach this entry. */
  #wantedIndex = logIndex(0);
  #isCheckDue = false;
  #waitsForSpace = false;

  constructor(options: SpareCatalogJobOptions) {
    this.#options = options;
    this.#job = options.jobs.add({
      name: "spare-catalog",
      step: (signal) => this.#step(signal),
      backoff: () => ({ firstMs: 1000, maxMs: 600_000 }),
      waitsForSpace: () => this.#waitsForSpace,
    });
    this.#unsubscribe = options.replication.onCatalogSynced(() => this.#job.wake());
  }

  start(): void {
    this.#job.wake();
  }

  /** Starts to verify the catalog's spare, and to renew all spares. */
  check(): void {
    this.#isCheckDue = true;
    this.#job.wake();
  }

  /** Starts to replace a spare from before this entry. Returns true once there is none. */
  eraseBefore(index: LogIndex): boolean {
    if (!this.#options.stores.spare.hasStateBefore(index)) return true;
    if (index > this.#wantedIndex) {
      this.#wantedIndex = index;
      this.#job.wake();
    }
    return false;
  }

  async close(): Promise<void> {
    this.#unsubscribe();
    await this.#job.close();
  }

  async #step(signal: AbortSignal): Promise<number | undefined> {
    const {
      stores: { spare },
      replication,
      clients,
      clock,
      repairs,
      jobs,
    } = this.#options;
    if (this.#isCheckDue) await this.#check(signal);
    if (!this.#isDue()) return undefined;
    const { isDamaged, index } = spare;
    this.#waitsForSpace = !(await this.#makeRoom(signal));
    if (this.#waitsForSpace) return spacePollMs;
    const throttle = index === undefined ? clients.urgentThrottle : clients.backgroundThrottle;
    await jobs.temporaryCopies.whileCopyingMetadata(spare.sizeBytes ?? 0, () =>
      spare.renew(replication.catalog, new Date(clock.wallMs()), { throttle, signal }),
    );
    if (isDamaged) repairs.record(spare.path);
    // A start verifies the whole log, and the next sync may be far off.
    await unlessAborted(signal, replication.trimLog());
    return undefined;
  }

  async #check(signal: AbortSignal): Promise<void> {
    const {
      stores: { spare },
      directory,
      replication,
      clients,
    } = this.#options;
    await directory.renewHardState();
    await unlessAborted(signal, replication.renewSpareLog());
    try {
      if (spare.index !== undefined) await spare.read({ throttle: clients.backgroundThrottle, signal }, async () => {});
    } catch (error) {
      if (!hasCode(error, "backup-damaged")) throw error;
    }
    // Nothing reads the log's older entries while the node runs, so no repair may depend on them for long.
    this.#wantedIndex = replication.applied;
    this.#isCheckDue = false;
  }

  #isDue(): boolean {
    const {
      stores: { spare, log },
      replication,
      retention,
    } = this.#options;
    const { index, sizeBytes = 0 } = spare;
    if (index === undefined || index < this.#wantedIndex) return true;
    const holdsLogBack =
      index < replication.applied - patience * retention.keepEntries ||
      index < log.indexBeforeLast(retention.keepBytes);
    return holdsLogBack && index < log.indexBeforeLast(patience * retention.awayPeerCatalogRatio * sizeBytes);
  }

  /** If a second spare would cause an eviction, the new one takes the place of the old one, and of the log since that. */
  async #makeRoom(signal: AbortSignal): Promise<boolean> {
    const { stores, replication, clients, replicaSpace, limits } = this.#options;
    const { spare } = stores;
    const { catalogBytes, freeBytes } = await stores.space();
    const leftBytes = freeBytes - catalogBytes - limits.minFreeBytes / 2;
    const space = replicaSpace();
    // A store that evicts never has the headroom of optional work, so its first spare may go up to the threshold.
    const isRoomy =
      spare.sizeBytes === undefined
        ? spaceDeficit(space, limits) + catalogBytes <= 0
        : hasRoomForOptionalWork(space, catalogBytes, limits);
    const hasNothingToEvict = replication.totals().noncurrent === undefined;
    if (leftBytes > 0 && (isRoomy || hasNothingToEvict)) return true;
    if (spare.sizeBytes === undefined || leftBytes + spare.sizeBytes <= 0) return false;
    // The old spare must not go if it is the only intact copy.
    const view = await replication.catalog.snapshot();
    try {
      await checkCatalog(view, { throttle: clients.backgroundThrottle, signal });
    } finally {
      await view.close();
    }
    await spare.remove();
    return true;
  }
}
