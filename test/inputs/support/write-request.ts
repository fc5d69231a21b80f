import { createHmac } from "node:crypto";
import { requestTarget } from "../../../node/api/request-target.ts";
import { canonicalRequest, sha256Hex } from "../../../node/api/s3/auth/canonical-request.ts";
import { type Scope, type SigningKey, signingKey } from "../../../node/api/s3/auth/signature-v4.ts";
import { maxBytes } from "./bodies.ts";
import { base64Of, bytesOf, type Fields, optional, type Pairs } from "./fields.ts";
import type { RawRequest } from "./raw-exchange.ts";

export type Credentials =
  | { readonly type: "key"; readonly id: string; readonly secret: string; readonly token?: string }
  | { readonly type: "operator"; readonly token: string }
  | { readonly type: "anonymous" };

/** A valid request. */
export interface RequestSpec {
  /** `POST /v1/copies/{name}`; `s3 ` in front for the S3 port. */
  readonly route: string;
  readonly params?: Readonly<Record<string, string>>;
  readonly query?: Pairs;
  /** By their names in lower case. */
  readonly headers?: Pairs;
  /** A function for chunks, whose signatures continue that of the request. */
  readonly body?: string | ((signing: SigningKey) => string);
  /** How S3 is given the key; `v4` if left out. */
  readonly signature?: "v4" | "v4 link" | "v2" | "v2 link" | "none";
  /** What a signature of version 4 is for; `s3` if left out. */
  readonly service?: Scope["service"];
}

/** A request up to its credentials. */
interface Draft {
  readonly method: string;
  readonly path: string;
  readonly query: string[];
  readonly headers: [name: string, value: string][];
}

type Key = Extract<Credentials, { type: "key" }>;

export function writeRequest(fields: Fields, spec: RequestSpec, credentials: Credentials, port: number): RawRequest {
  const protocol = protocolOf(spec);
  const [method = "", template = ""] = spec.route.replace(/^s3 /, "").split(" ");
  const path = template.replace(/\{(\w+)\}/g, (_, name: string) =>
    percentEncoded(fields.text(`path ${name}`, spec.params?.[name] ?? "", maxBytes.head)),
  );
  const draft: Draft = { method, path, query: [], headers: [] };
  const signature = protocol === "s3" && credentials.type === "key" ? (spec.signature ?? "v4") : "none";
  const payload = typeof spec.body === "string" ? sha256Hex(Buffer.from(spec.body, "latin1")) : "UNSIGNED-PAYLOAD";
  const token = credentials.type === "key" ? credentials.token : undefined;
  const headers: Pairs = {
    host: `127.0.0.1:${port}`,
    ...spec.headers,
    ...(signature === "v4" && { "x-amz-date": compactNow() }),
    ...(signature === "v4" && typeof spec.body !== "function" && { "x-amz-content-sha256": payload }),
    ...(signature === "v2" && { date: new Date().toUTCString() }),
    ...(token !== undefined && !signature.endsWith("link") && { "x-amz-security-token": token }),
  };
  // These are written below, with the values that the body and the key give them.
  const { authorization: _, "content-length": __, ...others } = headers;
  addQuery(fields, draft, spec.query ?? {});
  addHeaders(fields, draft, others);
  let signing = keyOf("", compactNow());
  if (credentials.type === "operator") addHeaders(fields, draft, { authorization: `Bearer ${credentials.token}` });
  else if (credentials.type === "key") {
    if (protocol === "http") addHeaders(fields, draft, { authorization: basic(fields, credentials) });
    else if (signature.startsWith("v4")) signing = signV4(fields, draft, credentials, spec);
    else if (signature.startsWith("v2")) signV2(fields, draft, credentials, signature === "v2 link");
  }
  const body = typeof spec.body === "function" ? spec.body(signing) : (spec.body ?? "");
  const hasLength = spec.body !== undefined && headers["transfer-encoding"] !== "chunked";
  addHeaders(fields, draft, { "content-length": hasLength ? String(body.length) : optional("0") });
  return { protocol, method, target: targetOf(draft), headers: draft.headers, body };
}

export function protocolOf({ route }: RequestSpec): RawRequest["protocol"] {
  return route.startsWith("s3 ") ? "s3" : "http";
}

export function isRead({ route }: RequestSpec): boolean {
  return /^(?:s3 )?(?:GET|HEAD|OPTIONS|PROPFIND) |^POST \/v1\/archive\/selection/.test(route);
}

/** A call to STS, with its parameters in a form. */
export function stsRequest(fields: Fields, Action: string, parameters: Pairs = {}): RequestSpec {
  const form = fields.pairs("sts ", { Action, Version: "2011-06-15", ...parameters }, maxBytes.stsForm, encodedPair);
  const headers = { "content-type": "application/x-www-form-urlencoded" };
  return { route: "s3 POST /", service: "sts", headers, body: form.join("&") };
}

function addQuery(fields: Fields, { query }: Draft, pairs: Pairs): void {
  query.push(...fields.pairs("query ", pairs, maxBytes.head, encodedPair));
}

function encodedPair(name: string, text: string): string {
  return `${percentEncoded(name)}=${percentEncoded(text)}`;
}

function addHeaders(fields: Fields, { headers }: Draft, pairs: Pairs): void {
  for (const line of fields.pairs("header ", pairs, maxBytes.head, (name, text) => bytesOf(`${name}: ${text}`))) {
    const colon = line.indexOf(": ");
    headers.push([line.slice(0, colon), line.slice(colon + 2)]);
  }
}

/** Leaves `%` as it is, so that bad escapes are sent too, and what fits into a URL, so that long values do. */
function percentEncoded(text: string): string {
  return bytesOf(text)
    .replace(/[^\w%/.~*,;=" -]/g, (byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, "0")}`)
    .replaceAll(" ", "%20");
}

function targetOf({ path, query }: Draft): string {
  return query.length === 0 ? path : `${path}?${query.join("&")}`;
}

function basic(fields: Fields, { id, secret }: Key): string {
  const pair = `${fields.text("basic user", id, 10_000)}:${fields.text("basic password", secret, 10_000)}`;
  return `Basic ${base64Of(bytesOf(pair))}`;
}

export function compactNow(): string {
  return new Date().toISOString().replace(/[-:]|\.\d{3}/g, "");
}

function keyOf(secret: string, signedAt: string, region = "us-east-1", service: Scope["service"] = "s3"): SigningKey {
  const scope = { date: signedAt.slice(0, 8), region, service };
  return { key: signingKey(secret, scope), signedAt, scope, seed: "" };
}

function signV4(fields: Fields, draft: Draft, { id, secret, token }: Key, spec: RequestSpec): SigningKey {
  const { signature, service = "s3" } = spec;
  const isLink = signature === "v4 link";
  const part = (name: string, valid: string) => fields.text(`signature ${name}`, valid, maxBytes.head);
  const header = (wanted: string) => draft.headers.find(([name]) => name === wanted)?.[1];
  const signedAt = header("x-amz-date") ?? compactNow();
  const signing = keyOf(secret, signedAt, part("region", "us-east-1"), service);
  const scope = `${part("date", signing.scope.date)}/${signing.scope.region}/${part("service", service)}/aws4_request`;
  const credential = `${part("access key", id)}/${scope}`;
  const names = new Set(draft.headers.map(([name]) => name).filter((name) => /^(?:host|x-amz-|deposito-)/.test(name)));
  const signed = part("signed headers", [...names].sort().join(";"));
  const algorithm = "AWS4-HMAC-SHA256";
  if (isLink)
    addQuery(fields, draft, {
      "X-Amz-Algorithm": algorithm,
      "X-Amz-Credential": credential,
      "X-Amz-Date": signedAt,
      "X-Amz-Expires": "3600",
      "X-Amz-SignedHeaders": signed,
      "X-Amz-Content-Sha256": optional("UNSIGNED-PAYLOAD"),
      ...(token !== undefined && { "X-Amz-Security-Token": token }),
    });
  const canonical = canonicalRequest({
    method: draft.method,
    target: requestTarget(targetOf(draft)),
    rawHeaders: draft.headers.flat(),
    signedHeaders: signed.toLowerCase().split(";"),
    payload: header("x-amz-content-sha256") ?? (isLink ? "UNSIGNED-PAYLOAD" : sha256Hex("")),
  });
  const text = [algorithm, signedAt, scope, sha256Hex(Buffer.from(canonical, "latin1"))].join("\n");
  const seed = createHmac("sha256", signing.key).update(text).digest("hex");
  const authorization = `${algorithm} Credential=${credential},SignedHeaders=${signed},Signature=${part("value", seed)}`;
  if (isLink) addQuery(fields, draft, { "X-Amz-Signature": seed });
  else addHeaders(fields, draft, { authorization });
  return { ...signing, seed };
}

/** For requests without a subresource. */
function signV2(fields: Fields, draft: Draft, { id, secret, token }: Key, isLink: boolean): void {
  const header = (wanted: string) => draft.headers.find(([name]) => name === wanted)?.[1] ?? "";
  const expires = fields.text("query Expires", String(Math.floor(Date.now() / 1000) + 3600), maxBytes.head);
  const amzHeaders = draft.headers
    .filter(([name]) => name.startsWith("x-amz-"))
    .map(([name, value]) => `${name}:${value}`);
  if (isLink && token !== undefined) {
    // A link has the token in its query, but signs it as a header.
    const sent = fields.text("query x-amz-security-token", token, maxBytes.head);
    amzHeaders.push(`x-amz-security-token:${bytesOf(sent)}`);
    draft.query.push(`x-amz-security-token=${percentEncoded(sent)}`);
  }
  const date = isLink ? expires : header("date");
  const text = [draft.method, header("content-md5"), header("content-type"), date, ...amzHeaders.sort(), draft.path];
  const signature = createHmac("sha1", secret).update(text.join("\n"), "latin1").digest("base64");
  if (!isLink) return addHeaders(fields, draft, { authorization: `AWS ${id}:${signature}` });
  addQuery(fields, draft, { AWSAccessKeyId: id, Signature: signature });
  draft.query.push(`Expires=${percentEncoded(expires)}`);
}
