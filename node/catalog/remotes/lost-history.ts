/**
 * Says whether a remote has lost history that no operator has acknowledged. While a damaged point is listed, its own
 * row says so, and a repair ends that. Once it expires, the remote's `hasLostPoints` stands for it.
 */

import type { RemoteBackup, RemoteRecord } from "../model/remote-types.ts";
import { isPoint, isUnreadable } from "./backups.ts";

/** Whether it is a point that cannot be read, or may lack files. */
export function isDamagedPoint(backup: RemoteBackup): boolean {
  return isPoint(backup) && (backup.hasDamage === true || isUnreadable(backup));
}

function isUnacknowledged(backup: RemoteBackup): boolean {
  return isDamagedPoint(backup) && !backup.isAcknowledged;
}

export function hasUnacknowledgedLoss({ hasLostPoints, backups }: RemoteRecord): boolean {
  return hasLostPoints === true || backups.some(isUnacknowledged);
}

/** Whether the list would forget a loss with these backups. Damage that a remaining point shares may still be repaired. */
export function hidesLoss(backups: readonly RemoteBackup[], expiredIds: readonly string[]): boolean {
  const damaged = backups.filter(isUnacknowledged);
  const staying = damaged.filter(({ id }) => !expiredIds.includes(id));
  const shown = new Set(staying.flatMap(({ damagedObjects = [] }) => damagedObjects));
  return damaged.some(
    (each) => !staying.includes(each) && (isUnreadable(each) || !each.damagedObjects?.every((id) => shown.has(id))),
  );
}

/** New damage to a point clears its `isAcknowledged` again. */
export function withLossAcknowledged(remote: RemoteRecord): RemoteRecord {
  const acknowledged = (each: RemoteBackup): RemoteBackup =>
    isDamagedPoint(each) ? { ...each, isAcknowledged: true } : each;
  return { ...remote, hasLostPoints: undefined, backups: remote.backups.map(acknowledged) };
}
