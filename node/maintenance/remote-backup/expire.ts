/**
 * Deletes backups. A backup leaves the catalog only after it has left the remote, so a restore never finds one whose
 * objects are gone. Garbage collection then takes the runs and the objects that no other backup needs.
 */

import { unlessAborted } from "../../base/flow/abort.ts";
import type { CommandOf } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { RemoteBackup, RemoteId, RemoteRecord } from "../../catalog/model/remote-types.ts";
import { isFinished } from "../../catalog/remotes/backups.ts";
import { backupKey } from "../../remote/backups/backup-object.ts";
import type { RemoteStore } from "../../remote/types.ts";
import { abortUploads } from "../../remote/upload-stream.ts";
import type { MaintenanceOptions } from "../options.ts";
import { openOwned, requireRemote, sharedUpTo } from "../remote-ownership.ts";
import { readRenewalMs } from "./retention.ts";

type Options = Pick<MaintenanceOptions, "replication" | "remotes">;
type Note = Omit<CommandOf<"note-backup">, "type" | "remoteId">;

/** @throws {DepositoError} if the note is refused; the errors of `propose` */
export async function noteBackup({ replication }: Options, remoteId: RemoteId, note: Note): Promise<void> {
  const outcome = await replication.propose({ type: "note-backup", remoteId, ...note });
  if (outcome.type === "refused") throw refusalError(outcome);
}

/** Keeps a point for a day. A reader calls it before each request to the remote. @throws as `noteBackup` */
export async function notePointRead(
  options: Options & Pick<MaintenanceOptions, "clock">,
  remoteId: RemoteId,
  { id, lastRead }: RemoteBackup,
): Promise<void> {
  const at = options.clock.wallMs();
  if (lastRead !== undefined && Math.abs(at - lastRead.at) < readRenewalMs) return;
  await noteBackup(options, remoteId, { read: { id, at } });
}

/**
 * Deletes the backups that `select` chooses, except those that a copy of this cluster may count on, and returns them.
 * Without any, it sends no request.
 * @throws {DepositoError} the errors of `openOwned`, `RemoteStore` and `propose`
 */
export async function expireBackups(
  options: Options,
  remoteId: RemoteId,
  select: (record: RemoteRecord) => readonly RemoteBackup[],
  signal: AbortSignal,
): Promise<readonly RemoteBackup[]> {
  const unshared = () => {
    const upTo = sharedUpTo(options, remoteId);
    return select(requireRemote(options, remoteId)).filter(({ index }) => upTo === undefined || index > upTo);
  };
  if (unshared().length === 0) return [];
  const { store } = await openOwned(options, remoteId, signal);
  // A deposed leader may not know that the history has been lengthened.
  await unlessAborted(signal, options.replication.barrier());
  const backups = unshared();
  if (backups.length === 0) return [];
  await deleteBackups(store, backups, signal);
  await noteBackup(options, remoteId, { expire: backups.map(({ id }) => id) });
  return backups;
}

export async function deleteBackups(
  store: RemoteStore,
  backups: readonly RemoteBackup[],
  signal: AbortSignal,
): Promise<void> {
  for (const { id } of backups.filter((backup) => !isFinished(backup)))
    await abortUploads(store, backupKey(id), signal);
  await store.delete(
    backups.map(({ id }) => backupKey(id)),
    signal,
  );
}
