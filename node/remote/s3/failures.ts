/** Turns a store's error responses into `DepositoError`s, and decides which of them are worth a retry. */

import type { IncomingHttpHeaders } from "node:http";
import { DepositoError, type ErrorCode } from "../../base/errors.ts";
import { textOf, type XmlElement } from "./xml.ts";

/** A failure that the same request may not meet again. */
export class TransientFailure extends DepositoError {
  constructor(message: string, retryAfterSeconds = 0) {
    super("remote-unreachable", message, retryAfterSeconds > 0 ? { retryAfterSeconds } : {});
  }
}

/** Errors to retry whatever their status: Amazon sends some with 400 or 409, and any of them inside a 200. */
const transientCodes =
  /^(InternalError|ServiceUnavailable|SlowDown|Throttling|RequestTimeout|IncompleteBody|BadDigest|OperationAborted|ConditionalRequestConflict)$/;
/** Amazon is never full, so each store has its own code. */
const fullCodes = /Quota|StorageFull|Insufficient(Storage|Capacity)/;
const meanings = new Map<string, ErrorCode>([
  ["NoSuchKey", "remote-not-found"],
  ["NoSuchUpload", "remote-not-found"],
  ["InvalidRange", "remote-damaged"],
  ["InvalidPart", "remote-damaged"],
]);
const maxQuotedLength = 200;

/** `error` is the response's `Error` element, if it has one. */
export function failureOf(status: number, headers: IncomingHttpHeaders, error: XmlElement | undefined): DepositoError {
  const code = textOf(error, "Code") ?? "";
  const detail = textOf(error, "Message");
  const message = `the remote answered ${quote(`${status} ${code}`.trim() + (detail ? `: ${detail}` : ""))}`;
  if (status === 507 || fullCodes.test(code)) return new DepositoError("remote-full", message);
  if ((status >= 500 && status !== 501) || status === 408 || status === 429 || transientCodes.test(code))
    return new TransientFailure(message, Number(headers["retry-after"]));
  const meaning = meanings.get(code) ?? (status === 416 ? "remote-damaged" : undefined);
  if (meaning !== undefined) return new DepositoError(meaning, message);
  const region = String(headers["x-amz-bucket-region"] ?? textOf(error, "Region") ?? "");
  const hint = region !== "" && status < 403 ? ` (the bucket is in the region ${quote(region)})` : "";
  if (status >= 300 && status < 400)
    return new DepositoError(
      "remote-refused",
      `${message}${hint}; redirects are not followed: give the bucket's own URL`,
    );
  // A proxy's 404 must not pass for a lost object.
  if (code === "") return notS3(`status ${status} without an error code`);
  return new DepositoError("remote-refused", message + hint);
}

export function notS3(what: string): DepositoError {
  return new DepositoError("remote-unreachable", `the remote sent ${what}: check that its URL is that of an S3 API`);
}

/** Makes a store's text safe for logs and terminals. */
export function quote(text: string): string {
  return text.slice(0, maxQuotedLength).replace(/[^ -~]/g, "?");
}
