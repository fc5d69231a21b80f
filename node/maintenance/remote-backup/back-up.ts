/**
 * Makes one backup on a remote, and deletes those that it supersedes. Any node may do this at any time.
 *
 *   note-backup (begin) ─► snapshot ─► write ─► read back ─► note-backup (finish) ─► delete older ─► note-backup (expire)
 *
 * The begin is committed before the snapshot is taken. An object that the snapshot refers to therefore dies at a later
 * index than the backup's, and `retire-objects` refuses it until the backup has expired. A backup expires only after it
 * has been deleted, so a restore never finds a listed backup whose objects are gone.
 */

import { readBackup } from "../../backup/read.ts";
import { writeBackup } from "../../backup/write.ts";
import { asExpectedError, DepositoError } from "../../base/errors.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { RemoteBackup, RemoteId, RemoteRecord } from "../../catalog/model/remote-types.ts";
import { overtakenBackups, readRemote } from "../../catalog/remotes/read-remotes.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import type { ProposalRequest } from "../../consensus/types.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import type { CatalogSnapshot } from "../../storage/types.ts";
import type { MaintenanceOptions } from "../options.ts";
import { backupKey, listBackupObjects, readBackupObject, writeBackupObject } from "./backup-object.ts";
import { Fingerprint } from "./fingerprint.ts";

export interface BackupOptions
  extends Pick<MaintenanceOptions, "replication" | "remotes" | "clock" | "random" | "logger"> {
  readonly snapshotCatalog: () => Promise<CatalogSnapshot>;
  /** Undefined in a cluster that serves no S3, and so seals no client's secret. */
  readonly sealedSecrets: { sealingKeys(): Promise<readonly Uint8Array[]> } | undefined;
}

export type FinishedBackup = RemoteBackup & { readonly sizeBytes: number };

interface Job extends BackupOptions {
  readonly remoteId: RemoteId;
  readonly remote: OpenRemote;
  readonly signal: AbortSignal;
}

/**
 * Resolves once the backup has been read back. It contains every change that was acknowledged before the call.
 * @throws {DepositoError} `node-busy` if the remote is being removed, or a later backup overtook this one; the errors of
 * `RemoteStore`, `requireOwner` and `propose`.
 */
export async function backUp(options: BackupOptions, remoteId: RemoteId, signal: AbortSignal): Promise<FinishedBackup> {
  const { replication, remotes, random, clock, logger } = options;
  await replication.barrier();
  const record = activeRemote(options, remoteId);
  const job = { ...options, remoteId, signal, remote: await remotes.open(record) };
  await job.remote.requireOwner(signal);
  // Failed attempts must not pile up. Only those that can never finish are deleted: any other may replace older ones.
  await expire(job, overtakenBackups(record.backups));
  const id = random.uuid();
  await note(job, { begin: { id, at: clock.wallMs() } });
  const backup = await writeAndVerify(job, listedBackup(job, id));
  await note(job, { finish: backup });
  logger.info({ remote: record.name, backup: id, sizeBytes: backup.sizeBytes }, "backed up the metadata to a remote");
  await prune(job).catch((error: unknown) => {
    signal.throwIfAborted();
    logger.warn({ remote: record.name, err: asExpectedError(error) }, "old backups stay until the next one is made");
  });
  return backup;
}

export function isFinished(backup: RemoteBackup): backup is FinishedBackup {
  return backup.sizeBytes !== undefined;
}

function activeRemote({ replication }: BackupOptions, remoteId: RemoteId): RemoteRecord {
  const record = readRemote(replication.catalog, remoteId);
  if (record?.state === "active") return record;
  throw new DepositoError("node-busy", "the remote is being removed and takes no backups: cancel the removal first");
}

function listedBackup(job: Job, id: string): RemoteBackup {
  const backup = activeRemote(job, job.remoteId).backups.find((each) => each.id === id);
  if (backup !== undefined) return backup;
  throw new DepositoError("node-busy", "a later backup has overtaken this one: see deposito remote ls");
}

async function writeAndVerify(job: Job, begun: RemoteBackup): Promise<FinishedBackup> {
  const { remote, remotes, sealedSecrets, random, signal } = job;
  const { id, at } = begun;
  const object = { store: remote.store, keys: remote.keys, id };
  const encode = (keys: readonly Uint8Array[] = []) => keys.map((key) => Buffer.from(key).toString("base64"));
  const sealingKeys = {
    clients: encode(await sealedSecrets?.sealingKeys()),
    remotes: encode((await remotes.secrets()).sealingKeys),
  };
  const view = await job.snapshotCatalog();
  let sizeBytes: number;
  try {
    const { clusterId, applied } = readMeta(view);
    const cover = { clusterId, remoteId: job.remoteId, index: applied.index, at, sealingKeys };
    sizeBytes = await writeBackupObject(object, { cover, file: writeBackup(view, new Date(at)) }, random, signal);
  } finally {
    await view.close();
  }
  const fingerprint = new Fingerprint();
  await readBackupObject(object, signal, (_, file) => readBackup(file, async (rows) => fingerprint.add(rows)));
  return { ...begun, sizeBytes, fingerprint: fingerprint.finish() };
}

/** Keeps the newest finished backups, and those that were begun after them. */
async function prune(job: Job): Promise<void> {
  const { remote, replication, remoteId, signal } = job;
  await remote.requireOwner(signal);
  const stored = await listBackupObjects(remote.store, signal);
  // After the listing, so that the catalog knows every listed backup that is wanted.
  await replication.barrier();
  const { backups, settings } = activeRemote(job, remoteId);
  const kept = new Set<RemoteBackup>(backups.filter(isFinished).slice(-Math.max(1, settings.keepBackups)));
  const superseded = backups.slice(0, backups.findLastIndex(isFinished)).filter((backup) => !kept.has(backup));
  const strays = stored.filter(({ id }) => backups.every((backup) => backup.id !== id));
  if (strays.length > 0)
    await remote.store.delete(
      strays.map(({ id }) => backupKey(id)),
      signal,
    );
  await expire(job, superseded);
}

async function expire(job: Job, backups: readonly RemoteBackup[]): Promise<void> {
  const { remote, signal } = job;
  const { store } = remote;
  if (backups.length === 0) return;
  for (const { id } of backups.filter((backup) => !isFinished(backup)))
    for (const { key, uploadId } of await store.listUploads(backupKey(id), signal))
      await store.abortUpload(key, uploadId, signal);
  await store.delete(
    backups.map(({ id }) => backupKey(id)),
    signal,
  );
  await note(job, { expire: backups.map(({ id }) => id) });
}

type Note = Omit<Extract<ProposalRequest, { readonly type: "note-backup" }>, "type" | "remoteId">;

async function note({ replication, remoteId }: Job, change: Note): Promise<void> {
  const outcome = await replication.propose({ type: "note-backup", remoteId, ...change });
  if (outcome.type === "refused") throw refusalError(outcome);
}
