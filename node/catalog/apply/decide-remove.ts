/**
 * Decides the `remove` command (delete a file) and the `remove-entry` command (permanently delete one entry of a
 * version history). Applies from cluster level 4 on; `legacy/decide-remove.ts` has the rules of earlier levels.
 */

import { type LogIndex, version } from "../../base/ids.ts";
import type { CommandOf } from "../commands/command-types.ts";
import { dueRuleAction } from "../folders/rule-actions.ts";
import { cancelBucketDeletion } from "../folders/write-folders.ts";
import { expiryTime } from "../model/locks.ts";
import type { FileName } from "../model/names.ts";
import { refuseByFile } from "../model/preconditions.ts";
import { ageStartOf, modifiedAtOf, originOf } from "../model/record-updates.ts";
import {
  refuseChangedHistory,
  refuseMissingEntry,
  refuseMissingFile,
  refuseOtherVersion,
  refuseRenewedFile,
  refuseUnexpiredVersion,
} from "../model/stored-refusals.ts";
import type { FileContext, FileRecord, Outcome } from "../model/types.ts";
import type { Draft } from "../tables/draft.ts";
import { readClient, readFile } from "../tables/read-rows.ts";
import { expiresAt, periodOf } from "../versions/expiry.ts";
import { readMarkerPositions } from "../versions/history-entries.ts";
import { refuseImport } from "../versions/imported-entries.ts";
import { isMigrated } from "../versions/legacy-versions.ts";
import { countNewer } from "../versions/newer-entries.ts";
import { readEntry } from "../versions/read-history.ts";
import { addDeleteMarker, asNoncurrent, changeEvent, makeLatest, retireVersion } from "../versions/write-history.ts";
import { finishSave } from "../webdav/safe-saves.ts";
import { refuseByClient } from "./access/decide-client.ts";
import { refuseUnexpiredUpload } from "./decide-uploads.ts";
import { refuseDestruction } from "./destruction-guards.ts";
import { refuseLeadingSlash } from "./leading-slashes.ts";
import { refuseLossyRevert, type WriteTarget, writeTargetOf } from "./make-current.ts";
import { migrateVersion } from "./migrate.ts";
import { refuseEvictionOfReplaced } from "./quota.ts";

type Remove = CommandOf<"remove">;
type RemoveEntry = CommandOf<"remove-entry">;

/**
 * Deletes a file, which becomes a noncurrent version if a rule keeps versions. If the command is permanent or names a
 * noncurrent version, the version is destroyed.
 */
export function decideRemove(draft: Draft, context: FileContext, remove: Remove): Outcome {
  const change = writeTargetOf(draft, context, remove, remove.name);
  const { client, current: file, rules } = change;
  const earlyRefusal = refuseByClient(client, remove) ?? refuseImport(draft, change);
  if (earlyRefusal !== undefined) return earlyRefusal;
  if (file === undefined) {
    const leavesMarker = remove.allowsMissing === true && remove.preconditions.ifMatch === undefined;
    if (!leavesMarker || rules.s3Versions === undefined) return refuseMissingFile();
    return refuseLeadingSlash(draft, change) ?? markDeleted(draft, change);
  }
  const refusal =
    refuseByFile(remove.preconditions, file, draft.cluster.level) ??
    refuseUnexpiredUpload(draft, file, remove) ??
    refuseIfChanged(change, file, remove);
  if (refusal !== undefined) return refusal;
  if (remove.isPermanent === true || file.ended !== undefined) return destroy(draft, file, remove);
  const pendingTotals = draft.totalsDelta.clients.get(remove.clientId);
  const loss = remove.isRevert && (refuseLossyRevert(change) ?? refuseEvictionOfReplaced(change, 0, pendingTotals));
  if (loss !== undefined) return loss;
  if (change.isWebdav && finishSave(draft, change, file)) return { type: "done" };
  retireVersion(draft, change, file, asNoncurrent(change, file, "removed"));
  return markDeleted(draft, change);
}

/**
 * Refuses the removal if the file is not the version that the proposer saw, or is not due for deletion by its age rule.
 */
function refuseIfChanged({ rules }: WriteTarget, file: FileRecord, remove: Remove): Outcome | undefined {
  if (remove.blobId !== undefined && remove.blobId !== file.blob.blobId) return refuseOtherVersion();
  if (remove.agesFrom === undefined) return undefined;
  const isDue =
    dueRuleAction(rules, file, { nowMs: expiryTime(remove) })?.type === "remove" && ageStartOf(file) <= remove.agesFrom;
  return isDue ? undefined : refuseRenewedFile();
}

function destroy(draft: Draft, file: FileRecord, remove: Remove): Outcome {
  const refusal = refuseDestruction(file, remove) ?? refuseUnexpired(draft, file, remove);
  if (refusal !== undefined) return refusal;
  draft.changeFile(migrateVersion(draft, file), undefined);
  return { type: "done" };
}

/** Since the leader read them, the rules, the version's tags or the newer entries of its name may have changed. */
function refuseUnexpired(draft: Draft, file: FileRecord, remove: Remove): Outcome | undefined {
  if (remove.isExpiry !== true) return undefined;
  const periodMs = periodOf(draft, file, countNewer(draft, file, remove.newer));
  const isExpired = file.ended !== undefined && expiresAt(file.ended.at, periodMs) <= expiryTime(remove);
  return isExpired ? undefined : refuseUnexpiredVersion();
}

function markDeleted(draft: Draft, change: WriteTarget): Outcome {
  const marker = addDeleteMarker(draft, change, change.current);
  if (marker?.s3Version === undefined) return { type: "done" };
  cancelBucketDeletion(draft, change.index, change.clientId, change.name);
  return { type: "done", marker };
}

/**
 * Permanently removes one entry of a version history. If the entry was the latest for S3, the previous entry becomes
 * the latest. A previous version becomes the current file again, with its original id, time and ACL.
 *
 * `decide` cannot search a history, so the proposer names the previous entry in `next`. Entries are only added at the
 * newest end, so if `next` still exists, it is still the right entry.
 */
export function decideRemoveEntry(draft: Draft, { index }: FileContext, command: RemoveEntry): Outcome {
  const { clientId, name } = command;
  const clientRefusal = refuseByClient(readClient(draft, clientId), command);
  if (clientRefusal !== undefined) return clientRefusal;
  const entry = readEntry(draft, clientId, name, command.entry);
  if (entry?.type !== command.entry.type) return refuseMissingEntry();
  const locked = entry.type === "version" ? refuseDestruction(entry.record, command) : undefined;
  if (locked !== undefined) return locked;
  const isLatest = entry.type === "version" ? entry.record.ended === undefined : isLatestMarker(draft, command);
  const next = isLatest && command.next !== undefined ? readEntry(draft, clientId, name, command.next) : undefined;
  const isStale = next?.type !== command.next?.type || (next?.type === "version" && !isMigrated(next.record));
  if (isLatest && isStale) return refuseChangedHistory();
  if (entry.type === "version") draft.changeFile(migrateVersion(draft, entry.record), undefined);
  else changeEvent(draft, entry, undefined);
  if (next?.type === "version") draft.changeFile(next.record, asCurrent(next.record, name, index, command));
  if (next?.type === "marker") makeLatest(draft, next);
  const removed = entry.type === "version" ? entry.record : undefined;
  return { type: "done", entries: { removed, current: next?.type === "version" ? next.record : undefined } };
}

function isLatestMarker(draft: Draft, { clientId, name, entry, wasLatest }: RemoveEntry): boolean {
  if (entry.type !== "marker" || readFile(draft, clientId, name) !== undefined) return false;
  const { latest } = readMarkerPositions(draft, clientId, name);
  // Only a migrated marker can be the latest without being recorded as such in the marker positions.
  return latest === undefined ? wasLatest === true : latest === entry.position;
}

function asCurrent(file: FileRecord, name: FileName, index: LogIndex, { at }: RemoveEntry): FileRecord {
  const { ended: _, endedBy: __, deletedBy: ___, ...kept } = file;
  const times = { updatedAt: Math.max(at, file.updatedAt), modifiedAt: modifiedAtOf(file), origin: originOf(file) };
  return { ...kept, ...times, name, version: version(index) };
}
