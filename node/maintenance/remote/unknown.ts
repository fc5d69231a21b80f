/**
 * Finds what lies on a remote without being in the catalog. Nothing is deleted for that reason: it may be the work of a
 * copy of this cluster, of its predecessor, or of its own future before a rollback. Only `prune.ts` deletes it,
 * or `unknown-points.ts` once the history has passed.
 *
 * A name is committed before its first byte is sent, and forgotten after its deletion. So it is unknown if the catalog
 * lacks it after a read barrier, and the remote still lists it after that.
 */

import { DepositoError } from "../../base/errors.ts";
import { parseBlobId } from "../../base/ids.ts";
import type { ObjectId, RemoteId, RemoteObject } from "../../catalog/model/remote-types.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { readMirror } from "../../catalog/remotes/mirrors.ts";
import { readObject, readRemote, readRemotes } from "../../catalog/remotes/read-remotes.ts";
import { backupKey, listBackupObjects, type StoredBackup } from "../../remote/backups/backup-object.ts";
import { backupsPrefix, dataPrefix } from "../../remote/layout.ts";
import type { ListedUpload, ObjectPage, RemoteStore } from "../../remote/types.ts";
import { listUploads } from "../../remote/upload-stream.ts";
import { RemoteContext } from "./context.ts";

/** The id in a key that a cluster could have written under `prefix`. Anything else is somebody else's. */
export function idInKey(prefix: string, key: string): ObjectId | undefined {
  // Objects, backups and blobs all have a UUID v4.
  const id: string | undefined = key.startsWith(prefix) ? parseBlobId(key.slice(prefix.length)) : undefined;
  return id as ObjectId | undefined;
}

/** `listed` is the page of `data/` that follows `after`. */
export function unknownObjects(
  context: RemoteContext,
  store: RemoteStore,
  { listed, after }: { readonly listed: ObjectPage["objects"]; readonly after: string | undefined },
): Promise<ObjectPage["objects"]> {
  return confirm(context, listed, async () => (await store.list(dataPrefix, after, context.signal)).objects);
}

export async function unknownUploads(context: RemoteContext, store: RemoteStore): Promise<readonly ListedUpload[]> {
  const list = () => listUploads(store, dataPrefix, context.signal);
  return await confirm(context, await list(), list);
}

export async function unknownBackups(context: RemoteContext, store: RemoteStore): Promise<readonly StoredBackup[]> {
  const list = () => listBackupObjects(store, context.signal);
  return await confirm(context, await list(), list);
}

/** Unknown backups on a remote, which may need the objects on any remote that were stored up to a log entry. */
export interface Hold {
  readonly name: string;
  readonly upTo: number;
}

/** The holds as the last inventories and take-overs left them. */
export function storedHolds({ options }: RemoteContext): readonly Hold[] {
  return readRemotes(options.replication.catalog).flatMap(({ name, state, heldUpTo }) =>
    state === "lost" || heldUpTo === undefined ? [] : { name, upTo: heldUpTo },
  );
}

/**
 * Lists every remote's backups anew, as each deletion must.
 * @throws {DepositoError} if a remote does not answer, with its name
 */
export async function currentHolds({ options, signal }: RemoteContext): Promise<readonly Hold[]> {
  const holds: Hold[] = [];
  for (const record of readRemotes(options.replication.catalog).filter(({ state }) => state !== "lost")) {
    const { name } = record;
    const context = new RemoteContext(options, record, signal);
    try {
      const backups = await unknownBackups(context, (await context.open()).store);
      if (backups.length > 0) holds.push({ name, upTo: context.record().heldUpTo ?? Number.POSITIVE_INFINITY });
    } catch (cause) {
      if (!(cause instanceof DepositoError)) throw cause;
      throw new DepositoError(
        cause.code,
        `nothing is deleted until the backups on ${name} are listed: ${cause.message}`,
        { cause },
      );
    }
  }
  return holds;
}

export function isHeld(holds: readonly Hold[], { storedAtIndex }: Pick<RemoteObject, "storedAtIndex">): boolean {
  return holds.some(({ upTo }) => (storedAtIndex ?? 0) <= upTo);
}

/** Whether the key is of an object or a backup that that no row of this store has. A mirror may have any point of the backup. */
export function isUnknownKey(view: CatalogView, id: RemoteId, key: string): boolean {
  const objectId = idInKey(dataPrefix, key);
  if (objectId !== undefined) return readObject(view, id, objectId) === undefined;
  if (!key.startsWith(backupsPrefix)) return false;
  const { backup = readRemote(view, id), mirror } = readMirror(view, id) ?? {};
  if (backup === undefined) return false;
  const listed = [...backup.backups, ...(mirror?.backups ?? [])].map((each) => each.id);
  return [...listed, ...(mirror?.pendingIds ?? [])].every((each) => backupKey(each) !== key);
}

async function confirm<Listed extends { readonly key: string }>(
  context: RemoteContext,
  listed: readonly Listed[],
  listAgain: () => Promise<readonly Listed[]>,
): Promise<readonly Listed[]> {
  const isUnknown = ({ key }: Listed) => isUnknownKey(context.options.replication.catalog, context.id, key);
  const suspects = listed.filter(isUnknown);
  if (suspects.length === 0) return [];
  await context.barrier();
  const unknown = suspects.filter(isUnknown);
  const remaining = new Set((await listAgain()).map(({ key }) => key));
  return unknown.filter(({ key }) => remaining.has(key));
}
