/** Checks kept backups and their runs, for the inventory, the scrub and `remote verify`, and repairs or records damage. */

import { hasCode } from "../../base/errors.ts";
import { Pacer } from "../../base/flow/pacer.ts";
import type { ObjectId, RemoteObject } from "../../catalog/model/remote-types.ts";
import {
  type FinishedBackup,
  isFinished,
  isPoint,
  isRun,
  isUnreadable,
  mayRefer,
} from "../../catalog/remotes/backups.ts";
import {
  backupKey,
  isBackupDamage,
  listBackupObjects,
  readTwice,
  unlessDamaged,
} from "../../remote/backups/backup-object.ts";
import { openRemoteBackup } from "../../remote/backups/open-backup.ts";
import { copiesOf, type Run, repairCopy, verifyCopy } from "../../remote/backups/runs.ts";
import { isAbsent } from "../../remote/layout.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import { unlessForeign } from "../../remote/owner.ts";
import { keptBackups, reasonsToKeep } from "../remote-backup/retention.ts";
import type { RemoteContext } from "./context.ts";
import { isDeletedByOwner, mayBeThinned } from "./rehearsal.ts";
import { repairBackup } from "./repair-from-mirrors.ts";

export type ReadsRuns = (runs: readonly Run[]) => boolean;

/** Reads the backup's own object, and also all its rows if `readsRuns` says so. @throws like `openRemoteBackup` */
export async function readPoint(
  { clock, signal }: RemoteContext,
  { store, keys }: OpenRemote,
  id: string,
  readsRuns: ReadsRuns,
): Promise<void> {
  const pacer = new Pacer(clock);
  const { cover, read } = await openRemoteBackup({ store, keys, id }, signal);
  if (cover.runs === undefined || readsRuns(cover.runs)) await read(() => pacer.next());
}

/**
 * Returns false if the backup is needed, and `readPoint` finds it damaged.
 * @throws the errors of `RemoteStore` and of `propose`
 */
export async function checkBackup(
  context: RemoteContext,
  { id }: FinishedBackup,
  readsRuns: ReadsRuns = () => false,
): Promise<boolean> {
  const remote = await context.open();
  try {
    await readTwice(() => readPoint(context, remote, id, readsRuns));
    return true;
  } catch (error) {
    if (!isBackupDamage(error)) throw error;
    await context.barrier();
    // A backup that a newer one has replaced is deleted before it expires.
    if (keptBackups(context.record(), context.clock.wallMs()).every((backup) => backup.id !== id)) return true;
    if (await repairBackup(context, id)) return true;
    const isGone = hasCode(error, "remote-not-found") && (await isAbsent(remote.store, backupKey(id), context.signal));
    const note = { type: "note-backup", remoteId: context.id } as const;
    // A restored catalog lists the backups of its time, some of which its predecessor has thinned since.
    // The restore's hold keeps their objects, in case they return.
    const { backups, heldUpTo } = context.record();
    const inherited = backups.filter((each) => isFinished(each) && each.fingerprint === undefined).slice(0, -1);
    const isThinned = inherited.some((each) => each.id === id && each !== backups.findLast(isPoint));
    if (isGone && ((isThinned && heldUpTo !== undefined) || (await mayBeThinned(context, id)))) {
      context.logger.info({ backup: id }, "a backup from before the restore is no longer on the remote");
      // Anybody's store can be made the backup, so its word must not delete a protected point on a mirror.
      const { protection, mirrors } = context.record();
      await context.propose({ ...note, expire: [id], ...(protection && mirrors && { damaged: id }) });
      return true;
    }
    context.logger.warn({ backup: id, error: error.message }, "a backup on the remote is damaged or gone");
    // The object may return, and then its point needs its files.
    const stays = reasonsToKeep(context.record(), context.clock.wallMs())
      .entries()
      .some(([each, reasons]) => each.id === id && each.summary && reasons.some((reason) => reason !== "recent"));
    // In a note of its own, because only a point that expires as unreadable counts as lost history.
    await context.propose({ ...note, damaged: id });
    if (isGone && !stays) await context.propose({ ...note, damaged: id, expire: [id] });
    return false;
  }
}

/**
 * Reads the unreadable backups again, newest first, and lists those that have returned as finished. It begins no
 * further one after `endMs`.
 * @throws the errors of `RemoteStore` and of `propose`
 */
export async function retryUnreadable(context: RemoteContext, endMs = Number.POSITIVE_INFINITY): Promise<void> {
  const { clock, signal } = context;
  const unreadable = context.record().backups.filter(isUnreadable);
  if (unreadable.length === 0) return;
  for (const { id } of unreadable) if (clock.monotonicMs() < endMs) await repairBackup(context, id);
  const remote = await context.open();
  const stored = await listBackupObjects(remote.store, signal);
  let reads = 0;
  for (const { id, fingerprint, summary } of unreadable.toReversed())
    try {
      const sizeBytes = stored.find((each) => each.id === id)?.sizeBytes;
      if (sizeBytes === undefined || (reads++ > 0 && clock.monotonicMs() >= endMs)) continue;
      await readPoint(context, remote, id, () => true);
      await context.propose({
        type: "note-backup",
        remoteId: context.id,
        finish: { id, sizeBytes, fingerprint },
        summary,
      });
    } catch (error) {
      // It may have expired meanwhile.
      if (!isBackupDamage(error) && !hasCode(error, "precondition-failed")) throw error;
    }
}

/** Whether the object is a copy of a run that a finished backup may need. */
export function isKeptRun(context: RemoteContext, object: RemoteObject): boolean {
  return isRun(object) && backupsWith(context, object).length > 0;
}

function backupsWith(context: RemoteContext, run: RemoteObject): readonly FinishedBackup[] {
  return context
    .record()
    .backups.filter(isFinished)
    .filter((backup) => mayRefer(backup, run));
}

/**
 * Reads one copy of a run, and writes it again from the other if it is damaged. If both are, it records the backups
 * that are lost with them. Returns whether the copy was intact, or is of no use to any backup.
 * @throws the errors of `RemoteStore` and of `propose`
 */
export async function checkRun(context: RemoteContext, object: RemoteObject): Promise<boolean> {
  const { signal, logger } = context;
  const { objectId } = object;
  const remote = await context.open();
  const intactSize = (copy: ObjectId) => unlessDamaged(() => verifyCopy(remote, copy, signal));
  let isIntact = (await intactSize(objectId)) !== undefined || (await isDeletedByOwner(context, object));
  if (!isIntact) {
    const [runId, second] = copiesOf(objectId);
    const id = objectId === runId ? second : runId;
    const sizeBytes = await intactSize(id);
    if (sizeBytes === undefined) {
      isIntact = true;
      for (const backup of backupsWith(context, object))
        if (!(await checkBackup(context, backup, (runs) => runs.some((run) => run.id === runId)))) isIntact = false;
    } else {
      logger.warn({ objectId }, "one of the two copies of a backup's rows is damaged or gone");
      const owned = await unlessForeign(context.openForDeleting());
      // The inventory must end on a full remote too, because freeing space may wait for it.
      if (owned !== undefined)
        await readTwice(() => repairCopy(owned, objectId, { id, sizeBytes }, signal)).catch((error: unknown) => {
          if (!hasCode(error, "remote-full")) throw error;
        });
    }
  }
  const at = context.clock.wallMs();
  await context.propose({ type: "report-remote", remoteId: context.id, lost: [], found: [], verified: [objectId], at });
  return isIntact;
}
