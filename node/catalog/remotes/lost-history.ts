/**
 * Says whether a remote has lost history that no operator has acknowledged. While a damaged point is listed, the
 * point's own row shows the loss, and a repair clears it. Once the point expires, the remote's `hasLostPoints` shows
 * the loss.
 */

import type { RemoteBackup, RemoteRecord } from "../model/remote-types.ts";
import { isPoint, isUnreadable } from "./backups.ts";

/** Whether the backup is a recovery point that cannot be read, or may lack files. */
export function isDamagedPoint(backup: RemoteBackup): boolean {
  return isPoint(backup) && (backup.hasDamage === true || isUnreadable(backup));
}

function isUnacknowledged(backup: RemoteBackup): boolean {
  return isDamagedPoint(backup) && !backup.isAcknowledged;
}

export function hasUnacknowledgedLoss({ hasLostPoints, backups }: RemoteRecord): boolean {
  return hasLostPoints === true || backups.some(isUnacknowledged);
}

/**
 * Whether expiring `expiredIds` would remove the last sign of an unacknowledged loss. Damage does not count if a point
 * that stays lists the same damaged objects, because those objects may still be repaired.
 */
export function hidesLoss(backups: readonly RemoteBackup[], expiredIds: readonly string[]): boolean {
  const damaged = backups.filter(isUnacknowledged);
  const staying = damaged.filter(({ id }) => !expiredIds.includes(id));
  const shown = new Set(staying.flatMap(({ damagedObjects = [] }) => damagedObjects));
  return damaged.some(
    (each) => !staying.includes(each) && (isUnreadable(each) || !each.damagedObjects?.every((id) => shown.has(id))),
  );
}

/** Marks all of the remote's present losses as acknowledged. New damage to a point clears its flag again. */
export function withLossAcknowledged(remote: RemoteRecord): RemoteRecord {
  const acknowledged = (each: RemoteBackup): RemoteBackup =>
    isDamagedPoint(each) ? { ...each, isAcknowledged: true } : each;
  return { ...remote, hasLostPoints: undefined, backups: remote.backups.map(acknowledged) };
}
