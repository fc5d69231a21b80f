import type { Sha256, Version } from "../../base/ids.ts";
import type { Match, Preconditions } from "../commands/command-types.ts";
import { hasFeature } from "./level.ts";
import type { FileRecord, Outcome, RefusalCode } from "./types.ts";

/** The tag of a file: its bytes. Quoted, as in the `ETag` field. */
export function fileTag(sha256: Sha256): string {
  return `"${sha256}"`;
}

/** The entity tag of a file in S3. Without an MD5 it has a dash, which tells S3's clients that it is none. */
export function s3Tag({ attributes, blob }: Pick<FileRecord, "attributes" | "blob">): string {
  return `"${attributes?.s3Tag ?? `${blob.sha256.slice(0, 32)}-1`}"`;
}

/** The entity tag of a record, which changes with every edit, even of the count. */
export function recordTag(version: Version): string {
  return `"v${version}"`;
}

/** The same for the file of a name; `existing` is undefined if there is none. */
export function refuseByFile(
  preconditions: Preconditions,
  existing: FileRecord | undefined,
  level: number,
): Outcome | undefined {
  if (existing === undefined) return refuseByPreconditions(preconditions, undefined);
  const alias = hasFeature(level, "s3TagInPreconditions") ? s3Tag(existing) : undefined;
  return refuseByPreconditions(preconditions, fileTag(existing.blob.sha256), alias);
}

/** The same for the record of a file, which names the file's tag, too. */
export function refuseByRecord(
  preconditions: Preconditions,
  { version, blob }: Pick<FileRecord, "version" | "blob">,
  level: number,
): Outcome | undefined {
  const alias = hasFeature(level, "contentTagInEdits") ? fileTag(blob.sha256) : undefined;
  return refuseByPreconditions(preconditions, recordTag(version), alias);
}

/**
 * Refuses with `precondition-failed` when `If-Match` or `If-None-Match` does not hold; undefined when both do.
 * `tag` is the file's tag, undefined without a file; `alias` is another tag of it. Tags are compared with their quotes
 * (RFC 9110 §13.1): a weak one (`W/"…"`) never satisfies `If-Match`, and counts like a strong one for `If-None-Match`.
 */
export function refuseByPreconditions(
  preconditions: Preconditions,
  tag: string | undefined,
  alias = tag,
): Outcome | undefined {
  const { ifMatch, ifNoneMatch } = preconditions;
  const holds = (match: Match) => matches(match, tag) || matches(match, alias);
  const currentState = tag === undefined ? "nothing stands there" : `what stands there has the tag ${tag}`;
  if (ifMatch !== undefined && !holds(ifMatch))
    return refuse("precondition-failed", `If-Match does not hold: ${currentState}`);
  if (ifNoneMatch !== undefined && holds(withoutWeakPrefix(ifNoneMatch)))
    return refuse("precondition-failed", `If-None-Match does not hold: ${currentState}`);
  return undefined;
}

export function refuse(code: RefusalCode, detail: string): Outcome {
  return { type: "refused", code, detail };
}

export function refuseMissingFile(): Outcome {
  return refuse("file-not-found", "there is no file of this name");
}

/** For a command that was made for level 3, and is decided after the level was raised. */
export function refuseOutdatedCommand(): Outcome {
  return refuse("no-quorum", "the cluster was upgraded during this request: ask again");
}

function matches(match: Match, tag: string | undefined): boolean {
  if (tag === undefined) return false;
  return match.type === "any" || match.tags.includes(tag);
}

function withoutWeakPrefix(match: Match): Match {
  if (match.type === "any") return match;
  return { type: "tags", tags: match.tags.map((tag) => (tag.startsWith("W/") ? tag.slice(2) : tag)) };
}
