/**
 * Finishes the removal of a remote once no file refers to it: deletes its backups, its objects and its `owner`, and
 * forgets it. Each step can be repeated, and the operator may cancel the removal between any two.
 */

import { hasCode } from "../../base/errors.ts";
import { countRemoteFiles } from "../../catalog/remotes/read-remotes.ts";
import { backupsPrefix, listObjects } from "../../remote/layout.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import type { RemoteContext } from "./context.ts";
import type { ObjectCollector } from "./object-collector.ts";
import { deleteOrphans, idInKey } from "./orphans.ts";

export function isDrained(context: RemoteContext): boolean {
  return context.record().state === "draining" && countRemoteFiles(context.totals()) === 0;
}

export async function finishDrain(context: RemoteContext, collector: ObjectCollector): Promise<void> {
  const remoteId = context.id;
  const owned = await openIfOwned(context);
  await context.barrier();
  if (!isDrained(context)) return;
  const expire = context.record().backups.map(({ id }) => id);
  if (owned !== undefined) await deleteBackups(context, owned, expire);
  if (!isDrained(context)) return;
  if (expire.length > 0) await context.propose({ type: "note-backup", remoteId, expire });
  await collector.collectAll({ keepsBytes: owned === undefined });
  if (owned !== undefined) await deleteOrphans(context);
  if (!isDrained(context) || context.totals().objects > 0) return;
  await owned?.releaseOwner(context.signal);
  if (!isDrained(context)) return;
  // Applying the command stops this job, so the outcome is awaited without its signal.
  const outcome = await context.options.replication.propose({ type: "forget-remote", remoteId, acceptLoss: false });
  if (outcome.type === "done") context.logger.info({ isEmptied: owned !== undefined }, "removed a drained remote");
}

/** Undefined if another cluster has taken the remote over. Its content is then that cluster's, and stays. */
async function openIfOwned(context: RemoteContext): Promise<OpenRemote | undefined> {
  try {
    return await context.openForDeleting();
  } catch (error) {
    if (hasCode(error, "remote-foreign")) return undefined;
    throw error;
  }
}

async function deleteBackups(context: RemoteContext, { store }: OpenRemote, ids: readonly string[]): Promise<void> {
  const { signal } = context;
  const unfinished = context.record().backups.filter(({ sizeBytes }) => sizeBytes === undefined);
  for (const { id } of unfinished)
    for (const { key, uploadId } of await store.listUploads(backupsPrefix + id, signal))
      await store.abortUpload(key, uploadId, signal);
  const keys = new Set(ids.map((id) => backupsPrefix + id));
  for await (const objects of listObjects(store, backupsPrefix, signal, 10))
    for (const { key } of objects) if (idInKey(backupsPrefix, key) !== undefined) keys.add(key);
  // The listing may include a backup that was made after a cancellation.
  await context.barrier();
  if (isDrained(context)) await store.delete([...keys], signal);
}
