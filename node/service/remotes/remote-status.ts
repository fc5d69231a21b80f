/** The remotes' part of the cluster status, and its gauges at `/metrics`. */

import type { BlobId } from "../../base/ids.ts";
import { type Metrics, meterOf } from "../../base/telemetry/metrics.ts";
import { originalName } from "../../catalog/model/names.ts";
import type { RemoteRecord, RemoteTotals } from "../../catalog/model/remote-types.ts";
import type { CatalogView, WallMs } from "../../catalog/model/types.ts";
import { isFinished, isPartial, isWhole } from "../../catalog/remotes/backups.ts";
import { readRemoteTotals } from "../../catalog/remotes/read-remotes.ts";
import { readClient, readFileByBlob } from "../../catalog/tables/read-rows.ts";
import type { RemoteView } from "../../maintenance/health/remote-state.ts";
import type { FilesAtStake } from "../../maintenance/health/risk-counter.ts";
import { type MirrorStatus, mirrorStatus, registerMirrorMetrics } from "./mirror-status.ts";

export interface RemoteStatus extends RemoteView {
  /** The files that have a replica there, including those that are about to leave. */
  readonly stored: FilesAtStake;
  readonly backlog: FilesAtStake;
  readonly damagedFiles: number;
  /** The names of the first few files in `refused`, each with its client. */
  readonly refusedNames?: readonly string[];
  /** The newest complete backup. */
  readonly lastBackup: { readonly at: WallMs; readonly ageMs: number } | undefined;
  readonly isBackupOverdue: boolean;
  readonly history?: History | undefined;
  readonly mirrors?: readonly MirrorStatus[];
}

export interface History {
  /** The time of the oldest backup that is not partial. */
  readonly since: WallMs;
  /** Replaced and deleted files, and the metadata. */
  readonly bytes: number;
}

export function describeHistory({ backups }: RemoteRecord, { deadBytes }: RemoteTotals): History | undefined {
  const oldest = backups.find(isWhole);
  return oldest && { since: oldest.at, bytes: deadBytes };
}

/** Leaves time to write a backup, however short the interval. */
const minOverdueMs = 30_000;

export function remoteStatus(catalog: CatalogView, remote: RemoteView, nowMs: WallMs): RemoteStatus {
  const totals = readRemoteTotals(catalog, remote.record.id);
  const newest = remote.record.backups.findLast(isFinished);
  const at = newest?.at;
  return {
    ...remote,
    stored: { files: totals.presentFiles + totals.leavingFiles, bytes: totals.presentBytes + totals.leavingBytes },
    backlog: { files: totals.missingFiles, bytes: totals.missingBytes },
    damagedFiles: totals.damagedFiles,
    ...(remote.refused && { refusedNames: remote.refused.blobIds.flatMap((blobId) => nameOf(catalog, blobId) ?? []) }),
    lastBackup: at === undefined ? undefined : { at, ageMs: Math.max(0, nowMs - at) },
    isBackupOverdue: isBackupOverdue(remote, at, nowMs),
    // The leader's report lags behind the catalog.
    isPointStalled:
      remote.isPointStalled && remote.record.state === "active" && newest !== undefined && isPartial(newest),
    history: describeHistory(remote.record, totals),
    mirrors: (remote.mirrors ?? []).map((mirror) => mirrorStatus(remote, mirror, nowMs)),
  };
}

export function mirrorsOf(remotes: readonly RemoteStatus[]): readonly MirrorStatus[] {
  return remotes.flatMap(({ mirrors = [] }) => mirrors);
}

function nameOf(catalog: CatalogView, blobId: BlobId): string | undefined {
  const file = readFileByBlob(catalog, blobId);
  if (file === undefined) return undefined;
  return `${originalName(file.name) ?? file.name} (${readClient(catalog, file.clientId)?.label ?? file.clientId})`;
}

/** An unchanged catalog is not backed up again, so a backup counts from when the leader last found it current. */
function isBackupOverdue({ record, backupCurrentAt }: RemoteView, at: WallMs | undefined, nowMs: WallMs): boolean {
  const { backupEveryMs } = record.settings;
  if (record.state !== "active" || backupEveryMs === 0) return false;
  if (at === undefined) return true;
  // A leader of release 0.5 does not report it.
  if (backupCurrentAt === undefined) return false;
  // Absolute values, so that a clock that was once far ahead does not hide the delay.
  const ageMs = Math.min(Math.abs(nowMs - at), Math.abs(nowMs - backupCurrentAt));
  return ageMs > Math.max(2 * backupEveryMs, minOverdueMs);
}

/** Whether the latest backup is being written, or has failed. */
export function isBackupUnfinished({ record: { backups } }: RemoteView): boolean {
  return backups.slice(-1).some((backup) => !isFinished(backup));
}

export function registerRemoteMetrics(metrics: Metrics | undefined, remotes: () => readonly RemoteStatus[]): void {
  registerMirrorMetrics(metrics, () => mirrorsOf(remotes()));
  const { labeledGauge } = meterOf(metrics);
  const byState = (name: string, help: string, read: (remote: RemoteStatus) => Readonly<Record<string, number>>) =>
    labeledGauge(name, help, ["remote", "state"], () =>
      remotes().flatMap((remote) =>
        Object.entries(read(remote)).map(([state, value]) => [{ remote: remote.record.name, state }, value] as const),
      ),
    );
  byState("deposito_remote_state", "1 for each remote's current state", ({ condition }) => ({ [condition]: 1 }));
  byState("deposito_remote_files", "Files on each remote, to be uploaded, and damaged there", (remote) => ({
    present: remote.stored.files,
    backlog: remote.backlog.files,
    damaged: remote.damagedFiles,
  }));
  byState("deposito_remote_file_bytes", "The size of the files on each remote, and to be uploaded", (remote) => ({
    present: remote.stored.bytes,
    backlog: remote.backlog.bytes,
  }));
  const ofBackups = (name: string, help: string, read: (remote: RemoteStatus) => number) =>
    labeledGauge(name, help, ["remote"], () =>
      remotes()
        .filter(({ record }) => record.state === "active" && record.settings.backupEveryMs > 0)
        .map((remote) => [{ remote: remote.record.name }, read(remote)]),
    );
  ofBackups(
    "deposito_remote_backup_age_seconds",
    "The age of the newest metadata backup on each remote",
    ({ lastBackup }) => (lastBackup?.ageMs ?? Number.POSITIVE_INFINITY) / 1000,
  );
  ofBackups(
    "deposito_remote_backup_interval_seconds",
    "How often a metadata backup to each remote is due",
    ({ record }) => record.settings.backupEveryMs / 1000,
  );
  ofBackups(
    "deposito_remote_backup_unfinished",
    "1 while the latest metadata backup to a remote is being written, or has failed",
    (remote) => Number(isBackupUnfinished(remote)),
  );
}
