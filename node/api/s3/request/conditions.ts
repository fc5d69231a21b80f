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
import { parseMatch, parsePreconditions, shownFileTag } from "../../headers/entity-tags.ts";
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

/** Returns the conditional headers, with the ETags in `If-Match` and `If-None-Match` quoted. */
function withQuotes(headers: IncomingHttpHeaders): IncomingHttpHeaders {
  return {
    "if-match": quoted(headers["if-match"]),
    "if-none-match": quoted(headers["if-none-match"]),
    "if-modified-since": headers["if-modified-since"],
    "if-unmodified-since": headers["if-unmodified-since"],
  };
}

/**
 * Returns the name of the condition that keeps the object from being sent, if any. With `isNotModified`, a plain read
 * gets 304 for it.
 */
export function failedReadCondition(
  options: S3Options,
  headers: IncomingHttpHeaders,
  record: FileRecord,
): { readonly name: string; readonly isNotModified: boolean } | undefined {
  const changedMs = modifiedAtOf(record);
  const validators = {
    tags: etagsOf(options, record),
    changedMs,
    modifiedMs: floorToSecondMs(changedMs),
    staleUpTo: record.staleUpTo,
  };
  const verdict = evaluateReadConditions(withQuotes(headers), validators, options.clock.wallMs());
  if (verdict === "send") return undefined;
  const isNotModified = verdict === "not-modified";
  const [byTag, byDate] = isNotModified ? ["If-None-Match", "If-Modified-Since"] : ["If-Match", "If-Unmodified-Since"];
  return { name: headers[byTag.toLowerCase()] === undefined ? byDate : byTag, isNotModified };
}

/** Returns both ETags that identify an object: the S3 one and that of the HTTP API. */
export function etagsOf(options: S3Options, record: FileRecord): readonly string[] {
  return [`"${etagOf(options, record)}"`, shownFileTag(options.service.clusterKeys, record)];
}

/**
 * Returns the preconditions of a write. They are evaluated when its log entry is applied.
 * @throws {DepositoError} `invalid-header`, `precondition-failed`
 */
export function writeConditions(
  options: S3Options,
  exchange: S3Exchange,
  headers = exchange.request.headers,
): Promise<Preconditions> {
  return resolveUnmodifiedSince(options, withQuotes(headers), {
    grant: exchange.grant,
    name: fileNameOf(exchange),
    tagOf: contentTag,
    changedMs: modifiedAtOf,
    mayBeRetry: isSdkRetry(exchange),
  }).then(parsePreconditions);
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
  const failed = failedReadCondition(options, { ...headers, "if-modified-since": undefined }, record);
  if (failed !== undefined) throw preconditionFailed(failed.name);
  return {
    ifMatch: isConditional ? parseMatch("If-Match", recordTag(record.version)) : undefined,
    ifNoneMatch: undefined,
  };
}

export function preconditionFailed(condition: string): S3Error {
  return new S3Error("PreconditionFailed", preconditionFailedMessage, { Condition: condition });
}
