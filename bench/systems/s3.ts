/** Builds the benchmark's signed S3 requests, modelled on those of an AWS SDK. Used for both deposito and MinIO. */

import { createHash, randomUUID } from "node:crypto";
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { request as requestWithTls } from "node:https";
import { text } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { crc32 } from "node:zlib";
import { basic } from "../../client/base/headers.ts";
import { unsignedPayload } from "../../node/api/s3/auth/signature-v4.ts";
import { Crc64Nvme } from "../../node/base/hash/crc64nvme.ts";
import { signRequest } from "../../test/api/s3/support/sign-request.ts";
import {
  encryptedBucket,
  fetchWhenReady,
  type Part,
  type PartSchedule,
  pageLimit,
  type Request,
  requestOf,
  type ServerSettings,
  type System,
} from "./system.ts";

export interface S3Access {
  readonly s3: readonly string[];
  readonly clientId: string;
  readonly secret: string;
  /** Set for a temporary key. */
  readonly token?: string;
  /** What requests are signed for, if not S3. */
  readonly service?: "sts";
}

type HeaderFields = Readonly<Record<string, string>>;

/** Creates a bucket for each folder that the workloads use, and returns the request builders. */
export async function s3Requests(
  access: S3Access,
  { hasKey = false }: ServerSettings = {},
): Promise<
  Pick<
    System,
    "urls" | "hasKey" | "maxBytes" | "deposit" | "retrieve" | "retrieveRange" | "list" | "listFolders" | "uploadParts"
  > & { readonly remove: System["retrieve"] }
> {
  for (const bucket of ["new", "replaced", "small", "large", "parts", "tree", "full", "table"])
    await send(access, 0, "PUT", `/${bucket}`);
  if (hasKey) await createEncryptedBucket(access);
  const signed = (method: string, url: string, body: Buffer = Buffer.alloc(0), bodyHeaders: HeaderFields = {}) =>
    requestOf(method, url, sign(access, method, url, body, bodyHeaders), body);
  return {
    urls: access.s3,
    hasKey,
    maxBytes: Number.POSITIVE_INFINITY,
    deposit: (file, bytes) => signed("PUT", `/${file}`, bytes, checksumOf(bytes)),
    retrieve: (file) => signed("GET", `/${file}`),
    remove: (file) => signed("DELETE", `/${file}`),
    retrieveRange: (file, start, end) => signed("GET", `/${file}`, undefined, { range: `bytes=${start}-${end - 1}` }),
    listFolders: (folder) => signed("GET", `/${folder}?list-type=2&delimiter=%2F`),
    list: (folder, after) => signed("GET", `/${folder}?list-type=2&start-after=${after}&max-keys=${pageLimit}`),
    uploadParts: (file, parts, schedule) => uploadParts(access, file, parts, schedule),
  };
}

/** @throws unless a file in it is then encrypted, because the benchmark would otherwise measure plain files. */
async function createEncryptedBucket(access: S3Access): Promise<void> {
  const path = "ServerSideEncryptionConfiguration/Rule/ApplyServerSideEncryptionByDefault/SSEAlgorithm";
  const configuration = path.split("/").reduceRight((inner, tag) => `<${tag}>${inner}</${tag}>`, "AES256");
  await send(access, 0, "PUT", `/${encryptedBucket}`);
  await send(access, 0, "PUT", `/${encryptedBucket}?encryption=`, partOf(Buffer.from(configuration)));
  const { headers } = await send(access, 0, "PUT", `/${encryptedBucket}/probe`, partOf(Buffer.from("probe")));
  if (headers["x-amz-server-side-encryption"] !== "AES256") throw new Error("the bucket's default does not encrypt");
}

/** Implements `System.retrieveAsUser` for deposito, whose HTTP API is at `api`. */
export async function retrieveAsUser(
  owner: S3Access,
  api: string,
  key: "own" | "temporary",
): Promise<System["retrieve"]> {
  const user = { s3: owner.s3, clientId: `user-${randomUUID()}`, secret: randomUUID() };
  await fetchWhenReady(`${api}/v1/users`, {
    method: "POST",
    headers: { authorization: basic(owner.clientId, owner.secret), "content-type": "application/json" },
    body: JSON.stringify({ name: user.clientId, password: user.secret, rights: [{ prefix: "/", actions: ["get"] }] }),
  });
  const access = key === "own" ? user : await assumeRole(user);
  return (file) => signedGet(access, `/${file}`);
}

export function signedGet(access: S3Access, url: string): Request {
  return requestOf("GET", url, sign(access, "GET", url, Buffer.alloc(0), {}));
}

async function assumeRole(user: S3Access): Promise<S3Access> {
  const { body } = await send(
    { ...user, service: "sts" },
    0,
    "POST",
    "/?Action=AssumeRole&DurationSeconds=86400&Version=2011-06-15",
  );
  const field = (name: string) => new RegExp(`<${name}>(.*?)<`).exec(body)?.[1] ?? "";
  return {
    s3: user.s3,
    clientId: field("AccessKeyId"),
    secret: field("SecretAccessKey"),
    token: field("SessionToken"),
  };
}

export function partOf(bytes: Buffer): Part {
  const crc64 = new Crc64Nvme();
  crc64.update(bytes);
  return { bytes, sha256: createHash("sha256").update(bytes).digest("hex"), crc64: crc64.digest().toString("base64") };
}

/** Requests go to the nodes round-robin. */
async function uploadParts(
  access: S3Access,
  file: string,
  parts: readonly Part[],
  { concurrency, bytesPerSecond }: PartSchedule,
): Promise<() => Promise<void>> {
  const created = await send(access, 0, "POST", `/${file}?uploads=`);
  const query = `uploadId=${encodeURIComponent(/<UploadId>(.*?)</.exec(created.body)?.[1] ?? "")}`;
  const listed: string[] = [];
  const queue = parts.entries();
  let nextStartMs = performance.now();
  const worker = async () => {
    for (const [at, part] of queue) {
      const waitMs = nextStartMs - performance.now();
      nextStartMs += (1000 * part.bytes.length) / bytesPerSecond;
      if (waitMs > 0) await delay(waitMs);
      const { headers } = await send(access, at, "PUT", `/${file}?partNumber=${at + 1}&${query}`, part);
      listed[at] = `<Part><PartNumber>${at + 1}</PartNumber><ETag>${headers.etag}</ETag></Part>`;
    }
  };
  await Promise.all(Array.from({ length: concurrency }, worker));
  const list = Buffer.from(`<CompleteMultipartUpload>${listed.join("")}</CompleteMultipartUpload>`);
  return async () => {
    await send(access, parts.length, "POST", `/${file}?${query}`, partOf(list));
  };
}

/** @throws if the request fails. CompleteMultipartUpload may report an error with status 200. */
export async function send(
  access: S3Access,
  nodeIndex: number,
  method: string,
  url: string,
  { bytes, sha256, crc64 }: Part = partOf(Buffer.alloc(0)),
): Promise<{ readonly body: string; readonly headers: IncomingMessage["headers"] }> {
  const base = access.s3[nodeIndex % access.s3.length] ?? "";
  const hasTls = base.startsWith("https:");
  // As the AWS CLI does: over plain HTTP the signature covers a part, and with TLS a CRC-64 does.
  const hasCrc = hasTls && method === "PUT" && bytes.length > 0;
  const headers = sign(
    access,
    method,
    url,
    bytes,
    hasCrc ? { "x-amz-checksum-crc64nvme": crc64 } : { "x-amz-content-sha256": sha256 },
  );
  const sent = (hasTls ? requestWithTls : request)(`${base}${url}`, { method, headers }).end(bytes);
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  sent.on("error", () => undefined); // a refusal may close the connection while the body is being sent
  const body = await text(response);
  if ((response.statusCode ?? 500) >= 300 || body.includes("<Error>"))
    throw new Error(`status ${response.statusCode} ${/<Code>(\w*)</.exec(body)?.[1] ?? ""}`);
  return { body, headers: response.headers };
}

function sign(
  { s3: _, token, ...key }: S3Access,
  method: string,
  url: string,
  body: Buffer,
  bodyHeaders: HeaderFields,
): HeaderFields {
  const headers = {
    // Leave the payload unsigned, as SDKs do over HTTPS, because hashing would use the CPU of the measured machine.
    "x-amz-content-sha256": unsignedPayload,
    "amz-sdk-invocation-id": randomUUID(),
    "amz-sdk-request": "attempt=1; max=3",
    ...(token !== undefined && { "x-amz-security-token": token }),
    ...bodyHeaders,
  };
  return signRequest({ method, url, headers, body, port: 1, ...key, nowMs: Date.now() });
}

function checksumOf(bytes: Buffer): HeaderFields {
  const checksum = Buffer.alloc(4);
  checksum.writeUInt32BE(crc32(bytes));
  return { "x-amz-sdk-checksum-algorithm": "CRC32", "x-amz-checksum-crc32": checksum.toString("base64") };
}
