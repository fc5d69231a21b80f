/**
 * Evaluates conditional request headers (RFC 9110 §13) for both the HTTP API and S3. Conditions on reads are decided
 * here. Conditions on writes are decided when the log entry is applied. A log entry cannot compare dates, so
 * `resolveUnmodifiedSince` first converts a date to an ETag.
 */

import type { IncomingHttpHeaders } from "node:http";
import { DepositoError, hasCode } from "../../base/errors.ts";
import type { Match } from "../../catalog/commands/command-types.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import type { Grant } from "../../service/request/grant.ts";
import type { ApiOptions } from "../options.ts";
import { matchesTag, parseMatch } from "./entity-tags.ts";
import { parseHttpDate } from "./http-date.ts";

interface ChangeTimes {
  /** The time of the last change, in Unix milliseconds. */
  readonly changedMs: number;
  readonly staleUpTo: FileRecord["staleUpTo"];
}

export interface Validators extends ChangeTimes {
  /** Strong ETags, with their quotes. A condition may match any of them. */
  readonly tags: readonly string[];
  /** The `Last-Modified` value that the protocol reports for the last change. */
  readonly modifiedMs: number;
}

/** Rounds down to a full second. S3 reports modification times this way, in listings too. */
export function floorToSecondMs(ms: number): number {
  return Math.floor(ms / 1000) * 1000;
}

/**
 * The HTTP API's `Last-Modified` for a change: the first full second after it, so that it always differs from the date
 * sent for the previous version. No client is sent a date in the future (RFC 9110 §8.8.2.1).
 */
export function lastModifiedMs(changedMs: number): number {
  return floorToSecondMs(changedMs) + 1000;
}

export type ReadVerdict = "send" | "not-modified" | "precondition-failed";

/**
 * Evaluates a read's preconditions in the order of RFC 9110 §13.2.2.
 * @throws {DepositoError} `invalid-header`: a condition is malformed. Only a malformed `If-Modified-Since` is ignored,
 * because sending the file anyway is harmless.
 */
export function evaluateReadConditions(
  headers: IncomingHttpHeaders,
  validators: Validators,
  nowMs: number,
): ReadVerdict {
  const ifMatch = parseMatch("If-Match", headers["if-match"]);
  const ifNoneMatch = parseMatch("If-None-Match", headers["if-none-match"]);
  const matches = (match: Match) => validators.tags.some((tag) => matchesTag(match, tag));
  if (ifMatch !== undefined) {
    if (!matches(ifMatch)) return "precondition-failed";
  } else if (isNewer(validators, unmodifiedSince(headers, nowMs))) return "precondition-failed";
  if (ifNoneMatch !== undefined) return matches(ifNoneMatch) ? "not-modified" : "send";
  const modifiedSince = parseHttpDate(headers["if-modified-since"], nowMs);
  if (modifiedSince === undefined || mayBeStale(validators, modifiedSince)) return "send";
  return validators.modifiedMs <= modifiedSince ? "not-modified" : "send";
}

/**
 * @throws {DepositoError} `invalid-header`: the value is not a date. Ignoring it would leave the client unprotected.
 */
function unmodifiedSince(headers: IncomingHttpHeaders, nowMs: number): number | undefined {
  const field = headers["if-unmodified-since"];
  const date = parseHttpDate(field, nowMs);
  if (field === undefined || date !== undefined) return date;
  throw new DepositoError("invalid-header", "If-Unmodified-Since must be a date: Sun, 06 Nov 1994 08:49:37 GMT");
}

/**
 * Compares full seconds. During the first second after a change, readers get the current second as `Last-Modified`, and
 * that date must keep matching later.
 */
function isNewer(times: ChangeTimes, since: number | undefined): boolean {
  return since !== undefined && (floorToSecondMs(times.changedMs) > since || mayBeStale(times, since));
}

/** Whether a date after the file's own may be that of older bytes, which were written while a clock was ahead. */
function mayBeStale({ changedMs, staleUpTo }: ChangeTimes, date: number): boolean {
  return staleUpTo !== undefined && lastModifiedMs(changedMs) < date && date <= lastModifiedMs(staleUpTo);
}

/** The header fields that make a change conditional. */
export const conditionHeaders = ["if-match", "if-none-match", "if-unmodified-since"] as const;

/** No file has this tag, so the change is refused when it is applied. */
const unmatchableTag = '""';

/** The file that a request changes. */
export interface ConditionTarget {
  readonly grant: Grant;
  readonly name: FileName;
  /** Returns the ETag that the request's condition is compared with. */
  readonly tagOf: (record: FileRecord) => string;
  readonly changedMs: (record: FileRecord) => number;
  /** Whether an earlier attempt of this request may have written the newer file. Only the replicated log can tell. */
  readonly mayBeRetry: boolean;
}

/**
 * Returns the headers with `If-Unmodified-Since` (RFC 9110 §13.1.4) converted to a condition that can be decided when
 * the log entry is applied. The date is checked against the current file, whose ETag then becomes `If-Match`, so a
 * concurrent write still fails the condition.
 * @throws {DepositoError} `invalid-header`, `precondition-failed`, `no-quorum`
 */
export async function resolveUnmodifiedSince(
  { service, clock }: Pick<ApiOptions, "service" | "clock">,
  headers: IncomingHttpHeaders,
  { grant, name, tagOf, changedMs, mayBeRetry }: ConditionTarget,
): Promise<IncomingHttpHeaders> {
  if (headers["if-unmodified-since"] === undefined || headers["if-match"] !== undefined) return headers;
  const since = unmodifiedSince(headers, clock.wallMs());
  const current = await service.record(grant, name, "list").catch((error: unknown) => {
    if (hasCode(error, "file-not-found")) return undefined;
    throw error;
  });
  if (current === undefined) return { ...headers, "if-none-match": "*" };
  const hasChanged = isNewer({ changedMs: changedMs(current), staleUpTo: current.staleUpTo }, since);
  if (hasChanged && !mayBeRetry)
    throw new DepositoError("precondition-failed", "the file was modified after the given date");
  return { ...headers, "if-match": hasChanged ? unmatchableTag : tagOf(current) };
}

/**
 * Whether `Range` applies: `If-Range` is absent or equals the strong ETag. A date never matches, because it is a weak
 * validator (RFC 9110 §8.8.2.2).
 */
export function allowsRange(headers: IncomingHttpHeaders, etag: string): boolean {
  const ifRange = headers["if-range"];
  return ifRange === undefined || ifRange === etag;
}
