/**
 * Deletes the objects and multipart uploads under `data/` that have no row, such as a deposed leader's late PUT.
 *
 * A row is committed before the first byte is sent. So a name that was listed, and has no row after a later read
 * barrier, never gets one. The exception is a cluster that was restored from a backup: it lacks the rows of the objects
 * that were written later, and a newer backup of the earlier cluster may need those.
 */

import { parseBlobId } from "../../base/ids.ts";
import type { ObjectId } from "../../catalog/model/remote-types.ts";
import { backupsPrefix, dataKey, dataPrefix, listObjects } from "../../remote/layout.ts";
import type { RemoteContext } from "./context.ts";

/** Returns the step of the periodic job. */
export function orphanSweep(context: RemoteContext): () => Promise<number> {
  let isFirst = true;
  return async () => {
    // An operator who has restored the wrong backup gets time to notice.
    const waits = isFirst && context.record().takeOverFrom !== undefined;
    isFirst = false;
    if (context.isActive && !waits) await deleteOrphans(context);
    return context.tuning.listEveryMs;
  };
}

export async function deleteOrphans(context: RemoteContext): Promise<void> {
  const { signal } = context;
  const { store } = await context.open();
  let lacksObject: boolean | undefined;
  for await (const objects of listObjects(store, dataPrefix, signal)) {
    const orphans = await withoutRow(context, objects);
    if (orphans.length === 0) continue;
    lacksObject ??= await lacksLiveObject(context);
    if (lacksObject || (await hasNewerBackup(context))) return;
    const keys = orphans.map(({ key }) => key);
    await (await context.openForDeleting()).store.delete(keys, signal);
    context.logger.info({ objects: keys.length }, "deleted objects on the remote that the catalog does not list");
  }
  const uploads = await withoutRow(context, await store.listUploads(dataPrefix, signal));
  if (uploads.length > 0) {
    const owned = await context.openForDeleting();
    for (const { key, uploadId } of uploads) await owned.store.abortUpload(key, uploadId, signal);
  }
}

/** The id in a key that this cluster could have written under `prefix`. Anything else is somebody else's. */
export function idInKey(prefix: string, key: string): ObjectId | undefined {
  // Objects, backups and blobs all have a UUID v4.
  const id: string | undefined = key.startsWith(prefix) ? parseBlobId(key.slice(prefix.length)) : undefined;
  return id as ObjectId | undefined;
}

async function withoutRow<Listed extends { readonly key: string }>(
  context: RemoteContext,
  listed: readonly Listed[],
): Promise<readonly Listed[]> {
  const lacksRow = ({ key }: Listed) => {
    const objectId = idInKey(dataPrefix, key);
    return objectId !== undefined && context.object(objectId) === undefined;
  };
  const suspects = listed.filter(lacksRow);
  if (suspects.length === 0) return [];
  await context.barrier();
  return suspects.filter(lacksRow);
}

/** Whether an object that a file refers to is gone. An object without a row may then be its repack, and the only copy. */
async function lacksLiveObject(context: RemoteContext): Promise<boolean> {
  const { store } = await context.open();
  let listed = new Set<string>();
  let previous: string | undefined;
  // Rows and keys have the same order, so one listing serves many rows.
  for await (const objects of context.objects())
    for (const { objectId, liveBlobs } of objects) {
      const key = dataKey(objectId);
      if (liveBlobs > 0 && !listed.has(key)) {
        listed = new Set((await store.list(dataPrefix, previous, context.signal)).objects.map((each) => each.key));
        if (!listed.has(key) && (await store.list(key, undefined, context.signal)).objects.length === 0) return true;
      }
      previous = key;
    }
  return false;
}

/** Whether the remote has a backup that is newer than the one this cluster was restored from, or that it does not know. */
async function hasNewerBackup(context: RemoteContext): Promise<boolean> {
  if (context.record().backups.some(({ index }) => index === 0)) return true;
  for await (const objects of listObjects((await context.open()).store, backupsPrefix, context.signal)) {
    const known = new Set<string>(context.record().backups.map(({ id }) => id));
    const ids = objects.flatMap(({ key }) => idInKey(backupsPrefix, key) ?? []);
    if (ids.some((id) => !known.has(id))) return true;
  }
  return false;
}
