/**
 * The metadata backup that the leader saves before it raises the cluster's level by itself. After the raise, restoring
 * a backup is the only way back to the older release. The backup holds the names of files that users may delete later.
 * So it is deleted after 30 days, or earlier when the node erases the plain data that encryption has left behind.
 */

import { readBackupHeader } from "../../backup/read.ts";
import { verifiedBackup } from "../../backup/spare-catalog.ts";
import { DepositoError } from "../../base/errors.ts";
import type { Job } from "../../base/flow/job.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import { layoutOf } from "../../storage/disk/layout.ts";
import type { StorageDisk } from "../../storage/disk/storage-disk.ts";
import { systemErrorCode } from "../../storage/disk/storage-disk.ts";
import { readWholeFile, removeWholeFile, replaceWholeFile } from "../../storage/disk/whole-file.ts";
import type { CatalogStore } from "../../storage/types.ts";
import type { MaintenanceOptions } from "../options.ts";

export interface LevelBackupOptions extends Pick<MaintenanceOptions, "clients" | "clock" | "jobs" | "logger"> {
  readonly dataDir: string;
  readonly disk: StorageDisk;
  readonly snapshotCatalog: CatalogStore["snapshot"];
  /** Whether there is space for a copy of the catalog. */
  readonly hasRoom: () => Promise<boolean>;
  /** Called with the last log index in the backup. */
  readonly onSaved: (index: number) => void;
}

const hourMs = 3_600_000;
const keptMs = 30 * 24 * hourMs;
/**
 * How long a request to save, or a saved backup, counts as recent. The leader calls `save` at least every second until
 * it raises the level, so an older backup was made for a raise that did not happen.
 */
const freshMs = 60_000;
const spacePollMs = 5000;

/** Saves and deletes the backup. The job that does so is added only once there is a backup to save or to delete. */
export class LevelBackup {
  readonly #options: LevelBackupOptions;
  readonly #path: string;
  #job: Job | undefined;
  /** On the monotonic clock. */
  #askedAtMs = Number.NEGATIVE_INFINITY;
  #savedAtMs = Number.NEGATIVE_INFINITY;
  #hasFile = false;
  #isErasing = false;
  #waitsForSpace = false;

  private constructor(options: LevelBackupOptions) {
    this.#options = options;
    this.#path = layoutOf(options.dataDir).levelBackup;
  }

  static async open(options: LevelBackupOptions): Promise<LevelBackup> {
    const backup = new LevelBackup(options);
    await options.disk.unlink(`${backup.#path}.new`);
    backup.#hasFile = (await options.disk.sizeAt(backup.#path)) !== undefined;
    if (backup.#hasFile) backup.#wake();
    return backup;
  }

  /** Starts to save a backup. Returns true once there is a fresh one. */
  save(): boolean {
    if (this.#isRecent(this.#savedAtMs)) return true;
    const isUnderWay = this.#isRecent(this.#askedAtMs);
    this.#askedAtMs = this.#options.clock.monotonicMs();
    if (!isUnderWay) this.#wake();
    return false;
  }

  /** Withdraws the request if the last attempt found too little space, and returns whether it did. */
  skipIfNoRoom(): boolean {
    if (this.#waitsForSpace) this.#askedAtMs = Number.NEGATIVE_INFINITY;
    return this.#waitsForSpace;
  }

  /** Why the last attempt has failed, if it has. */
  get failure(): string | undefined {
    return this.#job?.failing && this.#job.status().lastError?.message;
  }

  /** Starts to delete the backup. Returns true once there is none. */
  erase(): boolean {
    const wasErasing = this.#isErasing;
    this.#isErasing = this.#hasFile;
    if (this.#isErasing && !wasErasing) this.#wake();
    return !this.#hasFile;
  }

  async close(): Promise<void> {
    await this.#job?.close();
  }

  #isRecent(sinceMs: number): boolean {
    return this.#options.clock.monotonicMs() - sinceMs < freshMs;
  }

  #wake(): void {
    this.#job ??= this.#options.jobs.add({
      name: "level-backup",
      step: (signal) => this.#step(signal).catch((cause: unknown) => this.#rethrow(cause)),
      backoff: () => ({ firstMs: 1000, maxMs: 600_000 }),
      waitsForSpace: () => this.#waitsForSpace,
    });
    this.#job.wake();
  }

  /** Turns a system error into an expected failure of the job, because the node can run without this file. */
  #rethrow(cause: unknown): never {
    if (cause instanceof DepositoError || systemErrorCode(cause) === undefined) throw cause;
    throw new DepositoError("storage-unreadable", `cannot write ${this.#path}: ${String(cause)}`, { cause });
  }

  async #step(signal: AbortSignal): Promise<number | undefined> {
    const { disk, hasRoom } = this.#options;
    if (this.#hasFile && (this.#isErasing || (await this.#isExpired()))) {
      await removeWholeFile(disk, this.#path);
      this.#hasFile = this.#isErasing = false;
    }
    const isDue = this.#isRecent(this.#askedAtMs) && !this.#isRecent(this.#savedAtMs);
    this.#waitsForSpace = isDue && !(await hasRoom());
    if (this.#waitsForSpace) return spacePollMs;
    if (isDue) await this.#write(signal);
    return this.#hasFile ? hourMs : undefined;
  }

  async #isExpired(): Promise<boolean> {
    const { disk, clock } = this.#options;
    const header = await readBackupHeader(readWholeFile(disk, this.#path)).catch(() => undefined);
    return header !== undefined && clock.wallMs() - Date.parse(header.madeAt) > keptMs;
  }

  async #write(signal: AbortSignal): Promise<void> {
    const { disk, snapshotCatalog, clients, clock, logger, onSaved } = this.#options;
    const view = await snapshotCatalog();
    try {
      const chunks = verifiedBackup(view, new Date(clock.wallMs()), { throttle: clients.urgentThrottle, signal });
      // Set before the write, because the file may be in place even if its last sync fails.
      this.#hasFile = true;
      await replaceWholeFile(disk, this.#path, chunks);
      onSaved(readMeta(view).applied.index);
    } finally {
      await view.close();
    }
    this.#savedAtMs = clock.monotonicMs();
    this.#askedAtMs = Number.NEGATIVE_INFINITY;
    logger.info({ path: this.#path }, "saved the metadata for a downgrade; the file is deleted after 30 days");
  }
}
