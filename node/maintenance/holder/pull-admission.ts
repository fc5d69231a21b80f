/**
 * Keeps this node's pulls from causing an eviction. While any client has an undo history, a pull needs room for optional
 * work. Only the repair of a current file goes ahead without, and is reported if it leaves the disk nearly full.
 */

import type { FileRecord } from "../../catalog/model/types.ts";
import { isReadable } from "../../catalog/placement/holders.ts";
import { bytesToEvict, type DiskSpace, hasRoomForOptionalWork } from "../disk/capacity.ts";
import { hasUndoHistory } from "../leader/eviction.ts";
import type { MaintenanceOptions } from "../options.ts";

/** Longer than the pause before a refused pull is tried again. */
const refusalLastsMs = 90_000;
const historyCacheMs = 1000;
const logIntervalMs = 60_000;

export class PullAdmission {
  readonly #options: MaintenanceOptions;
  /** Small replicas reserve disk space only when they have arrived. */
  #admittedBytes = 0;
  #refusedMs = Number.NEGATIVE_INFINITY;
  #evictionCausedAt = 0;
  #history: { readonly untilMs: number; readonly exists: Promise<boolean> } | undefined;

  constructor(options: MaintenanceOptions) {
    this.#options = options;
  }

  get isWaiting(): boolean {
    const { self, clock, replication } = this.#options;
    const isRecent = clock.monotonicMs() < this.#refusedMs + refusalLastsMs;
    return isRecent && (replication.totals().nodes.get(self)?.missing ?? 0) > 0;
  }

  get evictionCausedAt(): number {
    return this.#evictionCausedAt;
  }

  /** Returns undefined if the pull must wait. Otherwise, dispose of the result when the pull has ended. */
  async admit(file: FileRecord): Promise<Disposable | undefined> {
    const { clock, limits } = this.#options;
    const { sizeBytes } = file.blob;
    const hasRoom = hasRoomForOptionalWork(this.#disk(), this.#admittedBytes + sizeBytes, limits);
    if (!hasRoom && (await this.needsRoom(file))) {
      this.#refusedMs = clock.monotonicMs();
      return undefined;
    }
    this.#admittedBytes += sizeBytes;
    return {
      [Symbol.dispose]: () => {
        this.#admittedBytes -= sizeBytes;
      },
    };
  }

  /** Whether the replica may go only to a disk that has room for optional work. */
  async needsRoom(file: FileRecord): Promise<boolean> {
    return !this.#repairsCurrentFile(file) && (await this.#hasUndoHistory());
  }

  async notePulled(file: FileRecord): Promise<void> {
    const { self, gossip, limits, clock, logger } = this.#options;
    const disk = this.#disk();
    if (!this.#repairsCurrentFile(file) || hasRoomForOptionalWork(disk, 0, limits)) return;
    const reclaimableBytes = gossip.of(self)?.status.reclaimableBytes ?? 0;
    if (bytesToEvict(disk, reclaimableBytes, limits) <= 0 || !(await this.#hasUndoHistory())) return;
    if (clock.wallMs() >= this.#evictionCausedAt + logIntervalMs)
      logger.warn("repair has nearly filled the disk, so the trash is evicted: free up space or add a node");
    this.#evictionCausedAt = Math.round(clock.wallMs());
  }

  #repairsCurrentFile({ ended, holders }: FileRecord): boolean {
    const own = holders.find(({ node }) => node === this.#options.self);
    if (ended !== undefined || own?.state !== "missing" || own.lane !== "repair") return false;
    // A move to another machine uses the repair lane too, but no replica is missing while its source is available.
    const yielding = holders.filter((holder) => holder.state === "present" && holder.yielding);
    return own.damaged || !isReadable(yielding, this.#options.replication.members());
  }

  #disk(): DiskSpace {
    const { self, holder, replication } = this.#options;
    return { freeBytes: holder.freeBytes(), usedBytes: replication.totals().nodes.get(self)?.bytes ?? 0 };
  }

  #hasUndoHistory(): Promise<boolean> {
    const { clock, replication } = this.#options;
    if (this.#history === undefined || clock.monotonicMs() >= this.#history.untilMs)
      this.#history = { untilMs: clock.monotonicMs() + historyCacheMs, exists: hasUndoHistory(replication) };
    return this.#history.exists;
  }
}
