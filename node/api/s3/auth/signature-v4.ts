import { createHmac, timingSafeEqual } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { isMetadataHeader } from "../../headers/file-metadata.ts";
import type { RequestTarget } from "../../request-target.ts";
import { S3Error } from "../errors.ts";
import { headerValue } from "../request/header-value.ts";
import { canonicalRequest, sha256Hex } from "./canonical-request.ts";

/** What a signature is for: `<date>/<region>/s3/aws4_request`. */
export interface Scope {
  readonly date: string;
  readonly region: string;
}

/** What a request says of its signature; nothing of it is proved yet. */
export interface SignatureV4 {
  readonly accessKey: string;
  readonly scope: Scope;
  /** `20261220T101500Z` */
  readonly signedAt: string;
  readonly signedHeaders: readonly string[];
  readonly signature: string;
  /** What stands for the body: its sha256, or how it proves itself. */
  readonly payload: string;
}

/** What further signatures of the same request are made with: those of its chunks. */
export interface SigningKey {
  readonly key: Uint8Array;
  readonly signedAt: string;
  readonly scope: Scope;
  /** The signature of the request itself, which the first chunk goes on from. */
  readonly seed: string;
}

/** A request, as far as its signature goes. */
export interface SignedRequest {
  readonly request: Pick<IncomingMessage, "method" | "headers" | "rawHeaders">;
  readonly target: RequestTarget;
  readonly query: ReadonlyMap<string, string>;
  /** Hosts that may have been signed; left out: the one that came. */
  readonly hosts?: readonly string[];
  /** Where the host names the bucket; for version 2, which signs the bucket and not the host. */
  readonly bucketOfHost?: string | undefined;
}

const algorithm = "AWS4-HMAC-SHA256";
const maxSkewMs = 15 * 60_000;
const maxPresignedSeconds = 7 * 24 * 3600;
export const unsignedPayload = "UNSIGNED-PAYLOAD";

/**
 * Reads the signature of a request, in its header or its query. Undefined: there is none.
 * @throws {S3Error} it is malformed, of another time, or leaves out what must be signed.
 */
export function parseSignatureV4({ request, query }: SignedRequest, nowMs: number): SignatureV4 | undefined {
  const field = request.headers.authorization;
  const isPresigned = query.has("X-Amz-Algorithm") || query.has("X-Amz-Signature");
  if (field !== undefined && isPresigned)
    throw new S3Error("InvalidArgument", "only one of the header and the query may carry a signature");
  if (field === undefined && !isPresigned) return undefined;
  const parsed =
    field === undefined
      ? parsePresigned(query, request.headers, nowMs)
      : parseAuthorizationHeader(field, request.headers, nowMs);
  requireSigned(parsed.signedHeaders, request.headers);
  return parsed;
}

const authorizationPatterns = {
  Credential: /[ ,]Credential=([^ ,]+)/,
  SignedHeaders: /[ ,]SignedHeaders=([^ ,]+)/,
  Signature: /[ ,]Signature=([^ ,]+)/,
} as const;

function parseAuthorizationHeader(field: string, headers: IncomingMessage["headers"], nowMs: number): SignatureV4 {
  const refuse = (reason: string) => new S3Error("AuthorizationHeaderMalformed", `the Authorization header ${reason}`);
  if (!field.startsWith(`${algorithm} `)) throw refuse(`must begin with ${algorithm}, or with AWS and a blank`);
  const partOf = (name: keyof typeof authorizationPatterns) => {
    const value = authorizationPatterns[name].exec(field)?.[1];
    if (value === undefined) throw refuse(`has no ${name}`);
    return value;
  };
  const signedAt = headerValue(headers["x-amz-date"]) ?? compactDate(headers.date);
  if (signedAt === undefined) throw new S3Error("AccessDenied", "a signed request needs a valid x-amz-date or Date");
  // Without a body, curl before version 8 leaves it out, and MinIO takes that.
  const payload = headerValue(headers["x-amz-content-sha256"]) ?? emptySha256;
  const parsed = {
    ...parseCredential(partOf("Credential"), refuse),
    signedAt,
    signedHeaders: partOf("SignedHeaders").toLowerCase().split(";"),
    signature: partOf("Signature"),
    payload,
  };
  checkValidity(parsed, nowMs, refuse, { lifetimeMs: maxSkewMs, isPresigned: false });
  return parsed;
}

function parsePresigned(
  query: ReadonlyMap<string, string>,
  headers: IncomingMessage["headers"],
  nowMs: number,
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
    throw new S3Error("AccessDenied", `a link holds for 1 to ${maxPresignedSeconds} seconds (X-Amz-Expires)`);
  const parsed = {
    ...parseCredential(credential, refuse),
    signedAt,
    signedHeaders: signedHeaders.toLowerCase().split(";"),
    signature,
    payload: query.get("X-Amz-Content-Sha256") ?? headerValue(headers["x-amz-content-sha256"]) ?? unsignedPayload,
  };
  checkValidity(parsed, nowMs, refuse, { lifetimeMs: seconds * 1000, isPresigned: true });
  return parsed;
}

export function parseCredential(
  text: string,
  refuse: (reason: string) => S3Error,
): Pick<SignatureV4, "accessKey" | "scope"> {
  const [accessKey = "", date = "", region = "", service, end, ...more] = text.split("/");
  if (accessKey === "" || !/^\d{8}$/.test(date) || service !== "s3" || end !== "aws4_request" || more.length > 0)
    throw refuse("must have a credential like <client id>/20261220/us-east-1/s3/aws4_request");
  return { accessKey, scope: { date, region } };
}

/** How long a signature holds from the moment it was made. */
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
  if (Number.isNaN(signedMs)) throw refuse("has a time that is none; it should be like 20261220T101500Z");
  if (!signedAt.startsWith(scope.date)) throw refuse("has a credential of another day than its time");
  const ageMs = nowMs - signedMs;
  if (ageMs >= -maxSkewMs && ageMs <= lifetimeMs) return;
  if (isPresigned && ageMs > lifetimeMs) throw new S3Error("AccessDenied", "this link has expired");
  throw new S3Error("RequestTimeTooSkewed", "the clocks of client and server differ by more than 15 minutes", {
    RequestTime: signedAt,
    ServerTime: new Date(nowMs).toISOString(),
  });
}

/** `20261220T101500Z` as `Date.parse` takes it. */
function expandCompactTime(time: string): string {
  const [date, hour] = [`${time.slice(0, 4)}-${time.slice(4, 6)}-${time.slice(6, 8)}`, time.slice(8, 11)];
  return `${date}${hour}:${time.slice(11, 13)}:${time.slice(13)}`;
}

/**
 * A field that is not signed could be changed on the way; only what stands for the body is signed in any case. CloudFront adds an id of its own.
 */
function requireSigned(signedHeaders: readonly string[], headers: IncomingMessage["headers"]): void {
  const required = Object.keys(headers).filter(
    (name) => /^(?:host|x-amz-(?!(?:content-sha256|cf-id)$).*)$/.test(name) || isMetadataHeader(name),
  );
  const unsigned = required.filter((name) => !signedHeaders.includes(name));
  if (unsigned.length > 0) throw new S3Error("AccessDenied", `the signature leaves out ${unsigned.join(", ")}`);
}

/**
 * Holds the signature against the one that `secret` makes.
 * @throws {S3Error} `SignatureDoesNotMatch`, with what was signed here.
 */
export function verifySignatureV4(parsed: SignatureV4, signed: SignedRequest, secret: string): SigningKey {
  const { request, target } = signed;
  const key = signingKey(secret, parsed.scope);
  const { signedAt, scope, signedHeaders, payload } = parsed;
  const canonicalOf = (rawHeaders: readonly string[]) =>
    canonicalRequest({ method: request.method ?? "", target, rawHeaders, signedHeaders, payload });
  const isValid = (text: string | Buffer) =>
    signaturesMatch(parsed.signature, mac(key, stringToSign(signedAt, scope, text)));
  for (const rawHeaders of headerVariants(signed, signedHeaders)) {
    const canonical = canonicalOf(rawHeaders);
    // Header fields are here a character for each byte. Python sends them so, too, and signs their UTF-8.
    if (isValid(Buffer.from(canonical, "latin1")) || isValid(canonical))
      return { key, signedAt, scope, seed: parsed.signature };
  }
  const canonical = canonicalOf(request.rawHeaders);
  throw new S3Error(
    "SignatureDoesNotMatch",
    `check the secret key, and that no proxy changes Host, which is ${request.headers.host} here: the signature is not the one that this secret and this request make`,
    {
      AWSAccessKeyId: parsed.accessKey,
      StringToSign: stringToSign(signedAt, scope, canonical),
      SignatureProvided: parsed.signature,
      CanonicalRequest: canonical,
    },
  );
}

/** What programs sign, `identity` first; the field may have been left out on the way. */
const acceptEncodings = ["identity", "gzip", "gzip, deflate", "gzip, deflate, br", ""];

/** The header fields as they came, and as they may have been before a proxy changed Host and Accept-Encoding. */
function* headerVariants(
  { request, hosts }: SignedRequest,
  signedHeaders: readonly string[],
): Generator<readonly string[]> {
  const { rawHeaders, headers } = request;
  const hasCoding = signedHeaders.includes("accept-encoding");
  for (const host of hosts ?? [headers.host ?? ""]) {
    const withHost = host === headers.host ? rawHeaders : withHeader(rawHeaders, "host", host);
    yield withHost;
    if (hasCoding) for (const coding of acceptEncodings) yield withHeader(withHost, "accept-encoding", coding);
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

/** The signature of a chunk, which goes on from the one before. */
export function signChunk({ key, signedAt, scope }: SigningKey, previousSignature: string, sha256: string): string {
  return mac(
    key,
    [`${algorithm}-PAYLOAD`, signedAt, scopeText(scope), previousSignature, emptySha256, sha256].join("\n"),
  );
}

/** The signature of the fields behind the last chunk. */
export function signTrailer({ key, signedAt, scope }: SigningKey, previousSignature: string, fields: string): string {
  return mac(
    key,
    [`${algorithm}-TRAILER`, signedAt, scopeText(scope), previousSignature, sha256Hex(fields)].join("\n"),
  );
}

/** The signature of a form's policy, which is signed as it came. */
export function signPolicy(secret: string, scope: Scope, policy: string): string {
  return mac(signingKey(secret, scope), policy);
}

function mac(key: Uint8Array, text: string): string {
  return createHmac("sha256", key).update(text).digest("hex");
}

/** Compares in a time that does not tell how much of it is right. */
export function signaturesMatch(provided: string, expected: string): boolean {
  const [one, other] = [Buffer.from(provided), Buffer.from(expected)];
  return one.length === other.length && timingSafeEqual(one, other);
}

function scopeText({ date, region }: Scope): string {
  return `${date}/${region}/s3/aws4_request`;
}

/** Those of the last clients: each holds for a day, and takes four rounds to make. */
const signingKeyCache = new Map<string, Uint8Array>();
const maxCachedSigningKeys = 1000;

export function signingKey(secret: string, { date, region }: Scope): Uint8Array {
  const cacheKey = `${secret} ${date} ${region}`;
  const cached = signingKeyCache.get(cacheKey);
  if (cached !== undefined) return cached;
  let key: Buffer = Buffer.from(`AWS4${secret}`);
  for (const part of [date, region, "s3", "aws4_request"]) key = createHmac("sha256", key).update(part).digest();
  if (signingKeyCache.size === maxCachedSigningKeys) signingKeyCache.clear();
  signingKeyCache.set(cacheKey, key);
  return key;
}

/** The `Date` field, as `x-amz-date` would say it. S3 wants it in that very form. */
function compactDate(date = ""): string | undefined {
  if (/^\d{8}T\d{6}Z$/.test(date)) return date;
  const ms = Date.parse(date);
  return Number.isNaN(ms) ? undefined : new Date(ms).toISOString().replace(/[-:]|\.\d{3}/g, "");
}
