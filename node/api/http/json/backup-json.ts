/** The `backup` field of the cluster's status and of a bucket, a remote's list of backups, and their check. */

import type { BackupStatusJson } from "../../../../client/wire/remote-status.ts";
import type { BackupListJson, ListedBackup, RemoteJson, VerificationPage } from "../../../../client/wire/remotes.ts";
import { isHidden, originalName, sortedTargetIn } from "../../../catalog/model/names.ts";
import type { RemoteRecord } from "../../../catalog/model/remote-types.ts";
import { policyOf } from "../../../catalog/remotes/backups.ts";
import { protectionMs } from "../../../catalog/remotes/protection.ts";
import type { History } from "../../../service/remotes/remote-status.ts";
import type { BackupList, BackupStatus, VerifiedPage } from "../../../service/remotes/types.ts";
import { isoTime } from "../../iso-time.ts";

export function backupKind({ summary }: BackupList["backups"][number]): ListedBackup["kind"] {
  if (summary === undefined) return "legacy";
  return summary.isPoint ? "point" : "partial";
}

export function backupListJson({ name, backups, defaultId, reasons, expiringIds }: BackupList): BackupListJson {
  const listed = backups.map((backup): ListedBackup => {
    const { id, at, index, summary, hasDamage = false } = backup;
    return {
      id,
      at: isoTime(at),
      index,
      kind: backupKind(backup),
      ...(summary && {
        files: summary.files,
        missingFiles: summary.missingFiles,
        encryptionKeys: [...summary.keyNames],
      }),
      hasDamage,
      ...(backup.sizeBytes === 0 && { isLost: true }),
      isDefault: id === defaultId,
      ...(reasons && { keptFor: [...(reasons.get(id) ?? [])] }),
      ...(expiringIds?.includes(id) && { wouldExpire: true }),
    };
  });
  return { name, backups: listed };
}

export function historyJson(history: History | undefined): RemoteJson["history"] {
  return history && { ...history, since: isoTime(history.since) };
}

export function protectionJson(record: RemoteRecord): RemoteJson["protection"] {
  const { shortening, ending } = record.protection ?? {};
  const kept = policyOf(record).protection;
  return (
    kept && {
      historySeconds: kept.historyMs / 1000,
      shortensAt: shortening && isoTime(shortening.at + protectionMs),
      endsAt: ending && isoTime(ending.at + protectionMs),
    }
  );
}

export function verificationJson({
  damagedBackupIds,
  otherPoint,
  damagedPoints,
  losses,
  skippedRemotes,
  next,
  ...counts
}: VerifiedPage): VerificationPage {
  return {
    ...counts,
    damagedBackupIds: [...damagedBackupIds],
    ...(otherPoint && { otherPoint: { id: otherPoint.id, at: isoTime(otherPoint.at) } }),
    damagedPoints: damagedPoints.map(({ remote, id, at }) => ({ remote: remote.name, id, at: isoTime(at) })),
    losses: losses.map(({ clientId, name, backups }) => {
      const times = backups.map(({ at }) => at);
      const original = originalName(name);
      return {
        clientId,
        kind: isHidden(name) ? (original === undefined ? "upload" : "version") : "file",
        name: isHidden(name) ? (original ?? sortedTargetIn(name) ?? "") : name,
        points: backups.length,
        firstAt: isoTime(Math.min(...times)),
        lastAt: isoTime(Math.max(...times)),
      };
    }),
    skippedRemotes: [...skippedRemotes],
    next: next ?? null,
  };
}

export function backupField(status: BackupStatus | undefined): { readonly backup?: BackupStatusJson } {
  if (status === undefined) return {};
  const { until, ...rest } = status;
  return { backup: { ...rest, ...(until !== undefined && { until: isoTime(until) }) } };
}
