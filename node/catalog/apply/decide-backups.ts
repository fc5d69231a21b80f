/**
 * Decides `note-backup`, which keeps a remote's list of backups (`remotes/backups.ts`).
 *
 * An object has a span of log entries, from `storedAtIndex` to `deadAtIndex`, and is kept for the backups within that
 * span. A backup may also need an object from outside: a run of rows that it reuses, or a blob that is uploaded late.
 * The backup then widens the object's span. For example, a backup begins at entry 100, and waits for a blob whose object
 * is stored at entry 120. That object's span then starts at 100.
 */

import { type BlobId, type LogIndex, logIndex } from "../../base/ids.ts";
import type { CommandOf } from "../commands/command-types.ts";
import type { CheckedObject } from "../commands/remote-commands.ts";
import { hasFeature } from "../model/level.ts";
import { refuse } from "../model/preconditions.ts";
import {
  maxRemoteBackups,
  type ObjectId,
  type RemoteBackup,
  type RemoteId,
  type RemoteObject,
  type RemoteRecord,
} from "../model/remote-types.ts";
import {
  refuseExpiredBackup,
  refuseInactiveRemote,
  refuseOvertakenBackup,
  refuseTooManyBackups,
} from "../model/stored-refusals.ts";
import type { Outcome, Refusal, WallMs } from "../model/types.ts";
import { forgetBackupContents, putBackupContents } from "../remotes/backup-contents.ts";
import { isRun, isUnreadable, mayRefer, overtakenBackups, runKeyNumber } from "../remotes/backups.ts";
import { withDamage } from "../remotes/damage-marks.ts";
import { hidesLoss } from "../remotes/lost-history.ts";
import { afterWaits } from "../remotes/protection.ts";
import { readObject, readRemotes } from "../remotes/read-remotes.ts";
import { changeObject, putRemote } from "../remotes/write-remotes.ts";
import type { Draft } from "../tables/draft.ts";
import { mirrorsAfter, noteHealed } from "./decide-mirrors.ts";

type Note = CommandOf<"note-backup">;

export function refuseUncheckedRemote(name: string): Refusal {
  return refuse("node-busy", `the server is still finding out which files ${name} lacks: try again later`);
}

/**
 * A note has many optional parts (`remote-commands.ts`), and may carry several at once. They are applied in this order:
 * backups expire, the others change, a new one begins, and what the note has found out is recorded.
 */
export function decideNoteBackup(draft: Draft, index: LogIndex, remote: RemoteRecord, note: Note): Outcome {
  const { finish, late, expire = [], agedByMs = 0 } = note;
  const kept = remote.backups.filter(({ id }) => !expire.includes(id));
  if (finish !== undefined && !kept.some(({ id }) => id === finish.id)) return refuseExpiredBackup();
  if (overtakenBackups(kept).some(({ id }) => id === finish?.id)) return refuseOvertakenBackup();
  const awaited = kept.find(({ id, isAwaited }) => isAwaited && id === late?.backupId);
  if (late !== undefined && (awaited === undefined || !areStored(draft, late.objects))) return refuseExpiredBackup();
  const agedMs = (remote.agedMs ?? 0) + agedByMs;
  const aged = hasFeature(draft.cluster.level, "historyEvidence") ? { agedMs } : {};
  const backups = kept.map((backup) => changedBackup(backup, { index, agedMs }, note));
  const begun = beginBackup(draft, index, { ...remote, backups }, note);
  if (begun !== undefined && "type" in begun) return begun;
  if (begun !== undefined) backups.push({ ...begun, ...aged });
  if (late !== undefined && awaited !== undefined) widenSpans(draft, late.objects, awaited.index);
  finishRun(draft, remote, note);
  const changed = { ...remote, ...aged, backups, ...findingsOf(draft, index, { before: remote, backups }, note) };
  putRemote(draft, remote.id, note.waitedUntil === undefined ? changed : afterWaits(changed, note.waitedUntil));
  if (hasFeature(draft.cluster.level, "recoveryPoints") && note.damaged === undefined)
    forgetBackupContents(draft, remote, expire);
  if (note.contents !== undefined) putBackupContents(draft, changed, note.contents);
  markObjects(draft, index, remote, note);
  return { type: "done" };
}

/** Returns the new backup, if the note begins one. */
function beginBackup(
  draft: Draft,
  index: LogIndex,
  remote: RemoteRecord,
  { begin, plan }: Note,
): RemoteBackup | Refusal | undefined {
  if (begin === undefined || remote.backups.some(({ id }) => id === begin.id)) return undefined;
  if (remote.state !== "active") return refuseInactiveRemote(remote.name);
  if (remote.uncheckedSince !== undefined) return refuseUncheckedRemote(remote.name);
  if (remote.backups.length >= maxRemoteBackups) return refuseTooManyBackups(maxRemoteBackups);
  const reused = plan?.reused.map((objectId) => ({ remoteId: remote.id, objectId })) ?? [];
  if (!areStored(draft, reused)) return refuseExpiredBackup();
  widenSpans(draft, reused, index);
  for (const objectId of plan?.created ?? []) addRun(draft, index, { remoteId: remote.id, objectId }, begin.at);
  return { ...begin, index, sizeBytes: undefined, ...(plan?.isAwaited === true && { isAwaited: true }) };
}

/** Records the size of a run that has now been written, in the rows that `addRun` has made for its objects. */
function finishRun(draft: Draft, remote: RemoteRecord, { run }: Note): void {
  for (const objectId of run?.objectIds ?? []) {
    const object = readObject(draft, remote.id, objectId);
    if (object !== undefined && isRun(object) && object.liveBlobs === 0)
      changeObject(draft, object, { ...object, sizeBytes: run?.sizeBytes ?? 0, blobId: undefined });
  }
}

/** The fields of the remote's own record that the note changes. `backups` is the remote's new list of backups. */
function findingsOf(
  draft: Draft,
  index: LogIndex,
  { before, backups }: { readonly before: RemoteRecord; readonly backups: readonly RemoteBackup[] },
  { expire = [], damaged, lostObject, checked, minRank, inventoriedSince }: Note,
): Partial<RemoteRecord> {
  const lost = before.backups.filter((each) => expire.includes(each.id) && (each.id === damaged || isUnreadable(each)));
  const hasDamage = (damaged ?? lostObject ?? checked?.damagedIn[0]) !== undefined;
  const hasHiddenLoss = hasFeature(draft.cluster.level, "acknowledgedLosses") && hidesLoss(before.backups, expire);
  return {
    ...mirrorsAfter(
      { ...before, backups },
      lost.map(({ id }) => id),
    ),
    ...(minRank !== undefined && { minRank: Math.max(minRank, before.minRank ?? 0) }),
    ...(hasHiddenLoss && { hasLostPoints: true }),
    ...((inventoriedSince ?? -1) >= (before.uncheckedSince ?? 0) && { uncheckedSince: undefined }),
    // Damage calls for a new backup that builds on no earlier one.
    ...(hasDamage && hasFeature(draft.cluster.level, "recoveryPoints") && { damagedAt: index }),
  };
}

function markObjects(draft: Draft, index: LogIndex, { id }: RemoteRecord, { lostObject, checked }: Note): void {
  if (lostObject !== undefined) markDamage(draft, id, lostObject);
  if (checked !== undefined) markChecked(draft, checked);
  if (checked !== undefined && checked.intactIn.length > 0) noteHealed(draft, index, id, checked.objectId);
}

function changedBackup(
  backup: RemoteBackup,
  { index, agedMs }: { readonly index: LogIndex; readonly agedMs: number },
  { finish, summary, run, damaged, givenUp, read }: Note,
): RemoteBackup {
  if (backup.id === read?.id) return { ...backup, lastRead: { at: read.at, agedMs } };
  if (backup.id === finish?.id) {
    if (summary === undefined) return { ...backup, ...finish, finishedAtIndex: index };
    const finishedAtIndex = run === undefined ? backup.finishedAtIndex : logIndex(Math.min(run.lastIndex + 1, index));
    return { ...backup, ...finish, finishedAtIndex, summary, ...(summary.isPoint && { isAwaited: undefined }) };
  }
  if (backup.id === damaged)
    return { ...backup, sizeBytes: undefined, isAwaited: undefined, isAcknowledged: undefined };
  return backup.id === givenUp ? { ...backup, isAwaited: undefined } : backup;
}

type ObjectName = Pick<RemoteObject, "remoteId" | "objectId">;

function areStored(draft: Draft, objects: readonly ObjectName[]): boolean {
  return objects.every(({ remoteId, objectId }) => readObject(draft, remoteId, objectId)?.state === "stored");
}

function widenSpans(draft: Draft, objects: readonly ObjectName[], backupIndex: LogIndex): void {
  for (const { remoteId, objectId } of objects) {
    const object = readObject(draft, remoteId, objectId);
    if (object === undefined) continue;
    const { storedAtIndex = 0, deadAtIndex } = object;
    changeObject(draft, object, {
      ...object,
      storedAtIndex: logIndex(Math.min(storedAtIndex, backupIndex)),
      deadAtIndex: deadAtIndex === undefined ? undefined : logIndex(Math.max(deadAtIndex, backupIndex + 1)),
    });
  }
}

/** The row precedes the snapshot, so that a cluster that is restored from the backup knows the run, and keeps it. */
function addRun(draft: Draft, index: LogIndex, name: ObjectName, at: WallMs): void {
  if (readObject(draft, name.remoteId, name.objectId) !== undefined) return;
  changeObject(draft, undefined, {
    ...name,
    keyNumber: runKeyNumber,
    state: "stored",
    sizeBytes: 0,
    // Until the run is written, garbage collection must look for the parts of its upload.
    blobId: name.objectId as string as BlobId,
    liveBytes: 0,
    liveBlobs: 0,
    storedAtIndex: index,
    deadAtIndex: logIndex(index + 1),
    createdAt: at,
    verifiedAt: at,
  });
}

/** Marks the backups, on any remote, that may refer to a damaged object. */
export function markDamage(draft: Draft, remoteId: RemoteId, objectId: ObjectId): void {
  const object = hasFeature(draft.cluster.level, "recoveryPoints") ? readObject(draft, remoteId, objectId) : undefined;
  if (object === undefined) return;
  changeBackups(draft, (backup) => (mayRefer(backup, object) ? withDamage(draft, backup, objectId) : backup));
}

function markChecked(draft: Draft, { objectId, damagedIn, intactIn }: CheckedObject): void {
  changeBackups(draft, (backup) => {
    if (damagedIn.includes(backup.id)) return withDamage(draft, backup, objectId);
    const left = backup.damagedObjects?.filter((each) => each !== objectId);
    if (left === undefined || !intactIn.includes(backup.id)) return backup;
    return left.length > 0
      ? { ...backup, damagedObjects: left }
      : { ...backup, hasDamage: undefined, damagedObjects: undefined };
  });
}

function changeBackups(draft: Draft, change: (backup: RemoteBackup) => RemoteBackup): void {
  for (const remote of readRemotes(draft))
    putRemote(draft, remote.id, { ...remote, backups: remote.backups.map(change) });
}
