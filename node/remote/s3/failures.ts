/** Turns a store's error responses into `DepositoError`s, and decides which of them are worth a retry. */

import { DepositoError, type ErrorCode } from "../../base/errors.ts";
import { maxSkewMs } from "../../base/signature-skew.ts";
import { WrongSetting } from "../wrong-setting.ts";
import { type AnsweredRequest, findWrongSetting } from "./wrong-settings.ts";
import { textOf, type XmlElement } from "./xml.ts";

/** A failure that the same request may not meet again. */
export class TransientFailure extends DepositoError {
  constructor(message: string, retryAfterSeconds = 0) {
    super("remote-unreachable", message, retryAfterSeconds > 0 ? { retryAfterSeconds } : {});
  }
}

/** The store is there, and asks for fewer requests. */
export class Throttling extends TransientFailure {}

/** A response that the same request would meet again. Its status tells whether another request is worth a try. */
export class Rejection extends DepositoError {
  readonly status: number;

  constructor(code: ErrorCode, message: string, status: number) {
    super(code, message);
    this.status = status;
  }
}

export interface FailedRequest extends AnsweredRequest {
  readonly method: string;
  /** This node's time, in milliseconds since 1970. */
  readonly nowMs: number;
  /** Empty, or " through the proxy …". */
  readonly route: string;
}

/** Errors to retry whatever their status: Amazon sends some with 400 or 409, and any of them inside a 200. */
const transientCodes =
  /^(InternalError|ServiceUnavailable|RequestTimeout|IncompleteBody|BadDigest|OperationAborted|ConditionalRequestConflict)$/;
/** Amazon is never full, so each store has its own code. */
const fullCodes = /Quota|StorageFull|Insufficient(Storage|Capacity)/;
/** Garage and Backblaze B2 answer `AccessDenied`, so only the message tells. */
const fullMessages = /quota|storage cap/i;
const trafficMessages = /download|bandwidth|transaction|egress/i;
const meanings = new Map<string, ErrorCode>([
  ["NoSuchKey", "remote-not-found"],
  ["NoSuchUpload", "remote-not-found"],
  ["InvalidRange", "remote-damaged"],
  ["InvalidPart", "remote-damaged"],
]);
const maxQuotedLength = 200;

/** `error` is the response's `Error` element, if it has one. */
export function failureOf(request: FailedRequest, error: XmlElement | undefined): DepositoError {
  const { method, status, headers, route } = request;
  const code = textOf(error, "Code") ?? "";
  const detail = textOf(error, "Message") ?? "";
  // Without a code, the response may be the proxy's own.
  const message = `the remote answered ${quote(`${status} ${code}`.trim() + (detail && `: ${detail}`))}${code ? "" : route}`;
  const reject = (meaning: ErrorCode, advice = "") => new Rejection(meaning, message + advice, status);
  const saysFull = fullCodes.test(code) || (status === 403 && method !== "GET" && fullMessages.test(detail));
  if (status === 507 || (saysFull && !trafficMessages.test(detail))) return reject("remote-full");
  // Cloudflare R2 takes one write a second to a key, so an earlier retry would be refused again.
  if (status === 429) return new Throttling(message, Math.max(1, Number(headers["retry-after"]) || 0));
  if (status === 503 || code === "SlowDown" || code === "Throttling")
    return new Throttling(message, Number(headers["retry-after"]));
  if ((status >= 500 && status !== 501) || status === 408 || transientCodes.test(code))
    return new TransientFailure(message, Number(headers["retry-after"]));
  const advice = adviceFor(request, code);
  const wrong = advice === "" ? findWrongSetting(request, error) : undefined;
  if (wrong !== undefined) return new WrongSetting("remote-refused", `${wrong} (${message})`);
  const meaning = meanings.get(code) ?? (status === 416 ? "remote-damaged" : undefined);
  if (meaning !== undefined) return reject(meaning);
  if (code === "InvalidObjectState")
    return reject("remote-damaged", "; the object is in an archive tier: move it back to a class that can be read");
  if (status >= 300 && status < 400)
    return reject("remote-refused", "; redirects are not followed: give the bucket's own URL");
  if (advice !== "" || code !== "") return reject("remote-refused", advice);
  // A proxy's 404 must not pass for a lost object.
  return new Rejection("remote-unreachable", notS3(`status ${status} without an error code${route}`).message, status);
}

function adviceFor({ status, headers, nowMs }: FailedRequest, code: string): string {
  if (status === 413 || code === "EntityTooLarge")
    return "; the request is too large: raise the size limit for requests at the store, or at the proxy in front of it";
  if (status === 407) return "; give the proxy's user and password in HTTPS_PROXY or HTTP_PROXY";
  const skewMs = nowMs - Date.parse(headers.date ?? "");
  const isSkewed = Math.abs(skewMs) > maxSkewMs;
  // Not every store has a code for it.
  if (code === "RequestTimeTooSkewed" || (isSkewed && code !== "" && (status === 400 || status === 403))) {
    const minutes = `${Math.round(Math.abs(skewMs) / 60_000)} minutes ${skewMs > 0 ? "ahead of" : "behind"}`;
    return `; this node's clock is ${isSkewed ? minutes : "too far from"} the store's: correct the one that is wrong`;
  }
  return "";
}

export function notS3(what: string): DepositoError {
  return new DepositoError("remote-unreachable", `the remote sent ${what}: check that its URL is that of an S3 API`);
}

/** Makes a store's text safe for logs and terminals. */
export function quote(text: string): string {
  return text.slice(0, maxQuotedLength).replace(/[^ -~]/g, "?");
}
