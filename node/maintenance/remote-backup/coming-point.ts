/**
 * A partial backup on its way to a recovery point. The leader holds the backup's snapshot until its blobs are uploaded:
 *
 *   uploads ─► note-backup (late) ─► the cover again, with the blobs' locations ─► note-backup (finish)
 *
 * In this order, whatever the remote calls a point has its objects, and the catalog keeps them.
 */

import { CatalogOverlay } from "../../backup/catalog-overlay.ts";
import { Pacer } from "../../base/flow/pacer.ts";
import { addLateObject, applyChange } from "../../catalog/apply/apply.ts";
import type { RemoteRecord } from "../../catalog/model/remote-types.ts";
import type { CatalogReader } from "../../catalog/model/types.ts";
import { hasReplica, intactLocation } from "../../catalog/placement/remote-replica.ts";
import { doubtSince } from "../../catalog/remotes/backup-contents.ts";
import { isPoint } from "../../catalog/remotes/backups.ts";
import { readObject, readObjectEntry } from "../../catalog/remotes/read-remotes.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import { readFileByBlob } from "../../catalog/tables/read-rows.ts";
import type { BackupCover } from "../../remote/backups/backup-object.ts";
import { openOwned, requireRemote } from "../remote-ownership.ts";
import type { AwaitedBlobs, LateUpload } from "./awaited-blobs.ts";
import type { ContentsCounter } from "./count-contents.ts";
import { noteBackup } from "./expire.ts";
import { fingerprintOf } from "./fingerprint.ts";
import { type BackupJob, listedBackup, saveCover, summarize } from "./write-backup.ts";

interface PartialBackup {
  readonly view: CatalogReader;
  readonly cover: BackupCover;
  readonly counts: ContentsCounter;
  readonly blobs: AwaitedBlobs;
  readonly resources: AsyncDisposable;
}

/** A check of all waiting blobs is followed by this much time for each of them. */
const checkMsPerBlob = 2;

export class ComingPoint {
  readonly id: string;
  readonly blobs: AwaitedBlobs;
  /** How often its cover could not be written. */
  failures = 0;
  readonly #job: BackupJob;
  readonly #backup: PartialBackup;
  readonly #startedMs: number;
  #nextCheckMs = 0;
  #completed: CatalogOverlay | undefined;

  constructor(job: BackupJob, backup: PartialBackup) {
    this.id = job.id;
    this.blobs = backup.blobs;
    this.#job = job;
    this.#backup = backup;
    this.#startedMs = job.clock.monotonicMs();
  }

  /**
   * Stops waiting for the blobs that will not come, whose files the point then names as missing. Returns false if the
   * point must be given up. `patienceMs` is how long a node may take to return.
   */
  async check(record: RemoteRecord, patienceMs: number): Promise<boolean> {
    const { replication, clock } = this.#job;
    const listed = record.backups.find(({ id }) => id === this.id);
    if (listed?.isAwaited !== true || listed.hasDamage || doubtSince(listed, record) !== undefined) return false;
    if (record.backups.some((backup) => isPoint(backup) && backup.index > listed.index)) return false;
    if (listed.fingerprint !== fingerprintOf(replication.catalog, record) || replication.history.isErasingCatalog)
      return false;
    const nowMs = clock.monotonicMs();
    if (nowMs < this.#nextCheckMs) return true;
    const { waiting } = this.blobs;
    this.#nextCheckMs = nowMs + checkMsPerBlob * waiting.size;
    const isLate = nowMs - this.#startedMs >= Math.max(patienceMs, record.settings.backupEveryMs);
    const pacer = new Pacer(clock);
    for (const { remoteId, blobId, unreadableSinceMs } of waiting.values()) {
      await pacer.next();
      if (!waiting.has(blobId)) continue;
      const file = readFileByBlob(replication.catalog, blobId);
      // A later state, which has the file's next version, is better than one that lacks the file.
      if (file === undefined && unreadableSinceMs !== undefined) return false;
      const location = file?.remote?.id === remoteId ? intactLocation(file) : undefined;
      // An earlier leader has uploaded it, or the outcome of its command was lost.
      const entry = location && readObjectEntry(replication.catalog, remoteId, location);
      if (entry && location) this.blobs.noteUploads([{ ...entry, ...location, remoteId }]);
      const isExcluded = file !== undefined && file.remote?.id !== remoteId;
      const isLost = file !== undefined && (!hasReplica(file) || nowMs - (unreadableSinceMs ?? nowMs) >= patienceMs);
      if (isExcluded || isLost || (isLate && remoteId !== record.id)) this.blobs.leaveOut(blobId);
    }
    return true;
  }

  /** Call it once no blob is waiting. It can be repeated after a failure. @throws {DepositoError} as `backUp` */
  complete(ownerMaxAgeMs: number): Promise<void> {
    const { backupMemory, remoteId, signal } = this.#job;
    // Another backup could delete the cover while it is being written again.
    return backupMemory.inTurn(remoteId, signal, () => this.#complete(ownerMaxAgeMs));
  }

  async #complete(ownerMaxAgeMs: number): Promise<void> {
    const { id, remoteId, signal, logger } = this.#job;
    const { cover, counts } = this.#backup;
    const job = { ...this.#job, remote: await openOwned(this.#job, remoteId, signal, ownerMaxAgeMs) };
    const byObject = [...Map.groupBy(this.blobs.uploaded, ({ objectId }) => objectId).values()];
    await noteBackup(job, remoteId, {
      late: { backupId: id, objects: byObject.flatMap((uploads) => uploads.slice(0, 1)) },
    });
    const view = (this.#completed ??= await this.#withLocations(byObject));
    const summary = { ...summarize(view, counts, true), hasGaps: this.blobs.hasGaps };
    const sizeBytes = await saveCover(job, view, { ...cover, summary }, view.changes());
    const { fingerprint } = listedBackup(job);
    await noteBackup(job, remoteId, {
      finish: { id, sizeBytes, fingerprint },
      summary,
      contents: counts.contents(job),
    });
    logger.info({ remote: requireRemote(job, remoteId).name, backup: id }, "a backup has become a recovery point");
  }

  async close(): Promise<void> {
    await this.#backup.resources[Symbol.asyncDispose]();
  }

  async #withLocations(byObject: readonly (readonly LateUpload[])[]): Promise<CatalogOverlay> {
    const { replication, clock } = this.#job;
    const { view, counts } = this.#backup;
    const overlay = new CatalogOverlay(view, []);
    const pacer = new Pacer(clock);
    for (const uploads of byObject) {
      await pacer.next();
      const [first] = uploads;
      const object = first && readObject(replication.catalog, first.remoteId, first.objectId);
      if (object === undefined) continue;
      const { writes, fileRows } = applyChange(overlay, readMeta(overlay), (draft) =>
        addLateObject(draft, object, uploads),
      );
      overlay.write(writes);
      counts.change(fileRows);
    }
    return overlay;
  }
}
