/**
 * Evaluates the conditional headers (`If-Match` and the like) of S3 reads, and converts those of writes into
 * preconditions that the catalog checks.
 */

import type { IncomingHttpHeaders } from "node:http";
import type { Preconditions } from "../../../catalog/commands/command-types.ts";
import { contentTag, recordTag } from "../../../catalog/model/preconditions.ts";
import { modifiedAtOf } from "../../../catalog/model/record-updates.ts";
import type { FileRecord } from "../../../catalog/model/types.ts";
import { preconditionFailedMessage, S3Error } from "../../../s3-format/errors.ts";
import { fileNameOf } from "../../../s3-format/object/key.ts";
import { evaluateReadConditions, floorToSecondMs, resolveUnmodifiedSince } from "../../headers/conditions.ts";
import { parseIfMatch, parsePreconditions, shownFileTag } from "../../headers/entity-tags.ts";
import type { S3Exchange, S3Options } from "../exchange.ts";
import { etagOf } from "../object/info.ts";
import { isSdkRetry } from "./idempotency.ts";

/** Adds the quotes around ETags that some clients omit. */
function quoted(value: string | undefined): string | undefined {
  if (value === undefined || value.trim() === "*" || value.includes('"')) return value;
  return value
    .split(",")
    .map((tag) => `"${tag.trim()}"`)
    .join(",");
}

/** Returns the headers with the ETags in `If-Match` and `If-None-Match` quoted. */
function withQuotes(headers: IncomingHttpHeaders): IncomingHttpHeaders {
  return { ...headers, "if-match": quoted(headers["if-match"]), "if-none-match": quoted(headers["if-none-match"]) };
}

/** Returns normally if the object should be sent. @throws {S3Error} `PreconditionFailed`, `NotModified` */
export function checkReadConditions(options: S3Options, headers: IncomingHttpHeaders, record: FileRecord): void {
  const changedMs = modifiedAtOf(record);
  const validators = { tags: etagsOf(options, record), changedMs, modifiedMs: floorToSecondMs(changedMs) };
  switch (evaluateReadConditions(withQuotes(headers), validators, options.clock.wallMs())) {
    case "send":
      return;
    case "not-modified":
      throw new S3Error("NotModified", "Not Modified");
    case "precondition-failed":
      throw preconditionFailed(headers["if-match"] === undefined ? "If-Unmodified-Since" : "If-Match");
  }
}

/** Returns both ETags that identify an object: the S3 one and that of the HTTP API. */
export function etagsOf(options: S3Options, record: FileRecord): readonly string[] {
  return [`"${etagOf(options, record)}"`, shownFileTag(options.service.clusterKeys, record)];
}

/**
 * Returns the preconditions of a write. They are evaluated when its log entry is applied.
 * @throws {DepositoError} `invalid-header`, `precondition-failed`
 */
export async function writeConditions(
  options: S3Options,
  exchange: S3Exchange,
  headers = exchange.request.headers,
): Promise<Preconditions> {
  const pinned = await resolveUnmodifiedSince(options, withQuotes(headers), {
    grant: exchange.grant,
    name: fileNameOf(exchange),
    tagOf: contentTag,
    changedMs: modifiedAtOf,
    mayBeRetry: isSdkRetry(exchange),
  });
  return parsePreconditions(pinned);
}

/**
 * Returns the preconditions of a metadata-only change. Checks the conditions against `record`, then pins the change to
 * that record's version. Copy-source conditions also pin it, for a copy of an object onto itself.
 * @throws {S3Error} `PreconditionFailed`
 */
export function editConditions(options: S3Options, headers: IncomingHttpHeaders, record: FileRecord): Preconditions {
  const names = Object.keys(headers);
  const isConditional = names.some((name) =>
    /^(?:x-amz-copy-source-)?if-(?:none-)?match$|if-(?:un)?modified-since$/.test(name),
  );
  try {
    checkReadConditions(options, { ...headers, "if-modified-since": undefined }, record);
  } catch (error) {
    if (error instanceof S3Error && error.code === "NotModified") throw preconditionFailed("If-None-Match");
    throw error;
  }
  return { ifMatch: isConditional ? parseIfMatch(recordTag(record.version)) : undefined, ifNoneMatch: undefined };
}

export function preconditionFailed(condition: string): S3Error {
  return new S3Error("PreconditionFailed", preconditionFailedMessage, { Condition: condition });
}
