/**
 * Makes one backup on a remote, and deletes those that it supersedes. Any node may do this at any time.
 *
 *   note-backup (begin) ─► snapshot ─► run ─► cover ─► note-backup (finish) ─► delete older ─► note-backup (expire)
 *
 * The begin is committed before the snapshot is taken. An object that the snapshot refers to therefore dies at a later
 * index than the backup's, and `retire-objects` refuses it until the backup has expired.
 */

import { asExpectedError, DepositoError } from "../../base/errors.ts";
import { refuseUncheckedRemote } from "../../catalog/apply/prechecks.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import {
  maxRemoteBackups,
  type RemoteId,
  type RemoteRecord,
  type RemoteTask,
} from "../../catalog/model/remote-types.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { type FinishedBackup, isPoint, overtakenBackups } from "../../catalog/remotes/backups.ts";
import { readRemote, readRemoteScanDue, readRemotes } from "../../catalog/remotes/read-remotes.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import { readFileByBlob } from "../../catalog/tables/read-rows.ts";
import { copiesOf } from "../../remote/backups/runs.ts";
import { openProbed, requireRemote } from "../remote-ownership.ts";
import { defaultRemoteTuning } from "../remote-tuning.ts";
import { AwaitedBlobs } from "./awaited-blobs.ts";
import { Chain } from "./chain.ts";
import { ComingPoint } from "./coming-point.ts";
import { expireBackups, noteBackup } from "./expire.ts";
import { fingerprintOf } from "./fingerprint.ts";
import { supersededBackups } from "./retention.ts";
import {
  type BackupJob,
  type BackupOptions,
  coverOf,
  listedBackup,
  saveCover,
  saveRun,
  summarize,
} from "./write-backup.ts";

export interface MadeBackup {
  readonly backup: FinishedBackup;
  /** The size of the metadata that it has added to the remote. */
  readonly sentBytes: number;
  /** Set if the backup is awaited. The caller must complete or close it. */
  readonly coming?: ComingPoint | undefined;
}

/**
 * Resolves once the backup has been read back. It contains every change that was acknowledged before the call. Only the
 * leader may set `awaitsUploads`.
 * @throws {DepositoError} `node-busy` if the remote is being removed or awaits an inventory, or a later backup overtook
 * this one; the errors of `RemoteStore`, `openProbed` and `propose`.
 */
export function backUp(
  options: BackupOptions,
  remoteId: RemoteId,
  signal: AbortSignal,
  { awaitsUploads = false } = {},
): Promise<MadeBackup> {
  const { replication, backupMemory, random, clock, logger } = options;
  return backupMemory.inTurn(remoteId, signal, async () => {
    await replication.barrier();
    const record = readRemote(replication.catalog, remoteId);
    if (record?.state !== "active")
      throw new DepositoError(
        "node-busy",
        "the remote is being removed and takes no backups: cancel the removal first",
      );
    // The catalog would refuse too. But each attempt would cost a mark, and its probe would hide a failing inventory.
    if (record.uncheckedSince !== undefined) throw refusalError(refuseUncheckedRemote(record.name));
    const remote = await openProbed(options, remoteId, signal);
    const expireSuperseded = () =>
      expireBackups(options, remoteId, (current) => supersededBackups(current, clock.wallMs()), signal).catch(
        (error: unknown) => {
          if (!signal.aborted)
            logger.warn({ remote: record.name, err: asExpectedError(error) }, "could not delete old backups");
        },
      );
    // Failed attempts must not pile up.
    await expireBackups(options, remoteId, ({ backups }) => overtakenBackups(backups), signal);
    // Those that had to stay for a copy may have filled the list, which then takes no new backup.
    if (record.backups.length >= maxRemoteBackups) await expireSuperseded();
    const job = { ...options, remoteId, name: record.name, remote, signal, id: random.uuid(), at: clock.wallMs() };
    const made = await backUpChanges(job, awaitsUploads);
    logger.info(
      { remote: record.name, backup: job.id, sizeBytes: made.sentBytes },
      "backed up the metadata to a remote",
    );
    await expireSuperseded();
    return made;
  });
}

/** Whether a new backup's first scan has yet to mark the existing files for their upload. */
export function isAssigningFiles(view: CatalogView, { isBackup, backups }: RemoteRecord): boolean {
  return isBackup === true && readRemoteScanDue(view) !== undefined && !backups.some(isPoint);
}

async function backUpChanges(job: BackupJob, awaitsUploads: boolean): Promise<MadeBackup> {
  const { id, at, remoteId, replication, backupMemory, random } = job;
  const record = requireRemote(job, remoteId);
  const fingerprint = fingerprintOf(replication.catalog, record);
  const chain = chainFor(job, record);
  const next = chain.next();
  const created = copiesOf(random.uuid());
  const reused = next.earlier.flatMap((run) => copiesOf(run.id));
  await noteBackup(job, remoteId, { begin: { id, at }, plan: { reused, created, isAwaited: awaitsUploads } });
  // From here on, a promotion expires this backup. One before has left it with the former store.
  if (requireRemote(job, remoteId).name !== job.name)
    throw new DepositoError("node-busy", "a mirror has just become the backup: try again");

  await using resources = new AsyncDisposableStack();
  const blobs = new AwaitedBlobs();
  const stopAwaiting = () => void backupMemory.awaited.delete(blobs);
  if (awaitsUploads) backupMemory.awaited.add(blobs);
  resources.defer(stopAwaiting);
  const view = await chain.snapshot(job.snapshotCatalog);
  resources.defer(() => {
    stopAwaiting();
    return view.close();
  });
  const fits = await blobs.find(view, remoteId);
  for (const task of blobs.waiting.values()) if (isRefused(job, record, view, task)) blobs.leaveOut(task.blobId);
  const lacksBlobs = blobs.waiting.size + blobs.uploaded.length > 0;

  const run = await saveRun(job, view, chain, { ...next, id: created[0] });
  const counts = chain.copyCounts();
  const canBePoint = fits && !(isAssigningFiles(view, record) && counts.hasExcluded);
  const summary = { ...summarize(view, counts, canBePoint && !lacksBlobs), ...(blobs.hasGaps && { hasGaps: true }) };
  const runs = [...next.earlier.map((each) => ({ id: each.id, sizeBytes: each.sizeBytes, index: each.index })), run];
  const cover = { ...(await coverOf(job, view)), runs, summary, remoteIds: readRemotes(view).map((each) => each.id) };
  const sizeBytes = await saveCover(job, view, cover);
  const lastIndex = readMeta(view).applied.index;
  await noteBackup(job, remoteId, {
    finish: { id, sizeBytes, fingerprint },
    summary,
    run: { lastIndex, objectIds: created, sizeBytes: run.sizeBytes },
    contents: counts.contents(job),
  });
  chain.add(next, run, lastIndex);
  const made = { backup: { ...listedBackup(job), sizeBytes }, sentBytes: sizeBytes + created.length * run.sizeBytes };
  if (!awaitsUploads || !canBePoint || !lacksBlobs) return made;
  return { ...made, coming: new ComingPoint(job, { view, cover, counts, blobs, resources: resources.move() }) };
}

/**
 * A new leader may need hours to see a huge blob refused again. So it does not wait for one that the newest point has
 * left out already.
 */
function isRefused(job: BackupJob, { backups }: RemoteRecord, view: CatalogView, task: RemoteTask): boolean {
  if (job.backupMemory.refused.has(task.remoteId, task.blobId)) return true;
  const { hugeBytes } = { ...defaultRemoteTuning, ...job.remoteTuning };
  const point = backups.findLast(isPoint);
  if (!point?.summary?.hasGaps || task.sizeBytes <= hugeBytes) return false;
  const file = readFileByBlob(view, task.blobId);
  // With a location, the replica was damaged since.
  return file !== undefined && file.version < point.index && file.remote?.location === undefined;
}

function chainFor({ replication, backupMemory }: BackupJob, record: RemoteRecord): Chain {
  const known = backupMemory.chains.get(record.id);
  if (known?.canGoOn(replication.catalog, record)) return known;
  backupMemory.forget(record.id);
  const chain = new Chain(replication, record);
  backupMemory.chains.set(record.id, chain);
  return chain;
}
