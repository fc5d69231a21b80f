/**
 * Compares a remote's listing with the catalog, in both directions. What the listing lacks is read, and reported lost
 * if that fails, so that it is uploaded again. What the catalog lacks is counted, and its points age.
 */

import { isDeepStrictEqual } from "node:util";
import { logIndex } from "../../base/ids.ts";
import type { RemoteObject } from "../../catalog/model/remote-types.ts";
import { defaultBackupOf, isFinished, isRun } from "../../catalog/remotes/backups.ts";
import { listBackupObjects } from "../../remote/backups/backup-object.ts";
import type { Run } from "../../remote/backups/runs.ts";
import { lacksProof } from "../remote-ownership.ts";
import { checkBackup, checkRun, isKeptRun, retryUnreadable } from "./check-backup.ts";
import { checkObject, liveBlobsOf } from "./check-object.ts";
import { differences } from "./compare.ts";
import type { RemoteContext } from "./context.ts";
import { backupsNeeding, HistoryReader } from "./history-reader.ts";
import { unknownObjects, unknownUploads } from "./unknown.ts";
import { ageUnknownPoints } from "./unknown-points.ts";

const trialEveryInventories = 7;

/** Returns the step of the job, which takes an inventory at once, daily, and whenever the remote is in doubt. */
export function inventoryJob(context: RemoteContext): () => Promise<number> {
  const { clock, tuning } = context;
  let last = { cause: "", atMs: Number.NEGATIVE_INFINITY };
  let restoredMs = clock.monotonicMs();
  return async () => {
    const { url, bucket, prefix, doubtedAt, heldUpTo } = context.record();
    // A read that finds one replica gone says nothing about the others in its object.
    const hasDamage = context.totals().damagedFiles > 0;
    const { isOwnerless } = await context.open();
    // Unknown points age out only with the proof, which comes minutes after a start.
    const awaitsProof = heldUpTo !== undefined && lacksProof(context.options, context.id);
    const now = {
      cause: JSON.stringify([url, bucket, prefix, doubtedAt, hasDamage, isOwnerless, awaitsProof]),
      atMs: clock.monotonicMs(),
    };
    if (context.isActive && (now.cause !== last.cause || now.atMs - last.atMs >= tuning.listEveryMs)) {
      if (!(await takeInventory(context))) return 0;
      last = now;
    }
    if (context.isActive && now.atMs - restoredMs >= trialEveryInventories * tuning.listEveryMs) {
      await tryDefaultBackup(context);
      restoredMs = now.atMs;
    }
    return tuning.pollMs;
  };
}

/** Only reading all rows shows that the runs add up to the catalog. An operator who turns the scrub off wants no such reads. */
async function tryDefaultBackup(context: RemoteContext): Promise<void> {
  const record = context.record();
  const { scrubBytesPerDay, scrubRequestsPerDay } = record.settings;
  const backup = defaultBackupOf(record);
  const fitsBudget = (runs: readonly Run[]) =>
    runs.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) <= scrubBytesPerDay;
  if (backup?.summary !== undefined && scrubBytesPerDay * scrubRequestsPerDay > 0)
    await checkBackup(context, backup, fitsBudget);
}

/** Returns false if it gives up, because backups have begun to wait for a later inventory. */
async function takeInventory(context: RemoteContext): Promise<boolean> {
  // Read first, so that a listing of the former address cannot answer for the new one.
  const since = logIndex(context.options.replication.applied);
  const isOutdated = () => (context.record().uncheckedSince ?? 0) > since;
  const { store } = await context.open();
  await retryUnreadable(context);
  const listed = await listBackupObjects(store, context.signal);
  for (const backup of context.record().backups.filter(isFinished)) {
    if (isOutdated()) return false;
    const found = listed.find(({ id }) => id === backup.id);
    if (found?.sizeBytes !== backup.sizeBytes || found.isArchived) await checkBackup(context, backup);
  }
  const backups = await ageUnknownPoints(context);
  if (isOutdated()) return false;
  // The objects that those backups may need must be held before the long part begins.
  if (backups > 0) await noteUnknown(context, since, { objects: 0, bytes: 0, ...context.record().unknown, backups });
  const unknown = { objects: 0, bytes: 0, backups };
  const history = new HistoryReader(context);
  for await (const difference of differences(context, store)) {
    if (isOutdated()) return false;
    if (difference.type === "page") {
      const found = await unknownObjects(context, store, difference);
      unknown.objects += found.length;
      unknown.bytes += found.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    } else if (await isMissed(context, difference.object)) {
      const { object } = difference;
      await (isRun(object) ? checkRun(context, object) : checkObject(context, history, object));
    }
  }
  if (isOutdated()) return false;
  // Backups wait for this, and need nothing of the rest.
  if (context.record().uncheckedSince !== undefined)
    await context.propose({ type: "note-backup", remoteId: context.id, inventoriedSince: since });
  unknown.objects += (await unknownUploads(context, store)).length;
  if (unknown.objects + backups > 0)
    context.logger.warn(unknown, "the remote has objects that this cluster does not know; see deposito remote prune");
  await noteUnknown(context, since, unknown);
  return true;
}

type Note = Extract<Parameters<RemoteContext["propose"]>[0], { readonly type: "note-unknown" }>;

/** Records what a listing found that began at the log entry `since`. An idle cluster's log stays idle. */
export async function noteUnknown(
  context: RemoteContext,
  since: Note["since"],
  unknown: Note["unknown"],
): Promise<void> {
  const { unknown: before = { objects: 0, bytes: 0, backups: 0 }, heldUpTo } = context.record();
  const isSame = isDeepStrictEqual({ ...before }, unknown) && unknown.backups > 0 === (heldUpTo !== undefined);
  if (!isSame) await context.propose({ type: "note-unknown", remoteId: context.id, since, unknown });
}

/** Whether a file or a backup counts on the object, and its loss would be news. */
export async function isMissed(context: RemoteContext, object: RemoteObject): Promise<boolean> {
  return isNeeded(context, object) && !(await isKnownLoss(context, object));
}

async function isKnownLoss(context: RemoteContext, object: RemoteObject): Promise<boolean> {
  if (object.liveBlobs > 0) return (await liveBlobsOf(context, object)).every(({ isDamaged }) => isDamaged);
  // Without a history, points with known damage are soon replaced.
  return (
    !isRun(object) && backupsNeeding(context, object).every(({ hasDamage, remote }) => hasDamage && !remote.historyMs)
  );
}

/** Whether a file or a backup counts on the object. */
export function isNeeded(context: RemoteContext, object: RemoteObject): boolean {
  return object.liveBlobs > 0 || isKeptRun(context, object) || backupsNeeding(context, object).length > 0;
}
