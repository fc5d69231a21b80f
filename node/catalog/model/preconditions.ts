/**
 * Builds entity tags, evaluates `If-Match` and `If-None-Match` against them, and creates the refusals that are not
 * stored.
 */

import type { Sha256, Version } from "../../base/ids.ts";
import type { Match, Preconditions } from "../commands/command-types.ts";
import { hasFeature } from "./level.ts";
import { contentOf } from "./seal.ts";
import { refuseCondition } from "./stored-refusals.ts";
import type { FileRecord, Outcome, Refusal, RefusalCode, StoredRefusalCode } from "./types.ts";

/** A file's content tag: its SHA-256, quoted as in the `ETag` header. */
export function fileTag(sha256: Sha256): string {
  return `"${sha256}"`;
}

/** The content tag that the log compares. It is masked for an encrypted file, and so is the result of `s3Tag`. */
export function contentTag({ blob }: Pick<FileRecord, "blob">): string {
  return fileTag(contentOf(blob).sha256);
}

/**
 * A file's ETag in S3. If the MD5 is unknown, the tag contains a dash, which tells S3 clients that it is not an MD5.
 */
export function s3Tag({ attributes, blob }: Pick<FileRecord, "attributes" | "blob">): string {
  return `"${attributes?.s3Tag ?? `${contentOf(blob).sha256.slice(0, 32)}-1`}"`;
}

/** The entity tag of a record. It changes with every edit, even one that only changes the replica count. */
export function recordTag(version: Version): string {
  return `"v${version}"`;
}

/** Checks preconditions against a file's content tag or S3 ETag. `existing` is undefined if the file does not exist. */
export function refuseByFile(
  preconditions: Preconditions,
  existing: FileRecord | undefined,
  level: number,
): Outcome | undefined {
  if (existing === undefined) return refuseByPreconditions(preconditions, undefined);
  const alias = hasFeature(level, "s3TagInPreconditions") ? s3Tag(existing) : undefined;
  return refuseByPreconditions(preconditions, contentTag(existing), alias, existing.blob.seal !== undefined);
}

/** Checks preconditions against a record's tag, or against the content tag that the record shows. */
export function refuseByRecord(
  preconditions: Preconditions,
  { version, blob }: Pick<FileRecord, "version" | "blob">,
  level: number,
): Outcome | undefined {
  const alias = hasFeature(level, "contentTagInEdits") ? contentTag({ blob }) : undefined;
  return refuseByPreconditions(preconditions, recordTag(version), alias);
}

/**
 * Returns a `precondition-failed` refusal if `If-Match` or `If-None-Match` fails, and undefined if both pass. `tag` is
 * undefined if the file does not exist; `alias` is a second tag that also matches. Tags are compared with their quotes
 * (RFC 9110 §13.1): a weak tag (`W/"…"`) never satisfies `If-Match`, and counts as a strong one for `If-None-Match`.
 * A masked tag is not quoted, because readers are shown another.
 */
export function refuseByPreconditions(
  preconditions: Preconditions,
  tag: string | undefined,
  alias = tag,
  isMasked = false,
): Outcome | undefined {
  const { ifMatch, ifNoneMatch } = preconditions;
  const holds = (match: Match) => matches(match, tag) || matches(match, alias);
  if (ifMatch !== undefined && !holds(ifMatch)) return refuseCondition("If-Match", tag, isMasked);
  if (ifNoneMatch !== undefined && holds(withoutWeakPrefix(ifNoneMatch)))
    return refuseCondition("If-None-Match", tag, isMasked);
  return undefined;
}

/** Refuses an add-only deposit whose name is in use. */
export function refuseReplacing(): Refusal {
  return refuse("file-exists", "a file with this name exists, and this key only adds new files");
}

/** A refusal whose text may change between releases. The others are in `stored-refusals.ts`. */
export function refuse(code: Exclude<RefusalCode, StoredRefusalCode>, detail: string): Refusal {
  return { type: "refused", code, detail };
}

/** Refuses a command that was built for level 3 but is applied after the level was raised. */
export function refuseOutdatedCommand(): Outcome {
  return refuse("no-quorum", "the cluster was upgraded during this request; retry the request");
}

function matches(match: Match, tag: string | undefined): boolean {
  if (tag === undefined) return false;
  return match.type === "any" || match.tags.includes(tag);
}

function withoutWeakPrefix(match: Match): Match {
  if (match.type === "any") return match;
  return { type: "tags", tags: match.tags.map((tag) => (tag.startsWith("W/") ? tag.slice(2) : tag)) };
}
