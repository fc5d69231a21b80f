/**
 * Parses and verifies AWS Signature Version 2, which boto3 uses for presigned URLs by default and `s3cmd signurl`
 * always uses. This version signs neither the host nor the body.
 */

import { createHmac } from "node:crypto";
import { maxSkewMs } from "../../../base/signature-skew.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import { isMetadataHeader } from "../../headers/file-metadata.ts";
import { parseHttpDate } from "../../headers/http-date.ts";
import { findSubresource, selectsOperation } from "../request/subresource.ts";
import { AlteredRequest, findAlteration } from "./signature-mismatch.ts";
import { expandCompactTime, type SignedRequest, signaturesMatch, skewError, unsignedPayload } from "./signature-v4.ts";

/** A parsed version 2 signature that has not been verified yet. */
export interface SignatureV2 {
  readonly accessKey: string;
  readonly signature: string;
  /**
   * Candidates for the signed date. A client that sends `x-amz-date` signs either its `Date` header or an empty string.
   */
  readonly dates: readonly string[];
  readonly payload: string;
}

const presignedParameters = ["AWSAccessKeyId", "Signature", "Expires"] as const;

/**
 * Returns undefined if the request has no version 2 signature.
 * @throws {S3Error} if the signature is malformed or expired, or the clocks differ too much
 */
export function parseSignatureV2({ request, query }: SignedRequest, nowMs: number): SignatureV2 | undefined {
  const { headers } = request;
  const field = headers.authorization;
  const isPresigned = query.has("AWSAccessKeyId") && query.has("Signature");
  if (!isPresigned && field?.startsWith("AWS ") !== true) return undefined;
  if (isPresigned && field !== undefined)
    throw new S3Error("InvalidArgument", "send the signature in the header or in the query, not in both");
  const unsigned = Object.keys(headers).find(isMetadataHeader);
  if (unsigned !== undefined)
    throw new S3Error(
      "AccessDenied",
      `signature version 2 does not cover ${unsigned}: use version 4, or x-amz-storage-class`,
    );
  const payload = String(headers["x-amz-content-sha256"] ?? unsignedPayload);
  if (isPresigned) return { ...parsePresigned(query, nowMs), payload };
  const [, accessKey, signature] = /^AWS ([^: ]+):([^: ]+)$/.exec(field ?? "") ?? [];
  if (accessKey === undefined || signature === undefined)
    throw new S3Error("InvalidArgument", "the Authorization header must have the form AWS <client id>:<signature>");
  const amzDate = headers["x-amz-date"];
  checkClockSkew(String(amzDate ?? headers.date ?? ""), nowMs);
  return { accessKey, signature, dates: [headers.date ?? "", ...(amzDate === undefined ? [] : [""])], payload };
}

function parsePresigned(query: ReadonlyMap<string, string>, nowMs: number): Omit<SignatureV2, "payload"> {
  const [accessKey = "", signature = "", expires = ""] = presignedParameters.map((name) => query.get(name));
  if (!/^\d{1,12}$/.test(expires)) throw new S3Error("AccessDenied", "Expires must be a Unix time in seconds");
  if (Number(expires) * 1000 < nowMs) throw new S3Error("AccessDenied", "this link has expired");
  return { accessKey, signature, dates: [expires] };
}

function checkClockSkew(date: string, nowMs: number): void {
  const atMs = parseHttpDate(date, nowMs) ?? Date.parse(expandCompactTime(date));
  if (!(atMs >= 0)) throw new S3Error("AccessDenied", "a signed request needs a valid x-amz-date or Date");
  if (Math.abs(nowMs - atMs) > maxSkewMs) throw skewError(date, nowMs);
}

/**
 * Checks the signature against the one computed from `secret`.
 * @throws {S3Error} `SignatureDoesNotMatch`, with the string that the server signed; `AccessDenied` if the signature
 * does not cover the subresource that the request changes
 */
export function verifySignatureV2(parsed: SignatureV2, signed: SignedRequest, secret: string): void {
  const { request, target, query } = signed;
  const { signature } = parsed;
  const subresource = findSubresource(request.method, query);
  const isRead = request.method === "GET" || request.method === "HEAD";
  // Otherwise, `list-type=2&` before the query would turn a link for `?location` into a listing.
  const signsAnother = query.keys().some((name) => selectsOperation(name) && signedParameters.has(name));
  if (subresource !== "" && !signedParameters.has(subresource) && (!isRead || signsAnother))
    throw new S3Error("AccessDenied", `signature version 2 does not cover ?${subresource}: sign with version 4`);
  // boto3 signs a bucket path with a trailing slash, but sends it without one.
  const isBucket = signed.bucketOfHost === undefined && /^\/[^/]+$/.test(signed.target.path);
  const textsWithout = (omitted: readonly string[], parameters = query) =>
    (isBucket ? ["", "/"] : [""]).flatMap((pathSuffix) =>
      parsed.dates.map((date) => stringToSign({ ...signed, query: parameters }, date, pathSuffix, omitted)),
    );
  const texts = textsWithout([]);
  // Node decodes headers as Latin-1, one character per byte. Python signs the UTF-8 encoding of those characters.
  const isValid = (text: string, given = signature) =>
    [Buffer.from(text, "latin1"), Buffer.from(text)].some((bytes) =>
      signaturesMatch(given, createHmac("sha1", secret).update(bytes).digest("base64")),
    );
  if (texts.some((text) => isValid(text))) return;
  const details = {
    AWSAccessKeyId: parsed.accessKey,
    StringToSign: texts[0] ?? "",
    SignatureProvided: signature,
  };
  const textsOf = (original: string) => textsWithout([], new Map(new URLSearchParams(original)));
  const alteration = findAlteration({ request, query: target.query, signature, textsOf, isValid });
  if (alteration !== undefined) throw new AlteredRequest(alteration, details);
  const unsigned = likelyUnsigned(signed).find((names) => textsWithout(names).some((text) => isValid(text)));
  if (unsigned === undefined)
    throw new S3Error("SignatureDoesNotMatch", "the signature does not match: check the secret key", details);
  const advice = "sign every x-amz- header that the request sends";
  throw new AlteredRequest(`the signature does not cover ${unsigned.join(", ")}: ${advice}`, details, advice);
}

/** Version 2 does not list what it signs. The user of a link may have added all headers, or only the key of SSE-C. */
function likelyUnsigned({ request, query }: SignedRequest): readonly (readonly string[])[] {
  const inLink = new Set(query.keys().map((name) => name.toLowerCase()));
  const added = Object.keys(request.headers).filter((name) => name.startsWith("x-amz-") && !inLink.has(name));
  return [added, added.filter((name) => name.includes("-customer-key"))].filter((names) => names.length > 0);
}

/** The query parameters that the signature covers, as listed in botocore. */
const signedParameters: ReadonlySet<string> = new Set(
  (
    "accelerate acl analytics cors defaultObjectAcl delete inventory lifecycle location logging metrics notification object-lock partNumber " +
    "policy replication requestPayment response-cache-control response-content-disposition response-content-encoding response-content-language " +
    "response-content-type response-expires restore select select-type storageClass tagging torrent uploadId uploads versionId versioning " +
    "versions website"
  ).split(" "),
);

function stringToSign(
  { request, target, query, bucketOfHost }: SignedRequest,
  date: string,
  pathSuffix: string,
  omitted: readonly string[],
): string {
  const { method = "", headers } = request;
  // A presigned URL carries its signed headers in the query.
  const fields = new Map(
    [...query].map(([name, value]) => [name.toLowerCase(), Buffer.from(value).toString("latin1")]),
  );
  for (const [name, value] of Object.entries(headers)) {
    const text = String(value).trim();
    // Only one of the two values would be signed, and the unsigned one could take effect.
    if (name.startsWith("x-amz-") && (fields.get(name) ?? text) !== text)
      throw new S3Error("SignatureDoesNotMatch", `${name} has different values in the query and in the header`);
    fields.set(name, text);
  }
  const amzHeaders = [...fields].filter(([name]) => name.startsWith("x-amz-") && !omitted.includes(name)).sort(byName);
  const parameters = [...query].filter(([name]) => signedParameters.has(name)).sort(byName);
  const queryParts = parameters.map(([name, value]) =>
    value === "" ? name : `${name}=${Buffer.from(value).toString("latin1")}`,
  );
  const path = `${bucketOfHost === undefined ? "" : `/${bucketOfHost}`}${target.path}${pathSuffix}`;
  return [
    method,
    headers["content-md5"] ?? "",
    headers["content-type"] ?? "",
    date,
    ...amzHeaders.map(([name, value]) => `${name}:${value}`),
    queryParts.length === 0 ? path : `${path}?${queryParts.join("&")}`,
  ].join("\n");
}

function byName([one]: readonly [string, string], [other]: readonly [string, string]): number {
  return one < other ? -1 : 1;
}
