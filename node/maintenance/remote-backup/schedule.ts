/** Decides when the leader backs up the metadata to one remote. A check that finds nothing to do sends no request. */

import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { RemoteId, RemoteRecord } from "../../catalog/model/remote-types.ts";
import { readCountedBackup } from "../../catalog/remotes/backup-contents.ts";
import { objectOfRow, readRemote, readRemoteScanDue, readRemoteTotals } from "../../catalog/remotes/read-remotes.ts";
import { readEncryptionRun } from "../../catalog/tables/encryption-run.ts";
import { table } from "../../catalog/tables/key-space.ts";
import { allRowsRange } from "../../catalog/tables/keys.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { noPreviousOwner } from "../../remote/owner.ts";
import type { MaintenanceOptions } from "../options.ts";
import { openOwned } from "../remote/ownership.ts";
import { type BackupOptions, backUp, isFinished, storesContents } from "./back-up.ts";
import { Fingerprint } from "./fingerprint.ts";

const pollMs = 1000;
/** A backup costs as much as the catalog is large, so a trickle of uploads waits for the schedule. */
const backlog = { files: 100, bytes: 64 << 20 } as const;
/** The backup after a backlog keeps this share of the interval from the one before: a minute by default. */
const earlyShare = 1 / 15;

/** Lives as long as this node leads. */
export class BackupSchedule {
  readonly #options: BackupOptions;
  readonly #remoteId: RemoteId;
  readonly #rewrittenAt: () => number | undefined;
  #hadBacklog = false;
  /** Set while the cluster's backup may lack a metadata backup from after its first uploads. */
  #awaitsFiles: boolean | undefined;
  /** Set from a rewrite by the encryption job until the backup that follows the job and its uploads. */
  #followsRewrite = false;
  /** Set until a backup succeeds, so that retries do not scan the catalog again. */
  #isWanted = false;
  /** The last scan that found nothing to back up. */
  #unchanged = { atMs: Number.NEGATIVE_INFINITY, applied: 0 };

  /** `rewrittenAt` returns the last log entry with which the encryption job replaced a blob. */
  constructor(options: BackupOptions, remoteId: RemoteId, rewrittenAt: () => number | undefined = () => undefined) {
    this.#options = options;
    this.#remoteId = remoteId;
    this.#rewrittenAt = rewrittenAt;
  }

  /**
   * Completes a take-over, and makes a backup if one is due. Returns the delay before the next step.
   * @throws {DepositoError} as `backUp`
   */
  async step(signal: AbortSignal): Promise<number> {
    const { replication, remotes, clock } = this.#options;
    const record = readRemote(replication.catalog, this.#remoteId);
    if (record?.state !== "active") return pollMs;
    await completeTakeOver(this.#options, record, signal);
    if (record.settings.backupEveryMs === 0) return pollMs;
    const { presentBytes, missingFiles, missingBytes } = readRemoteTotals(replication.catalog, record.id);
    this.#hadBacklog ||= missingFiles >= backlog.files || missingBytes >= backlog.bytes;
    // After damage or an upgrade, only a new backup tells what a restore brings back, even if no file has changed.
    const isUncounted =
      storesContents(this.#options) && typeof readCountedBackup(replication.catalog, record) === "string";
    const hasDrained = (this.#hadBacklog || isUncounted) && missingFiles === 0;
    const intervalMs = record.settings.backupEveryMs * (hasDrained ? earlyShare : 1);
    this.#awaitsFiles ??= record.backups.filter(isFinished).length <= 1;
    // By bytes, because the markers of empty folders are uploaded too.
    this.#awaitsFiles ||= presentBytes === 0;
    const isUploaded = presentBytes > 0 && missingFiles === 0 && readRemoteScanDue(replication.catalog) === undefined;
    // Until then a restore would bring back no file, however few they are.
    const isFirst = record.isBackup === true && this.#awaitsFiles && isUploaded;
    // A peer may have reported an entry that this node has not applied.
    const reported = this.#rewrittenAt() ?? 0;
    this.#followsRewrite ||=
      reported <= replication.applied && reported > (record.backups.findLast(isFinished)?.index ?? 0);
    // A backup from before the uploads could not bring the rewritten files back from the remote.
    if (this.#followsRewrite && missingFiles === 0 && readEncryptionRun(replication.catalog)?.isRunning !== true) {
      this.#followsRewrite = false;
      this.#isWanted = true;
    }
    if (!this.#isWanted && (isFirst || this.#isDue(record, intervalMs))) {
      const { applied } = replication;
      // The scan may miss a change that is made while it runs.
      const comparedAt = clock.wallMs();
      this.#isWanted = isUncounted || (applied !== this.#unchanged.applied && (await this.#isWorthIt(record, signal)));
      if (!this.#isWanted) this.#unchanged = { atMs: clock.monotonicMs(), applied };
      if (isFirst) this.#awaitsFiles = false;
      if (hasDrained) this.#hadBacklog = false;
      if (!this.#isWanted) (await remotes.open(record)).noteBackupCurrent(comparedAt);
    }
    if (this.#isWanted) await backUp(this.#options, record.id, signal);
    this.#isWanted = false;
    return pollMs;
  }

  #isDue({ backups }: RemoteRecord, intervalMs: number): boolean {
    const { clock } = this.#options;
    const newest = backups.findLast(isFinished);
    // A backup without a fingerprint is the previous cluster's.
    if (newest?.fingerprint === undefined) return true;
    // The absolute value, so that a clock that was once far ahead does not suspend backups.
    const ageMs = Math.abs(clock.wallMs() - newest.at);
    return Math.min(ageMs, clock.monotonicMs() - this.#unchanged.atMs) >= intervalMs;
  }

  /** Whether the catalog has changed, or an older backup must be rotated out so that dead objects can be deleted. */
  async #isWorthIt({ backups }: RemoteRecord, signal: AbortSignal): Promise<boolean> {
    const newest = backups.findLast(isFinished)?.fingerprint;
    if (newest === undefined) return true;
    const oldestIndex = Math.min(...backups.map(({ index }) => index));
    const fingerprint = new Fingerprint();
    for await (const rows of rangePages(this.#options.replication, allRowsRange)) {
      signal.throwIfAborted();
      const objects = rows.filter(({ key }) => key[0] === table.remoteObject).map(objectOfRow);
      if (objects.some(({ deadAtIndex = 0 }) => deadAtIndex > oldestIndex)) return true;
      fingerprint.add(rows);
    }
    return fingerprint.finish() !== newest;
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
