import type { IncomingHttpHeaders } from "node:http";
import { DepositoError } from "../../base/errors.ts";
import type { Match, Preconditions } from "../../catalog/commands/command-types.ts";
import { maxTagLength } from "../../catalog/model/limits.ts";
import { stripContentType } from "./browser-display.ts";

/** Of a whole condition. A header field cannot be longer, but JSON, XML and archives bring conditions too. */
export const maxConditionLength = maxTagLength;

// Sticky, and no two runs of spaces are adjacent, so that any text costs one pass.
const listItem = /[ \t]*(?:(?:W\/)?("[\x21\x23-\x7e\x80-\xff]*")[ \t]*)?(?:,|$)/y;

/**
 * What Apache's modules put behind a tag when they compress. nginx makes the tag weak instead. No tag that is made here is weak, and each names
 * its bytes exactly: so either still does, in `If-Match` too, which would never hold again if it were compared strictly (RFC 9110 §13.1.1).
 */
const encodingSuffix = /-(?:gzip|br|zstd)"$/;

/**
 * The preconditions of a request that may change something; tags keep their quotes.
 * @throws {DepositoError} `invalid-header`
 */
export function parsePreconditions(headers: IncomingHttpHeaders): Preconditions {
  const [ifMatch, ifNoneMatch] = [parseIfMatch(headers["if-match"]), parseIfNoneMatch(headers["if-none-match"])];
  return { ifMatch: stripContentTypes(ifMatch), ifNoneMatch: stripContentTypes(ifNoneMatch) };
}

/** @throws {DepositoError} `invalid-header` */
export function parseIfMatch(value: string | undefined): Match | undefined {
  return parseMatch("If-Match", value);
}

/** @throws {DepositoError} `invalid-header` */
export function parseIfNoneMatch(value: string | undefined): Match | undefined {
  return parseMatch("If-None-Match", value);
}

/** Accepts also the tags of files as browsers are shown them. */
function stripContentTypes(match: Match | undefined): Match | undefined {
  return match?.type === "tags" ? { type: "tags", tags: match.tags.map(stripContentType) } : match;
}

/** Whether a tag that exists is named by `match`. */
export function matchesTag(match: Match, quoted: string): boolean {
  return match.type === "any" || match.tags.includes(quoted);
}

function parseMatch(field: string, value: string | undefined): Match | undefined {
  if (value === undefined) return undefined;
  if (value.length > maxConditionLength)
    throw new DepositoError("invalid-header", `${field} may have ${maxConditionLength} characters at most`);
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

/** The tags of a list, empty members skipped (RFC 9110 §5.6.1); undefined when it is not one. */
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
