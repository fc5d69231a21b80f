/**
 * Keeps a replaced or removed file as a noncurrent version, in a cluster that still runs at feature levels 1 to 3
 * (`model/level.ts`). If the file's folder is set to keep versions, its record is renamed to a hidden name. At these
 * levels, a file's history consists only of such records: it has no entries for delete markers or moves.
 *
 * Used by the code in this folder that applies the `deposit`, `edit` and `remove` commands.
 */

import { rulesOf } from "../../folders/read-folders.ts";
import { type CommandTime, expiryTime, isLocked } from "../../model/locks.ts";
import { noncurrentName } from "../../model/names.ts";
import { originOf } from "../../model/record-updates.ts";
import type { FileRecord, VersionEnd } from "../../model/types.ts";
import type { Draft } from "../../tables/draft.ts";
import { readNoncurrentNull } from "../../tables/read-rows.ts";
import type { FileRules, Rules } from "../../tables/rules.ts";

/** Turns the current file into a noncurrent version, or deletes it if nothing keeps it. */
export function retireFile(draft: Draft, existing: FileRecord, how: VersionEnd["how"], time: CommandTime): void {
  draft.changeFile(existing, asNoncurrent(draft, existing, how, time));
}

/** Writes `record` as the current file. The existing file, if any, becomes a noncurrent version or is deleted. */
export function replaceFile(
  draft: Draft,
  existing: FileRecord | undefined,
  record: FileRecord,
  time: CommandTime,
): void {
  const noncurrent = existing && asNoncurrent(draft, existing, "replaced", time);
  if (noncurrent === undefined) return draft.changeFile(existing, record);
  draft.changeFile(existing, noncurrent);
  draft.changeFile(undefined, record);
}

/**
 * S3 allows one `null` version (a version without an id) per name. In a bucket with versioning, a new file without an
 * id therefore supersedes the noncurrent `null` version.
 */
export function displaceNull(draft: Draft, record: FileRecord): void {
  if (record.s3Version !== "own" && rulesOf(draft, record).s3Versions !== undefined)
    supersedeNullVersion(draft, record);
}

/**
 * While versioning is suspended, S3's delete marker supersedes the noncurrent `null` version, unless that version is
 * locked. Returns whether a version was superseded.
 */
export function deleteNull(draft: Draft, file: Pick<FileRecord, "clientId" | "name">, time: CommandTime): boolean {
  if (rulesOf(draft, file).s3Versions !== "suspended") return false;
  const noncurrent = readNoncurrentNull(draft, file.clientId, file.name);
  if (noncurrent === undefined || isLocked(noncurrent, expiryTime(time))) return false;
  supersedeNullVersion(draft, file);
  return true;
}

/** Hides the noncurrent `null` version from S3. It remains restorable for as long as the rest of the undo history. */
function supersedeNullVersion(draft: Draft, { clientId, name }: Pick<FileRecord, "clientId" | "name">): void {
  const noncurrent = readNoncurrentNull(draft, clientId, name);
  if (noncurrent !== undefined) draft.changeFile(noncurrent, { ...noncurrent, s3Version: "displaced" });
}

/**
 * How many milliseconds a noncurrent version is kept, or a current file would be kept if it became noncurrent now. 0
 * means that it is deleted at once, unless it is locked.
 */
function periodMsOf(rules: FileRules, { s3Version, ended }: Pick<FileRecord, "s3Version" | "ended">): number {
  const effective = ended === undefined ? (s3Version ?? implicitS3Version(rules)) : s3Version;
  return (effective === "own" || effective === "null" ? rules.s3VersionsMs : rules.trashMs) ?? 0;
}

/**
 * The `s3Version` for a file without an id that becomes noncurrent now. While versioning is suspended, its successor
 * supersedes it.
 */
function implicitS3Version({ s3Versions }: Rules): FileRecord["s3Version"] {
  return s3Versions && (s3Versions === "enabled" ? "null" : "displaced");
}

/**
 * The record of `existing` as a noncurrent version; undefined if no rule keeps it or no replica is left. A locked
 * version is always kept, because a disk with its bytes may still return.
 */
function asNoncurrent(
  draft: Draft,
  existing: FileRecord,
  how: VersionEnd["how"],
  time: CommandTime,
): FileRecord | undefined {
  const rules = rulesOf(draft, existing);
  const hasReplica = existing.holders.some(({ state }) => state === "present");
  if (!(hasReplica && periodMsOf(rules, existing) > 0) && !isLocked(existing, expiryTime(time))) return undefined;
  const s3Version = existing.s3Version ?? implicitS3Version(rules);
  if (s3Version === "null") supersedeNullVersion(draft, existing);
  return {
    ...existing,
    name: noncurrentName(existing.name, originOf(existing).version),
    ended: { how, at: Math.max(time.at, existing.updatedAt) },
    ...(s3Version === undefined ? {} : { s3Version }),
  };
}

/** The `s3Version` field for a file that is deposited, moved or restored under this name. */
export function s3VersionFields(
  draft: Draft,
  file: Pick<FileRecord, "clientId" | "name">,
): Pick<FileRecord, "s3Version"> {
  return rulesOf(draft, file).s3Versions === "enabled" ? { s3Version: "own" } : {};
}
