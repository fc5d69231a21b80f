/**
 * Turns an error into a reason that others may read. An error's message is written for the sender, and may quote the
 * request, where a secret can be in any field by mistake. So a message is kept whole only if its code is listed here.
 */

import { unescape as decodeLeniently } from "node:querystring";
import { hasCode } from "../../base/errors.ts";
import type { S3Code } from "../../s3-format/errors.ts";
import { WrongCredentials } from "../../service/access/authentication.ts";
import { withoutLinkSecret } from "../escaped-links.ts";
import type { Exchange, Failure } from "../exchange.ts";
import { hasBody } from "../transfer/unused-body.ts";

const maxReasonLength = 600;
/** No secret is shorter. */
const minQuoteLength = 8;
/** Anyone can have a request searched for quotes, so the search must be short. */
const maxSearchedLength = 4096;
const withheld = "only the sender was told the details, because they may quote a secret or the request's body";

const lacksRightOrSpace: ReadonlySet<string> = new Set([
  "AccessDenied",
  "InsufficientStorage",
  "XMinioAdminBucketQuotaExceeded",
  "forbidden",
  "not-enough-space",
]);

/** The codes whose messages quote at most the host, and the names of files and fields. */
const quotesNoValues: ReadonlySet<string> = new Set([
  ...lacksRightOrSpace,
  "WrongPort",
  ...([
    "AuthorizationHeaderMalformed",
    "AuthorizationQueryParametersError",
    "BadDigest",
    "BucketAlreadyOwnedByYou",
    "EntityTooLarge",
    "EntityTooSmall",
    "ExpiredToken",
    "IncompleteBody",
    "InvalidAccessKeyId",
    "InvalidBucketName",
    "InvalidPartOrder",
    "InvalidToken",
    "MethodNotAllowed",
    "NoSuchBucket",
    "NoSuchKey",
    "NoSuchUpload",
    "RequestTimeTooSkewed",
    "RequestTimeout",
    "ServiceUnavailable",
    "SignatureDoesNotMatch",
    "SlowDown",
  ] satisfies S3Code[]),
  "InvalidClientTokenId",
  "InvalidIdentityToken",
  "ExpiredTokenException",
  "Throttling",
  "bucket-not-found",
  "file-not-found",
  "file-too-large",
  "folder-not-found",
  "limit-reached",
  "lock-not-found",
  "locked",
  "method-not-allowed",
  "no-quorum",
  "no-such-route",
  "not-enough-nodes",
  "too-many-requests",
  "unauthenticated",
  "upload-timeout",
  "upload-unreachable",
]);

/** Their path or query names a user or a key, and somebody may have typed its secret there. */
export const accountRoute = /^(?:\/v1\/(?:users|groups|policies|keys|clients|cluster)\b|s3 admin)/;
export const webdavRoute = /^\/dav\b/;
/** Their body is a file's content, which nothing parses. */
const uploadRoute = /^(?:s3 PUT \/\{bucket\}\/\{key\}(?:\?uploadId)?|\/v1\/files\/\{name\})$/;

/** Whether the sender lacked a right or space, even if it was told something else. */
export function isDenial({ code, error }: Failure): boolean {
  return lacksRightOrSpace.has(code) || hiddenCauseOf(error) !== undefined;
}

/** `isAboutFiles` is false for requests about keys, users or the cluster, whose every input may be a secret. */
export function reasonOf({ code, message, error }: Failure, exchange: Exchange, isAboutFiles: boolean): string {
  const { request, response, target } = exchange;
  if (hasCode(error, "upload-aborted")) return "the client disconnected before its request was complete";
  if (error instanceof WrongCredentials) return error.reason;
  if (code === "InternalError" || code === "internal-error")
    return "an internal error: look for the request's id in the node's log";
  const { host = "" } = request.headers;
  const whole = hiddenCauseOf(error) ?? message;
  // A program may mistake `user:password@host` for the host.
  const text = recordText(host.includes("@") ? whole.replace(host, "…") : whole, maxReasonLength);
  if (lacksRightOrSpace.has(code) && accountRoute.test(response.locals.route))
    return withoutQuotes(text, [...target.path.split("/").slice(3), target.query]);
  if (quotesNoValues.has(code)) return text;
  const { route } = response.locals;
  const isUpload = uploadRoute.test(route) || (request.method === "PUT" && webdavRoute.test(route));
  const hasDocument = hasBody(request) && !isUpload;
  if (!isAboutFiles || hasDocument) return withheld;
  // No message quotes Authorization, and its list of signed headers would hide the name of the wrong one.
  return withoutQuotes(text, [target.query, ...Object.values({ ...request.headers, authorization: "" })]);
}

/** A refusal that must not tell the sender of a file, or of the client's usage, has the real one as its cause. */
function hiddenCauseOf(error: unknown): string | undefined {
  const cause = error instanceof Error ? error.cause : undefined;
  return hasCode(cause, "forbidden") || hasCode(cause, "not-enough-space") ? cause.message : undefined;
}

/** A link whose `?` was escaped or lost has its credentials in the file's name. */
const linkCredentials = /((?:Signature|Credential|Security-Token|AWSAccessKeyId)(?:=|%(?:25)*3D)).+/is;

/** Cuts off a link's credentials. Shortens in the middle, because a reason ends with its cause. */
export function recordText(text: string, maxLength: number): string {
  const safe = withoutLinkSecret(text).replace(linkCredentials, "$1…");
  const half = Math.floor((maxLength - 1) / 2);
  const short = safe.length <= maxLength ? safe : `${safe.slice(0, half)}…${safe.slice(-half)}`;
  // A copy, because a slice keeps its whole source in memory. This also mends a split surrogate pair.
  return Buffer.from(short).toString();
}

/** Replaces each stretch that `text` shares with one of the values, as it was sent or decoded. */
function withoutQuotes(text: string, values: readonly unknown[]): string {
  const sent = values.join("\n");
  if (sent.length > maxSearchedLength) return withheld;
  const forms = new Set([sent, decodeLeniently(sent), decodeLeniently(sent.replaceAll("+", " "))]);
  const inputs = [...forms].join("\n").toLowerCase();
  let kept = "";
  let quoteEnd = -1;
  for (let index = 0; index < text.length; index++) {
    const end = index + minQuoteLength;
    if (end <= text.length && inputs.includes(text.slice(index, end).toLowerCase())) {
      if (index > quoteEnd) kept += "…";
      quoteEnd = end;
    }
    if (index >= quoteEnd) kept += text.charAt(index);
  }
  return kept;
}
