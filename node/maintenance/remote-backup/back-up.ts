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
import { asExpectedError, DepositoError, hasCode } from "../../base/errors.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import type { RemoteBackup, RemoteId, RemoteRecord } from "../../catalog/model/remote-types.ts";
import type { BackupContents } from "../../catalog/remotes/backup-contents.ts";
import { isDrained, overtakenBackups, readRemote, readRemotes } from "../../catalog/remotes/read-remotes.ts";
import { lostKeyIds, readClusterKeys } from "../../catalog/tables/cluster-keys.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import type { ProposalRequest } from "../../consensus/types.ts";
import { sequenceOf } from "../../remote/marks.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import { freeReserve } from "../../remote/reserve-objects.ts";
import type { RemoteStore } from "../../remote/types.ts";
import type { CatalogSnapshot } from "../../storage/types.ts";
import type { MaintenanceOptions } from "../options.ts";
import { openOwned, sharedUpTo } from "../remote/ownership.ts";
import { listUploads } from "../remote/unknown.ts";
import { backupKey, readBackupObject, writeBackupObject } from "./backup-object.ts";
import { ContentsCounter } from "./count-contents.ts";
import { Fingerprint } from "./fingerprint.ts";

export interface BackupOptions
  extends Pick<MaintenanceOptions, "replication" | "remotes" | "clock" | "random" | "logger"> {
  readonly snapshotCatalog: () => Promise<CatalogSnapshot>;
  /** Undefined in a cluster that serves no S3, and so seals no client's secret. */
  readonly sealedSecrets: { sealingKeys(): Promise<readonly Uint8Array[]> } | undefined;
}

export type FinishedBackup = RemoteBackup & { readonly sizeBytes: number };

interface WrittenBackup {
  readonly backup: FinishedBackup;
  readonly contents: BackupContents;
}

interface Job extends BackupOptions {
  readonly remoteId: RemoteId;
  readonly remote: OpenRemote;
  readonly signal: AbortSignal;
}

/**
 * Resolves once the backup has been read back. It contains every change that was acknowledged before the call.
 * @throws {DepositoError} `node-busy` if the remote is being removed, or a later backup overtook this one; the errors of
 * `RemoteStore`, `openOwned` and `propose`.
 */
export async function backUp(options: BackupOptions, remoteId: RemoteId, signal: AbortSignal): Promise<FinishedBackup> {
  const { replication, random, clock, logger } = options;
  await replication.barrier();
  const record = activeRemote(options, remoteId);
  const job = { ...options, remoteId, signal, remote: await openOwned(options, remoteId, signal) };
  // Failed attempts must not pile up. Only those that can never finish are deleted: any other may replace older ones.
  await expire(job, overtakenBackups(record.backups));
  const tolerate = (error: unknown) => {
    signal.throwIfAborted();
    logger.warn({ remote: record.name, err: asExpectedError(error) }, "old backups stay until the next one is made");
  };
  // Those that had to stay for a copy may have filled the list, which then takes no new backup.
  await expireSuperseded(job).catch(tolerate);
  const id = random.uuid();
  await note(job, { begin: { id, at: clock.wallMs() } });
  const { backup, contents } = await writeMakingRoom(job, id);
  await note(job, { finish: backup, ...(storesContents(job) && { contents }) });
  logger.info({ remote: record.name, backup: id, sizeBytes: backup.sizeBytes }, "backed up the metadata to a remote");
  await openOwned(job, remoteId, signal)
    .then(() => expireSuperseded(job))
    .catch(tolerate);
  return backup;
}

export function storesContents({ replication }: BackupOptions): boolean {
  return hasFeature(readLevel(replication.catalog), "backupContents");
}

export function isFinished(backup: RemoteBackup): backup is FinishedBackup {
  return backup.sizeBytes !== undefined;
}

/** The finished backups that no newer ones have replaced, oldest first. */
export function retainedBackups({ backups, settings }: RemoteRecord): readonly FinishedBackup[] {
  return backups.filter(isFinished).slice(-Math.max(1, settings.keepBackups));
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

async function writeAndVerify(job: Job, begun: RemoteBackup): Promise<WrittenBackup> {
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
  let counter: ContentsCounter;
  try {
    const { clusterId, applied } = readMeta(view);
    const record = readRemote(view, job.remoteId);
    const mark = sequenceOf(record?.mark?.name);
    const previousAt = record?.backups.findLast(isFinished)?.at ?? at;
    const lostKeys = lostKeyIds(readClusterKeys(view));
    counter = new ContentsCounter({ backupId: id, previousAt }, readRemotes(view).length, lostKeys);
    const drainedRemotes = readRemotes(view).flatMap((each) => (isDrained(view, each) ? each.id : []));
    // Read after the snapshot, so that they open whatever it holds.
    const keys = { sealingKeys, encryptedRemoteKeys: encode(remotes.encryptionKeys()) };
    const cover = { clusterId, remoteId: job.remoteId, index: applied.index, at, mark, drainedRemotes, ...keys };
    sizeBytes = await writeBackupObject(object, { cover, file: writeBackup(view, new Date(at)) }, random, signal);
  } finally {
    await view.close();
  }
  const fingerprint = new Fingerprint();
  await readBackupObject(object, signal, (_, file) =>
    readBackup(file, async (rows) => {
      fingerprint.add(rows);
      counter.add(rows);
    }),
  );
  return { backup: { ...begun, sizeBytes, fingerprint: fingerprint.finish() }, contents: counter.finish() };
}

/** Makes room on a full remote: first the reserve, then the oldest backups. The newest one always stays. */
async function writeMakingRoom(job: Job, id: string): Promise<WrittenBackup> {
  const { remote, signal } = job;
  let isReserveFreed = false;
  for (;;)
    try {
      return await writeAndVerify(job, listedBackup(job, id));
    } catch (error) {
      if (!hasCode(error, "remote-full")) throw error;
      await openOwned(job, job.remoteId, signal);
      await abortUploads(remote.store, id, signal);
      if (!isReserveFreed) {
        await freeReserve(remote.store, signal);
        isReserveFreed = true;
        continue;
      }
      const { backups } = activeRemote(job, job.remoteId);
      const [oldest] = unshared(job, backups.slice(0, Math.max(0, backups.findLastIndex(isFinished))));
      if (oldest === undefined) throw error;
      await expire(job, [oldest]);
    }
}

/** Keeps the newest finished backups, and those that were begun after them. Unknown ones stay too. */
async function expireSuperseded(job: Job): Promise<void> {
  const record = activeRemote(job, job.remoteId);
  const { backups } = record;
  const kept = new Set<RemoteBackup>(retainedBackups(record));
  await expire(
    job,
    backups.slice(0, Math.max(0, backups.findLastIndex(isFinished))).filter((backup) => !kept.has(backup)),
  );
}

/** Leaves out the backups that a copy of this cluster may count on. */
function unshared(job: Job, backups: readonly RemoteBackup[]): readonly RemoteBackup[] {
  const upTo = sharedUpTo(job, job.remoteId);
  return backups.filter(({ index }) => upTo === undefined || index > upTo);
}

async function expire(job: Job, superseded: readonly RemoteBackup[]): Promise<void> {
  const backups = unshared(job, superseded);
  if (backups.length === 0) return;
  await deleteBackups(job.remote.store, backups, job.signal);
  await note(job, { expire: backups.map(({ id }) => id) });
}

export async function deleteBackups(
  store: RemoteStore,
  backups: readonly RemoteBackup[],
  signal: AbortSignal,
): Promise<void> {
  for (const { id } of backups.filter((backup) => !isFinished(backup))) await abortUploads(store, id, signal);
  await store.delete(
    backups.map(({ id }) => backupKey(id)),
    signal,
  );
}

async function abortUploads(store: RemoteStore, id: string, signal: AbortSignal): Promise<void> {
  for (const { key, uploadId } of await listUploads(store, backupKey(id), signal))
    await store.abortUpload(key, uploadId, signal);
}

type Note = Omit<Extract<ProposalRequest, { readonly type: "note-backup" }>, "type" | "remoteId">;

async function note({ replication, remoteId }: Job, change: Note): Promise<void> {
  const outcome = await replication.propose({ type: "note-backup", remoteId, ...change });
  if (outcome.type === "refused") throw refusalError(outcome);
}
