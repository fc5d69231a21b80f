/** Parses the ETag lists in `If-Match` and `If-None-Match` into the preconditions that the catalog evaluates. */

import type { IncomingHttpHeaders } from "node:http";
import { DepositoError } from "../../base/errors.ts";
import type { Match, Preconditions } from "../../catalog/commands/command-types.ts";
import { maxTagLength } from "../../catalog/model/limits.ts";
import { fileTag } from "../../catalog/model/preconditions.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { shownSha256 } from "../../encryption/digests.ts";
import type { ClusterKeys } from "../../encryption/types.ts";
import { stripContentType } from "./browser-display.ts";

/**
 * The maximum length of a whole condition. A header cannot be longer anyway, but conditions also arrive in JSON, XML
 * and archives.
 */
export const maxConditionLength = maxTagLength;

// The pattern is sticky and has no adjacent runs of whitespace, so matching takes linear time.
const listItem = /[ \t]*(?:(?:W\/)?("[\x21\x23-\x7e\x80-\xff]*")[ \t]*)?(?:,|$)/y;

/**
 * The suffix that Apache's modules append to an ETag when they compress a response; nginx makes the ETag weak instead.
 * This server issues only strong ETags that identify their bytes exactly, so both altered forms still identify them.
 * They are accepted in `If-Match` too, which would never match under strict comparison (RFC 9110 §13.1.1).
 */
const encodingSuffix = /-(?:gzip|br|zstd)"$/;

/** Parses the preconditions of a write request. Tags keep their quotes. @throws {DepositoError} `invalid-header` */
export function parsePreconditions(headers: IncomingHttpHeaders): Preconditions {
  return {
    ifMatch: stripContentTypes(parseMatch("If-Match", headers["if-match"])),
    ifNoneMatch: stripContentTypes(parseMatch("If-None-Match", headers["if-none-match"])),
  };
}

/** Makes the ETags sent to browsers (see `displayTagOf`) usable in preconditions. */
function stripContentTypes(match: Match | undefined): Match | undefined {
  return match?.type === "tags" ? { type: "tags", tags: match.tags.map(stripContentType) } : match;
}

/** A file's ETag in the HTTP API. */
export function shownFileTag(keys: ClusterKeys, { blob }: Pick<FileRecord, "blob">): string {
  return fileTag(shownSha256(keys, blob));
}

/** Whether `match` matches the ETag of an existing file. */
export function matchesTag(match: Match, quoted: string): boolean {
  return match.type === "any" || match.tags.includes(quoted);
}

/** @throws {DepositoError} `invalid-header` */
export function parseMatch(field: string, value: string | undefined): Match | undefined {
  if (value === undefined) return undefined;
  if (value.length > maxConditionLength)
    throw new DepositoError("invalid-header", `${field} must have at most ${maxConditionLength} characters`);
  if (value.trim() === "*") return { type: "any" };
  const tags = parseEntityTags(value);
  if (tags === undefined || tags.length === 0) {
    throw new DepositoError("invalid-header", `${field} must be * or a list of quoted entity tags`);
  }
  return {
    type: "tags",
    tags: tags.flatMap((tag) => (encodingSuffix.test(tag) ? [tag, tag.replace(encodingSuffix, '"')] : tag)),
  };
}

/** Parses a list of ETags, skipping empty members (RFC 9110 §5.6.1). Returns undefined if the list is malformed. */
function parseEntityTags(value: string): readonly string[] | undefined {
  const tags: string[] = [];
  listItem.lastIndex = 0;
  while (listItem.lastIndex < value.length) {
    const item = listItem.exec(value);
    if (item === null) return undefined;
    if (item[1] !== undefined) tags.push(item[1]);
  }
  return tags;
}
