/**
 * Parses and verifies AWS Signature Version 4, in the Authorization header or in a presigned URL. Also computes the
 * signatures of body chunks, trailers and POST policies.
 */

import { createHmac, timingSafeEqual } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { BoundedCache } from "../../../base/bounded-cache.ts";
import { memoryBudgets } from "../../../base/memory-budgets.ts";
import { maxSkewMs } from "../../../base/signature-skew.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import { isMetadataHeader } from "../../headers/file-metadata.ts";
import type { ProxiedRequest } from "../../proxy-signs.ts";
import type { RequestTarget } from "../../request-target.ts";
import { headerValue } from "../request/header-value.ts";
import { canonicalRequest, sha256Hex } from "./canonical-request.ts";
import { AlteredRequest, findAlteration, hostOrSecretMismatch } from "./signature-mismatch.ts";

/** The credential scope: `<date>/<region>/<service>/aws4_request`. */
export interface Scope {
  readonly date: string;
  readonly region: string;
  /** Defaults to `s3`. */
  readonly service?: Service;
}

type Service = "s3" | "sts";

/** A parsed version 4 signature that has not been verified yet. */
export interface SignatureV4 {
  readonly accessKey: string;
  readonly scope: Scope;
  /** `20261220T101500Z` */
  readonly signedAt: string;
  readonly signedHeaders: readonly string[];
  readonly signature: string;
  /** The payload hash: the SHA-256 of the body, `UNSIGNED-PAYLOAD` or `STREAMING-…`. */
  readonly payload: string;
}

/** What is needed to verify the chunk signatures of a request. */
export interface SigningKey {
  readonly key: Uint8Array;
  readonly signedAt: string;
  readonly scope: Scope;
  /** The signature of the request itself, from which the chain of chunk signatures starts. */
  readonly seed: string;
}

/** The parts of a request that signature verification needs. */
export interface SignedRequest {
  readonly request: Pick<IncomingMessage, "method" | "rawHeaders"> & ProxiedRequest;
  readonly target: RequestTarget;
  readonly query: ReadonlyMap<string, string>;
  /** The hosts that the client may have signed. Defaults to the Host header. */
  readonly hosts?: readonly string[];
  /**
   * The bucket of a virtual-hosted-style request. Version 2 needs it, because it signs the bucket instead of the host.
   */
  readonly bucketOfHost?: string | undefined;
  /** Set for a call to STS, which is signed for that service, and always over its body, whatever the headers say. */
  readonly stsBodySha256?: string | undefined;
}

const algorithm = "AWS4-HMAC-SHA256";
const maxPresignedSeconds = 7 * 24 * 3600;
export const unsignedPayload = "UNSIGNED-PAYLOAD";

/**
 * Parses the signature from the Authorization header or the query. Returns undefined if there is none.
 * @throws {S3Error} if the signature is malformed or expired, omits a required header, or the clocks differ too much
 */
export function parseSignatureV4(
  { request, query, stsBodySha256 }: SignedRequest,
  nowMs: number,
): SignatureV4 | undefined {
  const field = request.headers.authorization;
  const isPresigned = query.has("X-Amz-Algorithm") || query.has("X-Amz-Signature");
  if (field !== undefined && isPresigned)
    throw new S3Error("InvalidArgument", "send the signature in the header or in the query, not in both");
  if (field === undefined && !isPresigned) return undefined;
  const service = stsBodySha256 === undefined ? "s3" : "sts";
  const parsed =
    field === undefined
      ? parsePresigned(query, request.headers, nowMs, service)
      : parseAuthorizationHeader(field, request.headers, nowMs, service);
  requireSigned(parsed.signedHeaders, request.headers);
  return stsBodySha256 === undefined ? parsed : { ...parsed, payload: stsBodySha256 };
}

const authorizationPatterns = {
  Credential: /[ ,]Credential=([^ ,]+)/,
  SignedHeaders: /[ ,]SignedHeaders=([^ ,]+)/,
  Signature: /[ ,]Signature=([^ ,]+)/,
} as const;

function parseAuthorizationHeader(
  field: string,
  headers: IncomingMessage["headers"],
  nowMs: number,
  service: Service,
): SignatureV4 {
  const refuse = (reason: string) => new S3Error("AuthorizationHeaderMalformed", `the Authorization header ${reason}`);
  if (!field.startsWith(`${algorithm} `)) throw refuse(`must begin with ${algorithm}, or with AWS and a space`);
  const partOf = (name: keyof typeof authorizationPatterns) => {
    const value = authorizationPatterns[name].exec(field)?.[1];
    if (value === undefined) throw refuse(`has no ${name}`);
    return value;
  };
  const signedAt = headerValue(headers["x-amz-date"]) ?? compactDate(headers.date);
  if (signedAt === undefined) throw new S3Error("AccessDenied", "a signed request needs a valid x-amz-date or Date");
  // curl before version 8 omits this header if there is no body, and MinIO accepts that.
  const payload = headerValue(headers["x-amz-content-sha256"]) ?? emptySha256;
  const { accessKey, scope } = parseCredential(partOf("Credential"), refuse, service);
  const signedHeaders = partOf("SignedHeaders").toLowerCase().split(";");
  const parsed = { accessKey, scope, signedAt, signedHeaders, signature: partOf("Signature"), payload };
  checkValidity(parsed, nowMs, refuse, { lifetimeMs: maxSkewMs, isPresigned: false });
  return parsed;
}

function parsePresigned(
  query: ReadonlyMap<string, string>,
  headers: IncomingMessage["headers"],
  nowMs: number,
  service: Service,
): SignatureV4 {
  const refuse = (reason: string) =>
    new S3Error("AuthorizationQueryParametersError", `the signature in the query ${reason}`);
  const [method, credential, signedAt, expires, signedHeaders, signature] = [
    "X-Amz-Algorithm",
    "X-Amz-Credential",
    "X-Amz-Date",
    "X-Amz-Expires",
    "X-Amz-SignedHeaders",
    "X-Amz-Signature",
  ].map((name) => {
    const value = query.get(name);
    if (value === undefined || value === "") throw refuse(`has no ${name}`);
    return value;
  }) as [string, string, string, string, string, string];
  if (method !== algorithm) throw refuse(`must be ${algorithm}`);
  const seconds = /^\d{1,6}$/.test(expires) ? Number(expires) : 0;
  if (seconds < 1 || seconds > maxPresignedSeconds)
    throw new S3Error("AccessDenied", `X-Amz-Expires must be 1 to ${maxPresignedSeconds} seconds`);
  const parsed = {
    ...parseCredential(credential, refuse, service),
    signedAt,
    signedHeaders: signedHeaders.toLowerCase().split(";"),
    // A link ends in its signature, and mail programs add a sentence's punctuation.
    signature: /^([\da-f]{64})[^a-zA-Z\d]+$/.exec(signature)?.[1] ?? signature,
    payload: query.get("X-Amz-Content-Sha256") ?? headerValue(headers["x-amz-content-sha256"]) ?? unsignedPayload,
  };
  checkValidity(parsed, nowMs, refuse, { lifetimeMs: seconds * 1000, isPresigned: true });
  return parsed;
}

export function parseCredential(
  text: string,
  refuse: (reason: string) => S3Error,
  service: Service = "s3",
): Pick<SignatureV4, "accessKey" | "scope"> {
  const parts = /^([^/]+)\/(\d{8})\/([^/]*)\/(\w+)\/aws4_request$/.exec(text);
  if (parts === null || parts[4] !== service)
    throw refuse(`must have a credential like <client id>/20261220/us-east-1/${service}/aws4_request`);
  return { accessKey: parts[1] ?? "", scope: { date: parts[2] ?? "", region: parts[3] ?? "", service } };
}

/** How long a signature is valid after it was created. */
interface Validity {
  readonly lifetimeMs: number;
  readonly isPresigned: boolean;
}

function checkValidity(
  { signedAt, scope }: Pick<SignatureV4, "signedAt" | "scope">,
  nowMs: number,
  refuse: (reason: string) => S3Error,
  { lifetimeMs, isPresigned }: Validity,
): void {
  const signedMs = /^\d{8}T\d{6}Z$/.test(signedAt) ? Date.parse(expandCompactTime(signedAt)) : Number.NaN;
  if (Number.isNaN(signedMs)) throw refuse("has an invalid time; expected the form 20261220T101500Z");
  if (!signedAt.startsWith(scope.date)) throw refuse("has a credential date that differs from the request date");
  const ageMs = nowMs - signedMs;
  if (ageMs >= -maxSkewMs && ageMs <= lifetimeMs) return;
  if (isPresigned && ageMs > lifetimeMs) throw new S3Error("AccessDenied", "this link has expired");
  throw skewError(signedAt, nowMs);
}

export function skewError(RequestTime: string, nowMs: number): S3Error {
  const details = { RequestTime, ServerTime: new Date(nowMs).toISOString() };
  return new S3Error("RequestTimeTooSkewed", "the clocks of client and server differ by more than 15 minutes", details);
}

/** Converts `20261220T101500Z` to the ISO form that `Date.parse` accepts. Leaves any other text as it is. */
export function expandCompactTime(time: string): string {
  return time.replace(/^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/, "$1-$2-$3T$4:$5:$6Z");
}

const alwaysSigned = /^(?:host|x-amz-(?!(?:content-sha256|cf-id)$).*)$/;

/**
 * Requires the signature to cover Host and the `x-amz-*` and metadata headers, which could otherwise be changed in
 * transit. Two are exempt: `x-amz-content-sha256` is always signed as the payload hash, and CloudFront adds
 * `x-amz-cf-id` after signing.
 */
function requireSigned(signedHeaders: readonly string[], headers: IncomingMessage["headers"]): void {
  const unsigned = Object.keys(headers).filter(
    (name) => (alwaysSigned.test(name) || isMetadataHeader(name)) && !signedHeaders.includes(name),
  );
  if (unsigned.length > 0) throw new S3Error("AccessDenied", `the signature does not cover ${unsigned.join(", ")}`);
}

/**
 * Checks the signature against the one computed from `secret`.
 * @throws {S3Error} `SignatureDoesNotMatch`, with the canonical request and the string that the server signed
 */
export function verifySignatureV4(parsed: SignatureV4, signed: SignedRequest, secret: string): SigningKey {
  const { request, target } = signed;
  const key = signingKey(secret, parsed.scope);
  const { signedAt, scope, signedHeaders, payload, signature } = parsed;
  const { method = "" } = request;
  const canonicalOf = (rawHeaders: readonly string[], query = target.query) =>
    canonicalRequest({ method, target: { path: target.path, query }, rawHeaders, signedHeaders, payload });
  const signatureOf = (text: string | Buffer) => mac(key, stringToSign(signedAt, scope, text));
  // Node decodes headers as Latin-1, one character per byte. Python sends Latin-1 too, but signs the UTF-8 encoding.
  const isValid = (text: string, given: string) =>
    signaturesMatch(given, signatureOf(text)) || signaturesMatch(given, signatureOf(Buffer.from(text, "latin1")));
  for (const rawHeaders of headerVariants(signed, signedHeaders))
    if (isValid(canonicalOf(rawHeaders), signature)) return { key, signedAt, scope, seed: signature };
  const canonical = canonicalOf(request.rawHeaders);
  const details = {
    AWSAccessKeyId: parsed.accessKey,
    StringToSign: stringToSign(signedAt, scope, canonical),
    SignatureProvided: signature,
    CanonicalRequest: canonical,
  };
  const textsOf = (query: string) =>
    Array.from(headerVariants(signed, signedHeaders), (rawHeaders) => canonicalOf(rawHeaders, query));
  const alteration = findAlteration({ request, query: target.query, signature, textsOf, isValid });
  throw alteration === undefined ? hostOrSecretMismatch(request, details) : new AlteredRequest(alteration, details);
}

/** The Accept-Encoding values that clients sign, `identity` first. A proxy may have changed or removed the header. */
const acceptEncodings = ["identity", "gzip", "gzip, deflate", "gzip, deflate, br", ""];

/** Yields the headers as received, then as they may have been before a proxy changed Host or Accept-Encoding. */
function* headerVariants(
  { request, hosts }: SignedRequest,
  signedHeaders: readonly string[],
): Generator<readonly string[]> {
  const { rawHeaders, headers } = request;
  const signsAcceptEncoding = signedHeaders.includes("accept-encoding");
  for (const host of hosts ?? [headers.host ?? ""]) {
    const withHost = host === headers.host ? rawHeaders : withHeader(rawHeaders, "host", host);
    yield withHost;
    if (signsAcceptEncoding)
      for (const coding of acceptEncodings) yield withHeader(withHost, "accept-encoding", coding);
  }
}

function withHeader(rawHeaders: readonly string[], field: string, value: string): readonly string[] {
  const others = rawHeaders.filter((_, index) => rawHeaders[index - (index % 2)]?.toLowerCase() !== field);
  return [...others, field, value];
}

function stringToSign(signedAt: string, scope: Scope, canonical: string | Buffer): string {
  return `${algorithm}\n${signedAt}\n${scopeText(scope)}\n${sha256Hex(canonical)}`;
}

const emptySha256 = sha256Hex("");

/** Returns the signature of a chunk, chained to the previous signature. */
export function signChunk({ key, signedAt, scope }: SigningKey, previousSignature: string, sha256: string): string {
  return mac(
    key,
    [`${algorithm}-PAYLOAD`, signedAt, scopeText(scope), previousSignature, emptySha256, sha256].join("\n"),
  );
}

/** Returns the signature of the trailer, the headers that follow the last chunk. */
export function signTrailer({ key, signedAt, scope }: SigningKey, previousSignature: string, fields: string): string {
  return mac(
    key,
    [`${algorithm}-TRAILER`, signedAt, scopeText(scope), previousSignature, sha256Hex(fields)].join("\n"),
  );
}

/** Returns the signature of a POST policy, which is signed exactly as sent. */
export function signPolicy(secret: string, scope: Scope, policy: string): string {
  return mac(signingKey(secret, scope), policy);
}

function mac(key: Uint8Array, text: string): string {
  return createHmac("sha256", key).update(text).digest("hex");
}

/** Compares in constant time, so that timing does not reveal how much of a signature is correct. */
export function signaturesMatch(provided: string, expected: string): boolean {
  const one = Buffer.from(provided);
  const other = Buffer.from(expected);
  return one.length === other.length && timingSafeEqual(one, other);
}

function scopeText({ date, region, service = "s3" }: Scope): string {
  return `${date}/${region}/${service}/aws4_request`;
}

/** Recently derived signing keys. Each is valid for a day and takes four HMAC rounds to derive. */
const signingKeyCache = new BoundedCache<string, Uint8Array>(() => memoryBudgets().cachedSecrets);

export function signingKey(secret: string, { date, region, service = "s3" }: Scope): Uint8Array {
  const cacheKey = `${secret} ${date} ${service} ${region}`;
  const cached = signingKeyCache.get(cacheKey);
  if (cached !== undefined) return cached;
  let key: Buffer = Buffer.from(`AWS4${secret}`);
  for (const part of [date, region, service, "aws4_request"]) key = createHmac("sha256", key).update(part).digest();
  // A request chooses its region, so a long one counts for more.
  return signingKeyCache.set(cacheKey, key, Math.ceil(cacheKey.length / 256));
}

/** Converts a `Date` header to the format of `x-amz-date`, which the string to sign requires. */
function compactDate(date = ""): string | undefined {
  if (/^\d{8}T\d{6}Z$/.test(date)) return date;
  const ms = Date.parse(date);
  return Number.isNaN(ms) ? undefined : new Date(ms).toISOString().replace(/[-:]|\.\d{3}/g, "");
}
