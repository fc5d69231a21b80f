/**
 * Tells damage from the owner's deletions, for a cluster that was restored with `--read-only`. Its catalog stands still,
 * while the owner thins its backups, and then deletes the objects that no remaining backup needs.
 *
 * The owner deletes a backup before its objects. So a missing object is damage if a backup that is still on a remote
 * refers to it, also one that was made after the restore.
 */

import { asExpectedError } from "../../base/errors.ts";
import type { RemoteObject, RemoteRecord } from "../../catalog/model/remote-types.ts";
import { isRun, mayRefer } from "../../catalog/remotes/backups.ts";
import { readRemotes } from "../../catalog/remotes/read-remotes.ts";
import { entryRange } from "../../catalog/tables/remote-keys.ts";
import { backupKey, listBackupObjects, unlessDamaged } from "../../remote/backups/backup-object.ts";
import { openRemoteBackup } from "../../remote/backups/open-backup.ts";
import { RunCache } from "../../remote/backups/run-cache.ts";
import { copiesOf } from "../../remote/backups/runs.ts";
import { dataKey, isAbsent } from "../../remote/layout.ts";
import type { RemoteContext } from "./context.ts";

/** Whether the owner may have thinned a backup that is gone, which it does only once it has a later one. */
export async function mayBeThinned(context: RemoteContext, id: string): Promise<boolean> {
  const { isReadOnly, backups } = context.record();
  if (!isReadOnly) return false;
  const earlier = backups.slice(0, backups.findIndex((each) => each.id === id) + 1);
  const stored = await listBackupObjects((await context.open()).store, context.signal);
  return stored.some((each) => earlier.every((backup) => backup.id !== each.id));
}

/** Leaves out the backups that the owner has deleted from this remote. @throws the errors of `RemoteStore` */
export async function unlessThinned<Backup extends { readonly id: string; readonly remote: RemoteRecord }>(
  context: RemoteContext,
  backups: readonly Backup[],
): Promise<readonly Backup[]> {
  if (!context.record().isReadOnly) return backups;
  const stored = await listBackupObjects((await context.open()).store, context.signal);
  return backups.filter(({ id, remote }) => remote.id !== context.id || stored.some((each) => each.id === id));
}

/** Whether the object is gone, and no backup that is left needs it. @throws the errors of this remote's `RemoteStore` */
export async function isDeletedByOwner(
  context: RemoteContext,
  object: RemoteObject,
  cache: RunCache = new RunCache(),
): Promise<boolean> {
  const { options, signal } = context;
  if (!context.record().isReadOnly) return false;
  if (!(await isAbsent((await context.open()).store, dataKey(object.objectId), signal))) return false;
  let hasBackups = false;
  for (const remote of readRemotes(options.replication.catalog)) {
    if (remote.state === "lost" || (isRun(object) && remote.id !== context.id)) continue;
    try {
      const { store } = await options.remotes.open(remote);
      for (const { id } of await listBackupObjects(store, signal)) {
        hasBackups = true;
        const known = remote.backups.find((backup) => backup.id === id);
        if (known !== undefined && !mayRefer(known, object)) continue;
        if (await refersTo(context, { remote, id }, object, cache)) return false;
      }
    } catch (error) {
      if (remote.id === context.id) throw error;
      asExpectedError(error);
    }
  }
  return hasBackups;
}

/** A backup that is there, but cannot be read, may refer to anything. */
async function refersTo(
  { options, signal }: RemoteContext,
  { remote, id }: { readonly remote: RemoteRecord; readonly id: string },
  object: RemoteObject,
  cache: RunCache,
): Promise<boolean> {
  const { store, keys } = await options.remotes.open(remote);
  const refers = await unlessDamaged(async () => {
    const { cover, rowsIn } = await openRemoteBackup({ store, keys, id }, signal, cache);
    if (isRun(object)) return cover.runs?.some((run) => run.id === copiesOf(object.objectId)[0]) === true;
    for await (const rows of rowsIn(entryRange(object.remoteId, object.objectId))) if (rows.length > 0) return true;
    return false;
  });
  return refers ?? !(await isAbsent(store, backupKey(id), signal));
}
