/**
 * Noncurrent versions up to level 3, which stores no delete markers and no moves. A file that is replaced or removed moves to a
 * hidden name, if a rule of its folder keeps it.
 */
import type { Draft } from "../draft.ts";
import { originOf } from "../file-changes.ts";
import { rulesOf } from "../folders/lookup.ts";
import { type CommandTime, expiryTime, isLocked } from "../locks.ts";
import { formerName } from "../names.ts";
import type { FileRules, Rules } from "../rules.ts";
import { readFormerNull } from "../tables.ts";
import type { Ending, FileRecord } from "../types.ts";

/** Ends a file that is removed. */
export function endFile(draft: Draft, standing: FileRecord, how: Ending["how"], time: CommandTime): void {
  draft.changeFile(standing, formerVersion(draft, standing, how, time));
}

/** Puts a file where another may stand, which ends now. */
export function replaceFile(
  draft: Draft,
  standing: FileRecord | undefined,
  record: FileRecord,
  time: CommandTime,
): void {
  const former = standing && formerVersion(draft, standing, "replaced", time);
  if (former === undefined) return draft.changeFile(standing, record);
  draft.changeFile(standing, former);
  draft.changeFile(undefined, record);
}

/** S3 has one version of a name without an id: what comes without one takes the place of the former version, where S3 has any. */
export function takeNull(draft: Draft, record: FileRecord): void {
  if (record.s3Version !== "own" && rulesOf(draft, record).s3Versions !== undefined) endFormerNull(draft, record);
}

/** While versions are suspended, S3's delete marker takes the place of the version without an id, unless that is locked. False: none has ended. */
export function deleteNull(draft: Draft, file: Pick<FileRecord, "clientId" | "name">, time: CommandTime): boolean {
  if (rulesOf(draft, file).s3Versions !== "suspended") return false;
  const former = readFormerNull(draft, file.clientId, file.name);
  if (former === undefined || isLocked(former, expiryTime(time))) return false;
  endFormerNull(draft, file);
  return true;
}

/** It can be had back as long as all that S3 does not show. */
function endFormerNull(draft: Draft, { clientId, name }: Pick<FileRecord, "clientId" | "name">): void {
  const former = readFormerNull(draft, clientId, name);
  if (former !== undefined) draft.changeFile(former, { ...former, s3Version: "over" });
}

/** For how many milliseconds a file stays that has ended, or would end now; 0: it is gone at once, unless it is locked. */
function keptFor(rules: FileRules, { s3Version, ended }: Pick<FileRecord, "s3Version" | "ended">): number {
  const mark = ended === undefined ? (s3Version ?? markOfNext(rules)) : s3Version;
  return (mark === "own" || mark === "null" ? rules.keepFormerMs : rules.keepUndoMs) ?? 0;
}

/** How S3 names what has no id of its own, and ends now. Where versions are switched off again, what follows takes its place. */
function markOfNext({ s3Versions }: Rules): FileRecord["s3Version"] {
  return s3Versions && (s3Versions === "enabled" ? "null" : "over");
}

/** Undefined where nothing keeps it, or nothing of it is left. Of what is locked a disk may still come back. */
function formerVersion(
  draft: Draft,
  standing: FileRecord,
  how: Ending["how"],
  time: CommandTime,
): FileRecord | undefined {
  const rules = rulesOf(draft, standing);
  const isThere = standing.holders.some(({ state }) => state === "present");
  if (!(isThere && keptFor(rules, standing) > 0) && !isLocked(standing, expiryTime(time))) return undefined;
  const s3Version = standing.s3Version ?? markOfNext(rules);
  if (s3Version === "null") endFormerNull(draft, standing);
  return {
    ...standing,
    name: formerName(standing.name, originOf(standing).version),
    ended: { how, at: Math.max(time.at, standing.updatedAt) },
    ...(s3Version === undefined ? {} : { s3Version }),
  };
}

/** How S3 names what is deposited, moves or comes back there. */
export function versionMark(draft: Draft, file: Pick<FileRecord, "clientId" | "name">): Pick<FileRecord, "s3Version"> {
  return rulesOf(draft, file).s3Versions === "enabled" ? { s3Version: "own" } : {};
}
