/** Copies covers and runs between a backup and its mirror. They are sealed streams, so they need no catalog to be checked. */

import type { ObjectId } from "../../catalog/model/remote-types.ts";
import { checkedStream } from "../format/sealed-stream.ts";
import type { OpenRemote } from "../open-remote.ts";
import { abortUploads, uploadStream } from "../upload-stream.ts";
import { type BackupCover, backupKey, isBackupDamage, readTwice } from "./backup-object.ts";
import { openRemoteBackup } from "./open-backup.ts";
import { copiesOf, repairCopy, verifyCopy } from "./runs.ts";

type Store = Pick<OpenRemote, "store" | "keys">;

interface Stores {
  readonly source: Store;
  readonly target: Store;
}

/** `sizeBytes` is 0 if it is not known. @throws {DepositoError} the errors of `RemoteStore`; damage if neither copy is intact */
export async function copyRun(
  { source, target }: Stores,
  copy: ObjectId,
  sizeBytes: number,
  signal: AbortSignal,
): Promise<void> {
  const from = (id: ObjectId) =>
    readTwice(async () => {
      const intact = { store: source.store, id, sizeBytes: sizeBytes || (await verifyCopy(source, id, signal)) };
      await repairCopy(target, copy, intact, signal);
    });
  await from(copy).catch((error: unknown) => {
    if (!isBackupDamage(error)) throw error;
    return from(copiesOf(copy).find((id) => id !== copy) ?? copy);
  });
}

/** Returns the cover as the target has it. @throws {DepositoError} the errors of `RemoteStore` */
export async function copyCover(
  { source, target, id }: Stores & { readonly id: string },
  signal: AbortSignal,
): Promise<BackupCover> {
  const key = backupKey(id);
  return await readTwice(async () => {
    const bytes = checkedStream(source.keys, key, source.store.get(key, undefined, signal));
    await uploadStream(target.store, [key], bytes, signal).catch(async (error: unknown) => {
      if (isBackupDamage(error)) await abortUploads(target.store, key, signal);
      throw error;
    });
    const { cover, read } = await openRemoteBackup({ store: target.store, keys: target.keys, id }, signal);
    if (cover.runs === undefined) await read(async () => undefined);
    return cover;
  });
}

/** Writes the runs that the target lacks or has damaged, and then the cover. @throws {DepositoError} as `copyRun` */
export async function copyBackup(backup: Stores & { readonly id: string }, signal: AbortSignal): Promise<void> {
  const { source, target, id } = backup;
  const { cover } = await readTwice(() => openRemoteBackup({ store: source.store, keys: source.keys, id }, signal));
  for (const run of cover.runs ?? [])
    for (const copy of copiesOf(run.id))
      await verifyCopy(target, copy, signal).catch((error: unknown) => {
        if (!isBackupDamage(error)) throw error;
        return copyRun(backup, copy, run.sizeBytes, signal);
      });
  await copyCover(backup, signal);
}
