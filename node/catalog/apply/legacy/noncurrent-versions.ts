/**
 * Noncurrent versions up to level 3, which stores no delete markers and no moves. A file that is replaced or removed moves to a
 * hidden name, if a rule of its folder keeps it.
 */

import { rulesOf } from "../../folders/read-folders.ts";
import { type CommandTime, expiryTime, isLocked } from "../../model/locks.ts";
import { noncurrentName } from "../../model/names.ts";
import { originOf } from "../../model/record-updates.ts";
import type { FileRecord, VersionEnd } from "../../model/types.ts";
import type { Draft } from "../../tables/draft.ts";
import { readNoncurrentNull } from "../../tables/read-rows.ts";
import type { FileRules, Rules } from "../../tables/rules.ts";

/** Ends a file that is removed. */
export function retireFile(draft: Draft, existing: FileRecord, how: VersionEnd["how"], time: CommandTime): void {
  draft.changeFile(existing, asNoncurrent(draft, existing, how, time));
}

/** Puts a file where another may stand, which ends now. */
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

/** S3 has one version of a name without an id: what comes without one takes the place of the former version, where S3 has any. */
export function displaceNull(draft: Draft, record: FileRecord): void {
  if (record.s3Version !== "own" && rulesOf(draft, record).s3Versions !== undefined)
    supersedeNullVersion(draft, record);
}

/** While versions are suspended, S3's delete marker takes the place of the version without an id, unless that is locked. False: none has ended. */
export function deleteNull(draft: Draft, file: Pick<FileRecord, "clientId" | "name">, time: CommandTime): boolean {
  if (rulesOf(draft, file).s3Versions !== "suspended") return false;
  const noncurrent = readNoncurrentNull(draft, file.clientId, file.name);
  if (noncurrent === undefined || isLocked(noncurrent, expiryTime(time))) return false;
  supersedeNullVersion(draft, file);
  return true;
}

/** It can be had back as long as all that S3 does not show. */
function supersedeNullVersion(draft: Draft, { clientId, name }: Pick<FileRecord, "clientId" | "name">): void {
  const noncurrent = readNoncurrentNull(draft, clientId, name);
  if (noncurrent !== undefined) draft.changeFile(noncurrent, { ...noncurrent, s3Version: "over" });
}

/** For how many milliseconds a file stays that has ended, or would end now; 0: it is gone at once, unless it is locked. */
function retentionMsOf(rules: FileRules, { s3Version, ended }: Pick<FileRecord, "s3Version" | "ended">): number {
  const effective = ended === undefined ? (s3Version ?? implicitS3Version(rules)) : s3Version;
  return (effective === "own" || effective === "null" ? rules.keepFormerMs : rules.keepUndoMs) ?? 0;
}

/** How S3 names what has no id of its own, and ends now. Where versions are switched off again, what follows takes its place. */
function implicitS3Version({ s3Versions }: Rules): FileRecord["s3Version"] {
  return s3Versions && (s3Versions === "enabled" ? "null" : "over");
}

/** Undefined where nothing keeps it, or nothing of it is left. Of what is locked a disk may still come back. */
function asNoncurrent(
  draft: Draft,
  existing: FileRecord,
  how: VersionEnd["how"],
  time: CommandTime,
): FileRecord | undefined {
  const rules = rulesOf(draft, existing);
  const hasReplica = existing.holders.some(({ state }) => state === "present");
  if (!(hasReplica && retentionMsOf(rules, existing) > 0) && !isLocked(existing, expiryTime(time))) return undefined;
  const s3Version = existing.s3Version ?? implicitS3Version(rules);
  if (s3Version === "null") supersedeNullVersion(draft, existing);
  return {
    ...existing,
    name: noncurrentName(existing.name, originOf(existing).version),
    ended: { how, at: Math.max(time.at, existing.updatedAt) },
    ...(s3Version === undefined ? {} : { s3Version }),
  };
}

/** How S3 names what is deposited, moves or comes back there. */
export function s3VersionFields(
  draft: Draft,
  file: Pick<FileRecord, "clientId" | "name">,
): Pick<FileRecord, "s3Version"> {
  return rulesOf(draft, file).s3Versions === "enabled" ? { s3Version: "own" } : {};
}
