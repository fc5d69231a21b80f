/**
 * Deletes on a mirror what the backup's log has freed: first covers, then objects.
 *
 * The log frees an object only after every backup that needs it. So once a mirror has no cover but those that the
 * backup still lists, an object without a row is of no use there. A cover that the mirror's row does not list may be
 * the work of this cluster's predecessor or future, and may need any object. Nothing goes while there is one.
 */

import { unthrottled } from "../../base/flow/background-throttle.ts";
import type { MirrorId, ObjectId } from "../../catalog/model/remote-types.ts";
import { isWhole } from "../../catalog/remotes/backups.ts";
import { type FoundMirror, readMirror } from "../../catalog/remotes/mirrors.ts";
import { readObject } from "../../catalog/remotes/read-remotes.ts";
import { backupKey, listBackupObjects, type StoredBackup } from "../../remote/backups/backup-object.ts";
import { dataKey, dataPrefix, keyChainKey, listObjects, ownerKey } from "../../remote/layout.ts";
import type { RemoteStore } from "../../remote/types.ts";
import { listUploads } from "../../remote/upload-stream.ts";
import { maxSuspects } from "../confirm-unused.ts";
import type { MaintenanceOptions } from "../options.ts";
import { RemoteContext } from "../remote/context.ts";
import { type PrunedPage, type PruneRequest, timeOf } from "../remote/prune.ts";
import { idInKey } from "../remote/unknown.ts";
import { requireUnshared, sharedUpTo } from "../remote-ownership.ts";
import { differences } from "./compare.ts";
import { noteMirror, openOwnedMirror, requireMirror } from "./open-mirror.ts";

function knownIds({ mirror }: FoundMirror): readonly string[] {
  return [...mirror.backups.map(({ id }) => id), ...mirror.pendingIds];
}

/** The covers that the mirror may have, and that the backup has expired. */
export function expiredIds(found: FoundMirror): readonly string[] {
  const listed = new Set(found.backup.backups.map(({ id }) => id));
  return knownIds(found).filter((id) => !listed.has(id));
}

/** The mirror keeps its whole backups until it has one that stays, and its undamaged ones likewise. */
export function mayPrune(context: RemoteContext, id: MirrorId): boolean {
  const found = requireMirror(context, id);
  const whole = found.mirror.backups.filter(isWhole);
  const expired = expiredIds(found);
  const keepsOne = (backups: typeof whole) => backups.length === 0 || backups.some(({ id }) => !expired.includes(id));
  return (
    sharedUpTo(context.options, context.id) === undefined &&
    found.mirror.unknownBackups === undefined &&
    keepsOne(whole) &&
    keepsOne(whole.filter(({ hasDamage }) => !hasDamage))
  );
}

interface Survey {
  readonly stored: readonly StoredBackup[];
  readonly unknown: readonly StoredBackup[];
  /** The backups that count as copied, and are not there. Objects may have gone with them. */
  readonly absentIds: readonly string[];
}

/** The covers that neither the mirror's row nor the backup's lists. */
export function unknownCovers(found: FoundMirror, stored: readonly StoredBackup[]): readonly StoredBackup[] {
  const known = new Set([...knownIds(found), ...found.backup.backups.map((each) => each.id)]);
  return stored.filter((each) => !known.has(each.id));
}

/** Compares the covers with the mirror's row, and records the extra ones. Only the job that copies may record a loss. */
export async function surveyCovers(context: RemoteContext, id: MirrorId, store: RemoteStore): Promise<Survey> {
  const { backups: expected } = requireMirror(context, id).mirror;
  const stored = await listBackupObjects(store, context.signal);
  await context.barrier();
  const found = requireMirror(context, id);
  const unknown = unknownCovers(found, stored);
  // A restored catalog does not know of the last rounds, and the backup may expire those covers before they are sent again.
  const begun = stored
    .filter((each) => !unknown.includes(each) && !knownIds(found).includes(each.id))
    .map((each) => each.id);
  const absent = expected.filter((each) => !stored.some((cover) => cover.id === each.id && !cover.isArchived));
  if (begun.length > 0 || unknown.length !== (found.mirror.unknownBackups ?? 0))
    await noteMirror(context, id, { begun, unknownBackups: unknown.length });
  return { stored, unknown, absentIds: absent.map((each) => each.id) };
}

/** Lists the first objects that have no row, and confirms that. No backup that is listed from now on needs them. */
export async function findSurplus(context: RemoteContext, store: RemoteStore): Promise<readonly ObjectId[]> {
  const suspects: ObjectId[] = [];
  for await (const difference of differences(context, store))
    if (difference.type === "surplus" && suspects.push(difference.objectId) >= maxSuspects) break;
  return await context.confirmUnused(suspects, (view, id) => readObject(view, context.id, id) === undefined);
}

/**
 * Deletes the covers `ids`, and then `surplus`, which was found before those had expired or with them. Returns false if
 * it may not. @throws the errors of both stores and of `propose`
 */
export async function deleteFreed(
  context: RemoteContext,
  id: MirrorId,
  { ids, surplus }: { readonly ids: readonly string[]; readonly surplus: readonly ObjectId[] },
): Promise<boolean> {
  const { signal } = context;
  if (!mayPrune(context, id)) return false;
  if (ids.length + surplus.length === 0) return true;
  const { store } = (await openOwnedMirror(context, id)).remote;
  const { stored } = await surveyCovers(context, id, store);
  if (!mayPrune(context, id)) return false;
  // After a loss no backup counts, but those that are there are still the best that the mirror has.
  const { backup, mirror } = requireMirror(context, id);
  const awaitsPoint = backup.backups.some(isWhole) && !mirror.backups.some(isWhole);
  if (awaitsPoint && stored.some((cover) => ids.includes(cover.id))) return false;
  if (ids.length > 0) {
    await store.delete(ids.map(backupKey), signal);
    await noteMirror(context, id, { deleted: ids });
  }
  await store.delete(surplus.map(dataKey), signal);
  return true;
}

/** Aborts the uploads of objects that the log has freed, and those that a former backup had under way. */
export async function abortAbandoned(context: RemoteContext, store: RemoteStore): Promise<void> {
  for (const { key, uploadId } of await listUploads(store, dataPrefix, context.signal)) {
    const objectId = idInKey(dataPrefix, key);
    if (objectId !== undefined && context.object(objectId)?.state !== "stored")
      await store.abortUpload(key, uploadId, context.signal);
  }
}

/** Deletes all that this cluster has put there, for `remote remove --delete`. Unknown backups stay, with all objects. */
export async function emptyMirror(context: RemoteContext, id: MirrorId): Promise<void> {
  const { signal } = context;
  const { store } = (await openOwnedMirror(context, id)).remote;
  requireUnshared(context.options, context.id);
  const { unknown } = await surveyCovers(context, id, store);
  const isEmptying = () => readMirror(context.options.replication.catalog, id)?.mirror.state === "emptying";
  if (!isEmptying()) return;
  const ids = knownIds(requireMirror(context, id));
  await noteMirror(context, id, { hasLoss: true });
  await store.delete(ids.map(backupKey), signal);
  for await (const objects of unknown.length === 0 ? listObjects(store, dataPrefix, signal) : []) {
    if (!isEmptying()) return;
    await store.delete(
      objects.flatMap(({ key }) => (idInKey(dataPrefix, key) === undefined ? [] : key)),
      signal,
    );
  }
  for (const { key, uploadId } of await listUploads(store, dataPrefix, signal))
    await store.abortUpload(key, uploadId, signal);
  if (unknown.length === 0) await store.delete([ownerKey, keyChainKey], signal);
  // Applying the command stops this job, so the outcome is awaited without its signal.
  await context.options.replication.propose({ type: "note-mirror", mirrorId: id, step: "forget" });
}

/** Deletes the unknown covers, for `remote prune`. The leader then deletes the objects that only they needed. */
export async function pruneMirror(
  options: MaintenanceOptions,
  { backup, mirror: { id, name } }: FoundMirror,
  { isDryRun, signal }: PruneRequest,
): Promise<PrunedPage> {
  const context = new RemoteContext(options, { ...backup, name }, signal);
  const { remote } = await openOwnedMirror(context, id);
  const { unknown } = await surveyCovers(context, id, remote.store);
  const backups = [];
  for (const each of unknown) backups.push({ ...each, at: await timeOf(remote, each.id, signal) });
  if (!isDryRun && unknown.length > 0) {
    requireUnshared(context.options, context.id);
    const confirmed = await context.confirmUnused(
      unknown,
      (view, cover) => {
        const found = readMirror(view, id);
        return found !== undefined && !knownIds(found).includes(cover.id);
      },
      unthrottled,
    );
    await remote.store.delete(
      confirmed.map(({ key }) => key),
      signal,
    );
    await surveyCovers(context, id, remote.store);
  }
  return { backups, objects: 0, bytes: 0, keptFor: [], next: undefined };
}
