import type { IncomingHttpHeaders } from "node:http";
import { modifiedAtOf } from "../../catalog/file-changes.ts";
import { fileTag, recordTag } from "../../catalog/preconditions.ts";
import type { FileRecord, Preconditions } from "../../catalog/types.ts";
import { evaluateRead, pinnedByDate, wholeSecondMs } from "../conditions.ts";
import { parseIfMatch, parsePreconditions } from "../headers/entity-tags.ts";
import { conditionFailed, S3Error } from "./errors.ts";
import { fileNameOf, type S3Exchange, type S3Options } from "./exchange.ts";
import { isLaterAttempt } from "./invocation.ts";
import { tagOf } from "./object-facts.ts";

/** Some clients leave the quotes out. */
function quoted(value: string | undefined): string | undefined {
  if (value === undefined || value.trim() === "*" || value.includes('"')) return value;
  return value
    .split(",")
    .map((tag) => `"${tag.trim()}"`)
    .join(",");
}

/** The header fields of a request, with the quotes that some clients leave out. */
function withQuotes(headers: IncomingHttpHeaders): IncomingHttpHeaders {
  return { ...headers, "if-match": quoted(headers["if-match"]), "if-none-match": quoted(headers["if-none-match"]) };
}

/** Whether a reader gets the object. @throws {S3Error} `PreconditionFailed`, `NotModified` */
export function checkRead(headers: IncomingHttpHeaders, record: FileRecord, changedMs: number, nowMs: number): void {
  const validators = { tags: tagsOf(record), changedMs, modifiedMs: wholeSecondMs(changedMs) };
  switch (evaluateRead(withQuotes(headers), validators, nowMs)) {
    case "send":
      return;
    case "not-modified":
      throw new S3Error("NotModified", "Not Modified");
    case "precondition-failed":
      throw preconditionFailed(headers["if-match"] === undefined ? "If-Unmodified-Since" : "If-Match");
  }
}

/** Either tag stands for the object: S3's, and that of the other door. */
export function tagsOf(record: FileRecord): readonly string[] {
  return [`"${tagOf(record)}"`, fileTag(record.blob.sha256)];
}

/**
 * The preconditions of a write, which the log decides.
 * @throws {DepositoError} `invalid-header`, `precondition-failed`
 */
export async function writeConditions(
  options: S3Options,
  exchange: S3Exchange,
  headers = exchange.request.headers,
): Promise<Preconditions> {
  const pinned = await pinnedByDate(options, withQuotes(headers), {
    grant: exchange.grant,
    name: fileNameOf(exchange),
    tagOf: ({ blob }) => fileTag(blob.sha256),
    changedMs: modifiedAtOf,
    mayBeRepeated: isLaterAttempt(exchange),
  });
  return parsePreconditions(pinned);
}

/**
 * The same for a change that brings no bytes: what holds of `record` is bound to its version, also as the source of a copy onto itself.
 * @throws {S3Error} `PreconditionFailed`
 */
export function editConditions(headers: IncomingHttpHeaders, record: FileRecord, nowMs: number): Preconditions {
  const names = Object.keys(headers);
  const isBound = names.some((name) =>
    /^(?:x-amz-copy-source-)?if-(?:none-)?match$|if-(?:un)?modified-since$/.test(name),
  );
  try {
    checkRead({ ...headers, "if-modified-since": undefined }, record, modifiedAtOf(record), nowMs);
  } catch (error) {
    if (error instanceof S3Error && error.code === "NotModified") throw preconditionFailed("If-None-Match");
    throw error;
  }
  return { ifMatch: isBound ? parseIfMatch(recordTag(record.version)) : undefined, ifNoneMatch: undefined };
}

export function preconditionFailed(condition: string): S3Error {
  return new S3Error("PreconditionFailed", conditionFailed, { Condition: condition });
}
