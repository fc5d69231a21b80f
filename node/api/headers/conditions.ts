import type { IncomingHttpHeaders } from "node:http";
import { DepositoError, hasCode } from "../../base/errors.ts";
import type { Match } from "../../catalog/commands/command-types.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import type { Grant } from "../../service/request/grant.ts";
import type { ApiOptions } from "../options.ts";
import { matchesTag, parseIfMatch, parseIfNoneMatch } from "./entity-tags.ts";
import { parseHttpDate } from "./http-date.ts";

/** The validators of a representation. */
export interface Validators {
  /** Strong tags with their quotes, each of which matches. */
  readonly tags: readonly string[];
  /** When it last changed, in milliseconds. */
  readonly changedMs: number;
  /** `Last-Modified` of that change, as the protocol tells it. */
  readonly modifiedMs: number;
}

/** The whole second of a change. S3 tells it, in lists too. */
export function floorToSecondMs(ms: number): number {
  return Math.floor(ms / 1000) * 1000;
}

/**
 * `Last-Modified` of a change in the HTTP API: the first whole second after it, so that the former version never has the
 * same one. No client is sent a date in the future (RFC 9110 §8.8.2.1).
 */
export function lastModifiedMs(changedMs: number): number {
  return floorToSecondMs(changedMs) + 1000;
}

export type ReadVerdict = "send" | "not-modified" | "precondition-failed";

/**
 * Evaluates a read's preconditions in the order of RFC 9110 §13.2.2.
 * @throws {DepositoError} `invalid-header`: a condition is malformed. Only `If-Modified-Since` is ignored then, because
 * the answer has the bytes all the same.
 */
export function evaluateReadConditions(
  headers: IncomingHttpHeaders,
  validators: Validators,
  nowMs: number,
): ReadVerdict {
  const ifMatch = parseIfMatch(headers["if-match"]);
  const ifNoneMatch = parseIfNoneMatch(headers["if-none-match"]);
  const matches = (match: Match) => validators.tags.some((tag) => matchesTag(match, tag));
  if (ifMatch !== undefined) {
    if (!matches(ifMatch)) return "precondition-failed";
  } else if (isNewer(validators.changedMs, unmodifiedSince(headers, nowMs))) return "precondition-failed";
  if (ifNoneMatch !== undefined) return matches(ifNoneMatch) ? "not-modified" : "send";
  const modifiedSince = parseHttpDate(headers["if-modified-since"], nowMs);
  return modifiedSince !== undefined && validators.modifiedMs <= modifiedSince ? "not-modified" : "send";
}

/** @throws {DepositoError} `invalid-header`: it is no date, and a condition that is passed over would protect nothing. */
function unmodifiedSince(headers: IncomingHttpHeaders, nowMs: number): number | undefined {
  const field = headers["if-unmodified-since"];
  const date = parseHttpDate(field, nowMs);
  if (field === undefined || date !== undefined) return date;
  throw new DepositoError("invalid-header", "If-Unmodified-Since must be a date: Sun, 06 Nov 1994 08:49:37 GMT");
}

/** In the first second after a change readers are told the second that has begun, which must count later, too. */
function isNewer(changedMs: number, since: number | undefined): boolean {
  return since !== undefined && floorToSecondMs(changedMs) > since;
}

/** The header fields that make a change conditional. */
export const conditionHeaders = ["if-match", "if-none-match", "if-unmodified-since"] as const;

/** No file has it, so the log refuses the change. */
const unmatchableTag = '""';

/** The file that a request changes. */
export interface ConditionTarget {
  readonly grant: Grant;
  readonly name: FileName;
  /** The tag that its condition is compared with. */
  readonly tagOf: (record: FileRecord) => string;
  readonly changedMs: (record: FileRecord) => number;
  /** An earlier attempt of the request may have made the newer file itself, which the log knows. */
  readonly mayBeRetry: boolean;
}

/**
 * The same header fields with `If-Unmodified-Since` as a condition that the log can decide (RFC 9110 §13.1.4): the date
 * is compared with the present file, whose tag becomes `If-Match`, so that a newer file that comes in between counts.
 * @throws {DepositoError} `invalid-header`, `precondition-failed`, `no-quorum`
 */
export async function resolveUnmodifiedSince(
  { service, clock }: Pick<ApiOptions, "service" | "clock">,
  headers: IncomingHttpHeaders,
  { grant, name, tagOf, changedMs, mayBeRetry }: ConditionTarget,
): Promise<IncomingHttpHeaders> {
  if (headers["if-unmodified-since"] === undefined || headers["if-match"] !== undefined) return headers;
  const since = unmodifiedSince(headers, clock.wallMs());
  const current = await service.record(grant, name).catch((error: unknown) => {
    if (hasCode(error, "file-not-found")) return undefined;
    throw error;
  });
  if (current === undefined) return { ...headers, "if-none-match": "*" };
  const hasChanged = isNewer(changedMs(current), since);
  if (hasChanged && !mayBeRetry) throw new DepositoError("precondition-failed", "the file was changed since then");
  return { ...headers, "if-match": hasChanged ? unmatchableTag : tagOf(current) };
}

/** Whether a `Range` may be served: without `If-Range`, or when it is the strong tag; a date is a weak one (RFC 9110 §8.8.2.2). */
export function allowsRange(headers: IncomingHttpHeaders, etag: string): boolean {
  const ifRange = headers["if-range"];
  return ifRange === undefined || ifRange === etag;
}
