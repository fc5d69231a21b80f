/** Decides when the leader backs up the metadata to one remote. A check that finds nothing to do sends no request. */

import { asExpectedError } from "../../base/errors.ts";
import { unlessAborted } from "../../base/flow/abort.ts";
import { backoffMs } from "../../base/flow/backoff.ts";
import { memoryBudgets } from "../../base/memory-budgets.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { RemoteBackup, RemoteId, RemoteRecord } from "../../catalog/model/remote-types.ts";
import { readCountedBackup } from "../../catalog/remotes/backup-contents.ts";
import { isFinished, isPartial, isPoint, isRun, mayRefer, policyOf } from "../../catalog/remotes/backups.ts";
import { objectOfRow, readRemote, readRemotes, readRemoteTotals } from "../../catalog/remotes/read-remotes.ts";
import { announcesPoints } from "../../catalog/remotes/standby.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { readFileByBlob } from "../../catalog/tables/read-rows.ts";
import { objectRange } from "../../catalog/tables/remote-keys.ts";
import { newestPointKey } from "../../remote/layout.ts";
import { encodeNewestPoint } from "../../remote/newest-point.ts";
import { noPreviousOwner } from "../../remote/owner.ts";
import type { MaintenanceOptions } from "../options.ts";
import { openOwned, requireRemote } from "../remote-ownership.ts";
import { defaultRemoteTuning, type RemoteTuning } from "../remote-tuning.ts";
import { backUp, isAssigningFiles } from "./back-up.ts";
import type { ComingPoint } from "./coming-point.ts";
import { expireBackups, noteBackup } from "./expire.ts";
import { fingerprintOf } from "./fingerprint.ts";
import { HistoryClock } from "./history-clock.ts";
import { PointProgress } from "./point-progress.ts";
import { reasonsToKeep, supersededBackups } from "./retention.ts";
import type { BackupOptions } from "./write-backup.ts";

const pollMs = 1000;
/** How often an idle leader looks for backups that have aged out. */
const thinEveryMs = 60_000;
/** A point whose cover cannot be written must not hold up the later backups for long. */
const maxCoverFailures = 8;

/** Lives as long as this node leads. */
export class BackupSchedule {
  readonly #options: BackupOptions;
  readonly #remoteId: RemoteId;
  readonly #tuning: RemoteTuning;
  readonly #progress: PointProgress;
  readonly #historyClock: HistoryClock;
  #coming: ComingPoint | undefined;
  /** The backups ahead of the interval since the last time that none was needed. */
  #early = { count: 0, nextMs: Number.NEGATIVE_INFINITY };
  /** When this leader last found the newest backup current. */
  #currentMs = Number.NEGATIVE_INFINITY;
  #thinnedMs = Number.NEGATIVE_INFINITY;
  #announced: string | undefined;

  constructor(options: BackupOptions, remoteId: RemoteId, tuning: RemoteTuning = defaultRemoteTuning) {
    this.#options = options;
    this.#remoteId = remoteId;
    this.#tuning = tuning;
    this.#progress = new PointProgress(options.clock);
    this.#historyClock = new HistoryClock(options, tuning.agingRate);
  }

  /**
   * Completes a take-over and the coming point, and makes a backup if one is due. Returns the delay before the next step.
   * @throws {DepositoError} as `backUp`
   */
  async step(signal: AbortSignal): Promise<number> {
    const options = this.#options;
    const { replication, remotes, clock } = options;
    const record = () => requireRemote(options, this.#remoteId);
    if (readRemote(replication.catalog, this.#remoteId)?.state !== "active")
      return await this.close().then(() => pollMs);
    await completeTakeOver(options, record(), signal);
    this.#progress.note(record(), readRemoteTotals(replication.catalog, this.#remoteId), this.#coming?.blobs);
    remotes.notePointStalled(this.#remoteId, this.#progress.idleMs > 2 * this.#patienceMs(record()));
    this.#reportRefused();
    await this.#advancePoint(record());
    // The nodes keep blobs for an awaited backup, also for one of an earlier leader.
    for (const { id, isAwaited } of record().backups)
      if (isAwaited && id !== this.#coming?.id) await noteBackup(options, this.#remoteId, { givenUp: id });
    const isEarly = this.#isEarlyDue(record());
    const isDue = isEarly || (await this.#isDue(record(), signal));
    await this.#historyClock.advance(record(), { isIdle: !isDue });
    if (isDue) await this.#backUp(record(), isEarly, signal);
    else if (clock.monotonicMs() - this.#thinnedMs >= thinEveryMs && !record().isForeign && !record().isReadOnly) {
      this.#thinnedMs = clock.monotonicMs();
      await expireBackups(options, this.#remoteId, (current) => supersededBackups(current, clock.wallMs()), signal);
    }
    await this.#announcePoint(record(), signal);
    return pollMs;
  }

  /** The standby's machine cannot read the backups, and learns the time from an object of its own. */
  async #announcePoint(record: RemoteRecord, signal: AbortSignal): Promise<void> {
    const point = record.backups.findLast(isPoint);
    if (!announcesPoints(record) || point === undefined || point.id === this.#announced) return;
    const { store } = await openOwned(this.#options, record.id, signal, this.#tuning.probeEveryMs);
    const lacksFiles = (point.summary?.missingFiles ?? 0) > 0;
    await store.put(newestPointKey, encodeNewestPoint({ at: new Date(point.at), lacksFiles }), signal);
    this.#announced = point.id;
  }

  async close(): Promise<void> {
    const coming = this.#coming;
    this.#coming = undefined;
    await coming?.close();
  }

  #reportRefused(): void {
    const { replication, remotes, backupMemory } = this.#options;
    backupMemory.refused.retain(this.#remoteId, (blobId) => {
      const replica = readFileByBlob(replication.catalog, blobId)?.remote;
      return replica?.id === this.#remoteId && replica.state === "missing";
    });
    remotes.noteRefused(this.#remoteId, backupMemory.refused.report(this.#remoteId));
  }

  #patienceMs({ settings }: RemoteRecord): number {
    return Math.max(settings.backupEveryMs, this.#tuning.scanEveryMs);
  }

  async #advancePoint(record: RemoteRecord): Promise<void> {
    const coming = this.#coming;
    if (coming === undefined) return;
    const { maxRetryMs, probeEveryMs } = this.#tuning;
    if (!(await coming.check(record, maxRetryMs))) return await this.#giveUp();
    if (coming.blobs.waiting.size > 0) return;
    try {
      await coming.complete(2 * probeEveryMs);
    } catch (error) {
      if (!asExpectedError(error).code.startsWith("remote-") || ++coming.failures >= maxCoverFailures)
        await this.#giveUp();
      throw error;
    }
    this.#early = { count: 0, nextMs: Number.NEGATIVE_INFINITY };
    this.#thinnedMs = Number.NEGATIVE_INFINITY;
    await this.close();
  }

  #giveUp(): Promise<void> {
    this.#progress.noteGivenUp();
    return this.close();
  }

  async #backUp(record: RemoteRecord, isEarly: boolean, signal: AbortSignal): Promise<void> {
    const { replication, remotes, clock } = this.#options;
    const { missingBytes } = readRemoteTotals(replication.catalog, record.id);
    // A full remote must be able to free what the point holds. After many deletions, a new point comes sooner.
    const { lastError } = await remotes.open(record);
    const wasFull =
      lastError?.code === "remote-full" && Math.abs(clock.wallMs() - lastError.at) < this.#patienceMs(record);
    // A file that never fits leaves that error too, although the remote takes the others.
    const state = remotes.states().find(({ id }) => id === record.id);
    const isFull = wasFull && (state?.refused === undefined || state.failure !== undefined);
    if (this.#coming && (isFull || this.#coming.blobs.waitingBytesFor(record.id) > 2 * missingBytes))
      await this.#giveUp();
    const { coming } = await backUp(this.#options, record.id, signal, { awaitsUploads: this.#coming === undefined });
    this.#coming ??= coming;
    if (!isEarly) return;
    const count = this.#early.count + 1;
    const delayMs = backoffMs({ firstMs: pollMs, maxMs: this.#patienceMs(record) }, count);
    this.#early = { count, nextMs: clock.monotonicMs() + delayMs };
  }

  /** Whether a restore lacks files, and a backup now could change that. The attempts slow down to the interval. */
  #isEarlyDue(record: RemoteRecord): boolean {
    const { replication, clock } = this.#options;
    const { catalog } = replication;
    if (this.#coming !== undefined) return false;
    if (!this.#lacksFiles(record)) {
      this.#early = { count: 0, nextMs: Number.NEGATIVE_INFINITY };
      return false;
    }
    const maxBacklog = memoryBudgets().awaitedBlobs;
    const isReady =
      readRemoteTotals(catalog, record.id).missingFiles <= maxBacklog && !isAssigningFiles(catalog, record);
    return isReady && clock.monotonicMs() >= this.#early.nextMs;
  }

  #lacksFiles(record: RemoteRecord): boolean {
    const { catalog } = this.#options.replication;
    const newest = record.backups.findLast(isFinished);
    if (newest === undefined) return false;
    // Also without an interval: an operator has asked for that backup.
    if (isPartial(newest)) return true;
    if (record.settings.backupEveryMs === 0) return false;
    const isAllUploaded = () =>
      readRemotes(catalog).every(({ id }) => readRemoteTotals(catalog, id).missingFiles === 0);
    if (newest.summary?.hasGaps && isAllUploaded()) return true;
    const counted = readCountedBackup(catalog, record);
    if (typeof counted === "string") return true;
    // Of a backup from below level 9, only the count shows that it was partial.
    const hasWaiting = counted.contents.scopes.some(({ waiting }) => waiting > 0);
    if (newest.summary === undefined && hasWaiting && this.#hasChangedSince(newest)) return true;
    // The first files do not wait for the interval. By bytes, because the markers of empty folders are uploaded too.
    const hasNoFiles = counted.contents.scopes.every(({ saved }) => saved.length === 0);
    return (
      record.isBackup === true &&
      hasNoFiles &&
      this.#hasChangedSince(newest) &&
      readRemoteTotals(catalog, record.id).presentBytes > 0
    );
  }

  async #isDue(record: RemoteRecord, signal: AbortSignal): Promise<boolean> {
    const { replication, remotes, clock } = this.#options;
    const { backupEveryMs } = record.settings;
    if (backupEveryMs === 0) return false;
    const newest = record.backups.findLast(isFinished);
    if (newest?.fingerprint !== fingerprintOf(replication.catalog, record)) return true;
    const nowMs = clock.wallMs();
    // The absolute value, so that a clock that was once far ahead does not suspend backups.
    if (Math.min(Math.abs(nowMs - newest.at), clock.monotonicMs() - this.#currentMs) < backupEveryMs) return false;
    await unlessAborted(signal, replication.barrier());
    if (this.#hasChangedSince(newest) || (this.#coming === undefined && this.#lacksFiles(record))) return true;
    if (await this.#holdsDeletedFiles(record, signal)) return true;
    this.#currentMs = clock.monotonicMs();
    (await remotes.open(record)).noteBackupCurrent(nowMs);
    return false;
  }

  #hasChangedSince({ index }: RemoteBackup): boolean {
    return this.#options.replication.changes.changedAt > index;
  }

  /** Whether a backup that only the count keeps must be rotated out, so that the objects of deleted files can go. */
  async #holdsDeletedFiles(record: RemoteRecord, signal: AbortSignal): Promise<boolean> {
    const { replication, clock } = this.#options;
    const policy = policyOf(record, { keepBackups: 1 });
    const nowMs = clock.wallMs();
    const [staying, lasting] = [reasonsToKeep(record, nowMs), reasonsToKeep(record, nowMs, policy)];
    const outdated = [...staying.keys()].filter(
      (each) => !lasting.has(each) && this.#hasChangedSince(each) && Math.abs(nowMs - each.at) >= policy.historyMs,
    );
    for (const { id } of outdated.length === 0 ? [] : readRemotes(replication.catalog))
      for await (const rows of rangePages(replication, objectRange(id))) {
        signal.throwIfAborted();
        const dead = rows.map(objectOfRow).filter((object) => object.deadAtIndex !== undefined && !isRun(object));
        if (dead.some((object) => outdated.some((backup) => mayRefer(backup, object)))) return true;
      }
    return false;
  }
}

/**
 * Completes a restored cluster's take-over of a remote.
 *
 * Claims the remote, and then gives up the right to replace its previous owner. If an operator hands the remote back,
 * the two clusters would otherwise take it in turns. Does nothing in other clusters.
 * @throws {DepositoError} as `openOwned` and `propose` do
 */
async function completeTakeOver(
  { replication, remotes }: Pick<MaintenanceOptions, "replication" | "remotes">,
  record: RemoteRecord,
  signal: AbortSignal,
): Promise<void> {
  const { id: remoteId, changedBy: seen, takeOverFrom } = record;
  if (takeOverFrom === undefined || takeOverFrom === noPreviousOwner) return;
  await openOwned({ replication, remotes }, remoteId, signal);
  const outcome = await replication.propose({ type: "set-remote", remoteId, seen, takeOverFrom: noPreviousOwner });
  if (outcome.type === "refused") throw refusalError(outcome);
}
