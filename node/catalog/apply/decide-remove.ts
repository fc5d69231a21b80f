/** Deletions of files and of entries of their history, from level 4 on. */
import { type LogIndex, version } from "../../base/ids.ts";
import type { CommandOf } from "../commands/command-types.ts";
import { dueRuleAction } from "../folders/rule-actions.ts";
import { cancelBucketDeletion } from "../folders/write-folders.ts";
import { expiryTime } from "../model/locks.ts";
import type { FileName } from "../model/names.ts";
import { refuse, refuseByFile, refuseMissingFile } from "../model/preconditions.ts";
import { ageStartOf, modifiedAtOf, originOf } from "../model/record-updates.ts";
import type { FileContext, FileRecord, Outcome } from "../model/types.ts";
import type { Draft } from "../tables/draft.ts";
import { readClient, readFile } from "../tables/read-rows.ts";
import { readMarkerPositions } from "../versions/history-entries.ts";
import { readEntry } from "../versions/read-history.ts";
import { addDeleteMarker, asNoncurrent, changeEvent, makeLatest, retireVersion } from "../versions/write-history.ts";
import { refuseByClient } from "./decide-client.ts";
import { refuseDestruction } from "./destruction-guards.ts";
import { refuseLossyRevert, type WriteTarget, writeTargetOf } from "./make-current.ts";
import { isMigrated, migrateVersion } from "./migrate.ts";

type Remove = CommandOf<"remove">;
type RemoveEntry = CommandOf<"remove-entry">;

/** Deletes a file, which joins the history of its name if a rule keeps that; or destroys a version, if it is named as such. */
export function decideRemove(draft: Draft, context: FileContext, remove: Remove): Outcome {
  const change = writeTargetOf(draft, context, remove, remove.name);
  const { client, current: file, rules } = change;
  const clientRefusal = refuseByClient(client, remove);
  if (clientRefusal !== undefined) return clientRefusal;
  if (file === undefined) {
    const leavesMarker = remove.allowsMissing === true && remove.preconditions.ifMatch === undefined;
    return leavesMarker && rules.s3Versions !== undefined ? markDeleted(draft, change) : refuseMissingFile();
  }
  const refusal =
    refuseByFile(remove.preconditions, file, draft.cluster.level) ?? refuseIfChanged(change, file, remove);
  if (refusal !== undefined) return refusal;
  if (remove.isPermanent === true || file.ended !== undefined) return destroy(draft, file, remove);
  const loss = remove.isRevert && refuseLossyRevert(change);
  if (loss !== undefined) return loss;
  retireVersion(draft, change, file, asNoncurrent(change, file, "removed"));
  return markDeleted(draft, change);
}

/** The file is not the one that the proposer meant. */
function refuseIfChanged({ rules }: WriteTarget, file: FileRecord, remove: Remove): Outcome | undefined {
  if (remove.blobId !== undefined && remove.blobId !== file.blob.blobId)
    return refuse("precondition-failed", "the name has another version now");
  if (remove.agesFrom === undefined) return undefined;
  const isDue =
    dueRuleAction(rules, file, { nowMs: expiryTime(remove) })?.type === "remove" && ageStartOf(file) <= remove.agesFrom;
  return isDue
    ? undefined
    : refuse("precondition-failed", "the file was deposited again meanwhile, or its rule was changed");
}

function destroy(draft: Draft, file: FileRecord, remove: Remove): Outcome {
  const refusal = refuseDestruction(file, remove);
  if (refusal !== undefined) return refusal;
  draft.changeFile(migrateVersion(draft, file), undefined);
  return { type: "done" };
}

function markDeleted(draft: Draft, change: WriteTarget): Outcome {
  const marker = addDeleteMarker(draft, change, change.current);
  if (marker?.s3Version === undefined) return { type: "done" };
  cancelBucketDeletion(draft, change.index, change.clientId, change.name);
  return { type: "done", marker };
}

/**
 * Removes one entry of a history for good. If S3 had it as the latest, the entry before it takes its place: a version becomes
 * the current file again, with the id, time and ACL that it had.
 *
 * `decide` cannot search a history, so the proposer names that entry in `next`. Entries are only added at the newest end: if
 * `next` still exists, it is still the right one.
 */
export function decideRemoveEntry(draft: Draft, { index }: FileContext, command: RemoveEntry): Outcome {
  const { clientId, name } = command;
  const clientRefusal = refuseByClient(readClient(draft, clientId), command);
  if (clientRefusal !== undefined) return clientRefusal;
  const entry = readEntry(draft, clientId, name, command.entry);
  if (entry?.type !== command.entry.type) return refuse("file-not-found", "the history has no such entry");
  const locked = entry.type === "version" ? refuseDestruction(entry.record, command) : undefined;
  if (locked !== undefined) return locked;
  const isLatest = entry.type === "version" ? entry.record.ended === undefined : isLatestMarker(draft, command);
  const next = isLatest && command.next !== undefined ? readEntry(draft, clientId, name, command.next) : undefined;
  const isStale = next?.type !== command.next?.type || (next?.type === "version" && !isMigrated(next.record));
  if (isLatest && isStale) return refuse("precondition-failed", "the history has changed meanwhile");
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
  // Only a marker that was migrated can be the latest without that row saying so.
  return latest === undefined ? wasLatest === true : latest === entry.position;
}

function asCurrent(file: FileRecord, name: FileName, index: LogIndex, { at }: RemoveEntry): FileRecord {
  const { ended: _, ...kept } = file;
  const times = { updatedAt: Math.max(at, file.updatedAt), modifiedAt: modifiedAtOf(file), origin: originOf(file) };
  return { ...kept, ...times, name, version: version(index) };
}
