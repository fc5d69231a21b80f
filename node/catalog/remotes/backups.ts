/**
 * What a remote's list of backups means: which one a restore takes, and which objects and blobs must stay for them.
 *
 *            begin                finish               its blobs are uploaded, finish
 *   (none) ────────► writing ─────────────► awaited ──────────────────────────────────► point
 *                       │                      └── given up ──► partial                   ▲
 *                       └─────────────── finish, with no blob to wait for ────────────────┘
 *
 * A finished backup that cannot be read is `unreadable` until it returns. One from below level 9 is `legacy`.
 */

import type { RemoteBackup, RemoteObject, RemoteRecord } from "../model/remote-types.ts";
import type { CatalogView, TaskRow } from "../model/types.ts";
import { isDetaching, protectionMs } from "./protection.ts";
import { readRemote, readRemotes } from "./read-remotes.ts";

export type FinishedBackup = RemoteBackup & { readonly sizeBytes: number };
type Summarized = Pick<RemoteBackup, "summary">;

/** What a backup keeps unless an operator chooses. The raise to level 11 uses them, so a change needs new constants. */
export const defaultKeepBackups = 3;
export const defaultHistoryMs = 30 * 86_400_000;

/** A run names its key itself, and no key has this number. */
export const runKeyNumber = 0;

/** Whether the object holds rows of backups, and no blobs. */
export function isRun({ keyNumber }: RemoteObject): boolean {
  return keyNumber === runKeyNumber;
}

export type BackupState = "writing" | "awaited" | "partial" | "point" | "legacy" | "unreadable";

/** The only reader of the fields in which a backup's row has its state. */
export function stateOf({ sizeBytes, summary, isAwaited }: RemoteBackup): BackupState {
  if (sizeBytes === undefined) return summary === undefined ? "writing" : "unreadable";
  if (summary === undefined) return "legacy";
  if (summary.isPoint) return "point";
  return isAwaited ? "awaited" : "partial";
}

export function isFinished(backup: RemoteBackup): backup is FinishedBackup {
  const state = stateOf(backup);
  return state !== "writing" && state !== "unreadable";
}

/** Whether it can be read, and waited for no upload. */
export function isWhole(backup: RemoteBackup): boolean {
  const state = stateOf(backup);
  return state === "point" || state === "legacy";
}

/** The fault may pass, so a history keeps such a backup and its objects. */
export function isUnreadable(backup: RemoteBackup): boolean {
  return stateOf(backup) === "unreadable";
}

/** The backups that an operator sees, with the unreadable ones as damaged. */
export function listedBackups({ backups }: Pick<RemoteRecord, "backups">): readonly FinishedBackup[] {
  const listed = (backup: RemoteBackup): RemoteBackup =>
    isUnreadable(backup) ? { ...backup, sizeBytes: 0, hasDamage: true } : backup;
  return backups.map(listed).filter(isFinished);
}

/** A mark's name begins with its sequence, in this many digits. */
export const sequenceDigits = 15;

export function sequenceOf(markName: string | undefined): number {
  return Number(markName?.slice(0, sequenceDigits) ?? 0);
}

/** The rank of the next point. A restore takes the point with the highest rank, and then the highest log index. */
export function rankOf({ mark, minRank = 0 }: Pick<RemoteRecord, "mark" | "minRank">): number {
  return Math.max(sequenceOf(mark?.name), minRank);
}

export function isPoint({ summary }: Summarized): boolean {
  return summary?.isPoint === true;
}

export function isPartial({ summary }: Summarized): boolean {
  return summary?.isPoint === false;
}

/**
 * The backup that a restore takes, of `backups` from oldest to newest: the newest point, or before the first point the
 * newest backup. A point without files does not stand in the way of a later backup.
 */
export function defaultBackup<Backup extends Summarized>(backups: readonly Backup[]): Backup | undefined {
  const point = backups.findLast(isPoint);
  return (point?.summary?.files ?? 0) > 0 ? point : backups.at(-1);
}

/** The settings that decide which backups stay. `maintenance/remote-backup/retention.ts` applies them. */
export interface RetentionPolicy {
  readonly keepBackups: number;
  readonly historyMs: number;
  /** False for cold storage, which must free the space of deleted files even while it is too full for the next point. */
  readonly keepsNewestPoint: boolean;
  /** The backups that mirrors are copying. */
  readonly copiedIds: readonly string[];
  /** What a protection keeps besides. */
  readonly protection?: Pick<RetentionPolicy, "keepBackups" | "historyMs"> | undefined;
}

/** The remote's policy, or the one that it would have once these settings are in force. */
export function policyOf(
  record: RemoteRecord,
  given: { readonly historyMs?: number | undefined; readonly keepBackups?: number | undefined } = {},
): RetentionPolicy {
  const { historyMs = record.historyMs ?? 0, keepBackups = record.settings.keepBackups } = given;
  const protection = record.protection && {
    historyMs: Math.max(protectionMs, given.historyMs ?? record.protection.historyMs),
    keepBackups: given.keepBackups ?? record.protection.keepBackups,
  };
  const copiedIds = (record.mirrors ?? []).flatMap(({ pendingIds }) => pendingIds.slice(-1));
  return { keepBackups, historyMs, keepsNewestPoint: record.isBackup === true || historyMs > 0, copiedIds, protection };
}

/** The finished backups that stay whatever their age, oldest first. A point replaces the partial backups before it. */
export function recentBackups(backups: readonly RemoteBackup[], policy: RetentionPolicy): readonly FinishedBackup[] {
  const whole = backups.findLast(isWhole);
  const useful = backups.filter(isFinished).filter((each) => isWhole(each) || each.index > (whole?.index ?? 0));
  const counted = useful.slice(-Math.max(1, policy.keepBackups));
  return useful.filter(
    (backup) => counted.includes(backup) || backup.isAwaited || (policy.keepsNewestPoint && backup === whole),
  );
}

/** The default one of the remote's backups, once those that are due for deletion have gone. */
export function defaultBackupOf(record: RemoteRecord): FinishedBackup | undefined {
  return defaultBackup(recentBackups(record.backups, policyOf(record)));
}

/** The unfinished backups after which two others were begun. They cannot finish, so their objects may be deleted. */
export function overtakenBackups(backups: RemoteRecord["backups"]): RemoteRecord["backups"] {
  return backups.slice(0, -2).filter((backup) => stateOf(backup) === "writing");
}

/** A backup shows the catalog at some entry from its `index` on, and before its `finishedAtIndex`. */
function mayShow({ index, finishedAtIndex }: RemoteBackup, from: number, before: number): boolean {
  return index < before && (finishedAtIndex === undefined || from < finishedAtIndex);
}

/** Whether the backup may refer to the stored object, or is about to. */
export function mayRefer(backup: RemoteBackup, object: RemoteObject): boolean {
  const { storedAtIndex = 0, deadAtIndex = Number.POSITIVE_INFINITY } = object;
  if (backup.isAwaited && !isRun(object)) return backup.index < deadAtIndex;
  // Equal indexes: the object was dead on arrival, for example because its files were deleted during the upload.
  return deadAtIndex !== storedAtIndex && mayShow(backup, storedAtIndex, deadAtIndex);
}

/**
 * Whether a dead object, to which no file refers any more, must stay for a backup that is retained or being written.
 * False for a live object, which the caller must keep for its files.
 */
export function isNeededByBackup(view: CatalogView, object: RemoteObject): boolean {
  const { remoteId, deadAtIndex } = object;
  if (deadAtIndex === undefined) return false;
  const remote = readRemote(view, remoteId);
  // The points of a detached backup may need any file there.
  if (remote?.protection !== undefined && !remote.isBackup && !isRun(object)) return true;
  // A remote that is being emptied waits for its own backups only: those on other remotes could delay it for weeks.
  const isShared = (remote?.state === "active" || isDetaching(view, remote)) && !isRun(object);
  const remotes = readRemotes(view).filter(({ id, state }) => state !== "lost" && (id === remoteId || isShared));
  return remotes.some(({ backups }) => backups.some((backup) => mayRefer(backup, object)));
}

/** Whether a coming point needs the blob of this pending deletion. */
export function isAwaitedByBackup(view: CatalogView, task: TaskRow): boolean {
  if (task.state !== "pendingDeletion" || task.unsaved === undefined) return false;
  const { from, before } = task.unsaved;
  return readRemotes(view).some(
    ({ state, backups }) => state === "active" && backups.some((each) => each.isAwaited && mayShow(each, from, before)),
  );
}
