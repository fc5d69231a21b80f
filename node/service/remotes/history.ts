/** Lists a remote's backups, says which ones other settings would delete, and removes those that an operator names. */

import { DepositoError } from "../../base/errors.ts";
import { maxRemoteBackups, type RemoteBackup, type RemoteRecord } from "../../catalog/model/remote-types.ts";
import {
  defaultBackup,
  type FinishedBackup,
  isFinished,
  isWhole,
  listedBackups,
  policyOf,
} from "../../catalog/remotes/backups.ts";
import { backupEveryMs } from "../../catalog/remotes/standby.ts";
import { expireBackups } from "../../maintenance/remote-backup/expire.ts";
import { applyPolicy, keptBackups, reasonsToKeep } from "../../maintenance/remote-backup/retention.ts";
import { requireUnshared } from "../../maintenance/remote-ownership.ts";
import type { ServiceOptions } from "../options.ts";
import { type Consequence, consequence } from "../request/consent.ts";
import { findRemote, findStore } from "./find-remote.ts";
import { requireUnprotected } from "./protection.ts";
import { inStep } from "./try-store.ts";
import type { BackupList, ForgetRequest, Retention } from "./types.ts";

export async function listBackups(
  { replication, clock }: ServiceOptions,
  name: string,
  retention: Retention,
): Promise<BackupList> {
  await replication.barrier();
  const nowMs = clock.wallMs();
  // A mirror has no retention settings. It keeps a point for the same reasons as the backup does.
  const { record, mirror, backup: source = record } = findStore(replication.catalog, name);
  const reasons = reasonsToKeep(source, nowMs);
  return {
    ...listOf(record, listedBackups(record)),
    // No listed point is the default if a restore would take one that this cluster does not know, such as a new
    // owner's.
    ...((mirror?.isOutranked ?? (record.isForeign && !record.isReadOnly)) && { defaultId: undefined }),
    reasons: new Map(source.backups.map((backup) => [backup.id, reasons.get(backup) ?? []])),
    expiringIds: expiringBackups(source, retention, nowMs).map(({ id }) => id),
  };
}

function isShorterHistory(record: RemoteRecord, { historyMs = Number.POSITIVE_INFINITY }: Retention): boolean {
  return historyMs < (record.historyMs ?? 0);
}

/** The backups that stay under the remote's settings, but not under these. */
function expiringBackups(record: RemoteRecord, retention: Retention, nowMs: number): readonly RemoteBackup[] {
  const reasons = reasonsToKeep(record, nowMs);
  // The clock is believed in the end, and a shorter period then removes all that it leaves out.
  const isShorter = isShorterHistory(record, retention);
  const agedMs = isShorter ? Number.POSITIVE_INFINITY : (record.agedMs ?? 0);
  const changed = applyPolicy(record.backups, policyOf(record, retention), { at: nowMs, agedMs });
  const displaced = displacedBackups(record, retention, nowMs);
  const stays = (backup: RemoteBackup) =>
    !displaced.includes(backup) && changed.get(backup)?.some((reason) => !isShorter || reason !== "read");
  return record.backups.filter((backup) => reasons.has(backup) && !stays(backup));
}

/**
 * The consequence of settings that shorten how far back the remote reaches: a shorter history, or the loss of the
 * oldest point. Losing other backups sooner is no consequence, because new backups replace those that only
 * `keepBackups` keeps all the time.
 */
export function shortenedReach(record: RemoteRecord, retention: Retention, nowMs: number): readonly Consequence[] {
  const expiring = expiringBackups(record, retention, nowMs).filter(isFinished);
  const oldest = keptBackups(record, nowMs).find((backup) => isWhole(backup) && backup.summary?.files !== 0);
  const isShortened = isShorterHistory(record, retention) || expiring.some((backup) => backup === oldest);
  return isShortened ? pointsDeleted(record.name, expiring) : [];
}

/** The consequence of deleting `backups`, which are sorted from oldest to newest. */
export function pointsDeleted(name: string, backups: readonly RemoteBackup[]): readonly Consequence[] {
  const [oldest, newest] = [backups[0], backups.at(-1)].map((backup) => backup && new Date(backup.at).toISOString());
  if (oldest === undefined || newest === undefined) return [];
  return [consequence("points-deleted", name, backups.length, { oldest, newest })];
}

/** The backups that a shorter interval pushes out sooner, because only their count keeps them. */
function displacedBackups(record: RemoteRecord, retention: Retention, nowMs: number): readonly RemoteBackup[] {
  const { backups, settings, agedMs = 0 } = record;
  const becomesStandby = retention.isStandby === true && record.standby === undefined;
  const everyMs = retention.backupEveryMs ?? (becomesStandby ? backupEveryMs.standby : 0);
  const newest = backups.findLast(isWhole);
  const oldEveryMs = settings.backupEveryMs || Number.POSITIVE_INFINITY;
  if (newest === undefined || everyMs === 0 || everyMs >= oldEveryMs) return [];
  const policy = policyOf(record, retention);
  const coming = Array.from({ length: Math.min(policy.keepBackups, maxRemoteBackups) }, (_, step) => ({
    ...newest,
    id: "",
    at: nowMs + (step + 1) * everyMs,
  }));
  // At the present time, so that no backup counts that the history would drop anyway.
  const kept = applyPolicy([...backups, ...coming], policy, { at: nowMs, agedMs });
  return backups.filter((backup) => !kept.has(backup));
}

export async function forgetBackups(
  options: ServiceOptions,
  name: string,
  request: ForgetRequest,
): Promise<BackupList> {
  const { replication, logger } = options;
  await replication.barrier();
  const record = findRemote(replication.catalog, name);
  const planned = select(record, request);
  if (request.isDryRun || planned.length === 0) return listOf(record, planned);
  // Opening the remote can reveal a copy, and damage can make another backup the newest.
  const selectAgain = (current: RemoteRecord) => {
    requireUnshared(options, record.id);
    return select(current, request);
  };
  const removed = await inStep("delete the backups", () =>
    expireBackups(options, record.id, selectAgain, request.signal),
  );
  logger.info({ remote: record.name, backups: removed.map(({ id }) => id) }, "an operator has removed backups");
  return listOf(record, removed.filter(isFinished));
}

function listOf(record: RemoteRecord, backups: readonly FinishedBackup[]): BackupList {
  return { name: record.name, backups, defaultId: defaultBackup(record.backups.filter(isFinished))?.id };
}

function select(record: RemoteRecord, { ids = [], beforeMs, isDryRun }: ForgetRequest): readonly FinishedBackup[] {
  requireUnprotected(record);
  const { name, backups } = record;
  const finished = backups.filter(isFinished);
  const listed = listedBackups({ backups });
  const obstacleOf = (backup: FinishedBackup) => {
    if (backup === finished.at(-1)) return `is the newest: first make another with deposito remote backup ${name}`;
    // The leader would write its object again.
    return backup.isAwaited && `is about to become a recovery point: first run deposito remote backup ${name} --wait`;
  };
  if (beforeMs !== undefined) {
    const newestPoint = finished.findLast(isWhole);
    return listed.filter((backup) => backup.at < beforeMs && backup !== newestPoint && !obstacleOf(backup));
  }
  for (const id of ids) {
    const backup = listed.find((each) => each.id === id);
    // In a real run, thinning or an earlier attempt may have removed it since the preview.
    const obstacle = backup
      ? obstacleOf(backup)
      : isDryRun && `is not on ${name}: deposito remote points ${name} lists the ids`;
    if (obstacle) throw new DepositoError("precondition-failed", `backup ${id} ${obstacle}`);
  }
  return listed.filter(({ id }) => ids.includes(id));
}
