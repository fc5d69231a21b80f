/** Valid sample values for every header that a node reads, and constants that the requests share. */

import { createHash } from "node:crypto";
import { crc32 } from "node:zlib";
import { content, digestOfContent } from "../support/account.ts";
import { optional, type Pairs } from "../support/fields.ts";
import { allowedOrigin, s3Domain } from "../support/watched-node.ts";

export const fileTag = `"${digestOfContent("sha256", "hex")}"`;
export const past = "2020-03-01T12:00:00.000Z";
export const future = "2120-03-01T12:00:00.000Z";
export const allUsersGroup = "http://acs.amazonaws.com/groups/global/AllUsers";

const [pastDate, futureDate] = [new Date(past).toUTCString(), new Date(future).toUTCString()];
const sha256 = digestOfContent("sha256", "base64");
const md5 = digestOfContent("md5", "base64");
export const contentCrc32 = Buffer.from(crc32(content).toString(16).padStart(8, "0"), "hex").toString("base64");

/** The headers of a customer's key (SSE-C). */
export function customerKey(prefix: string): Readonly<Record<string, string>> {
  const key = Buffer.alloc(32, 1);
  return {
    [`${prefix}-customer-algorithm`]: "AES256",
    [`${prefix}-customer-key`]: key.toString("base64"),
    [`${prefix}-customer-key-md5`]: createHash("md5").update(key).digest("base64"),
  };
}

/** A plausible value for each header that a node reads, for requests in which the header is optional. */
export const headerSamples: Readonly<Record<string, string>> = {
  accept: "text/html,image/*;q=0.8",
  "accept-encoding": "gzip;q=1, br",
  "access-control-request-headers": "range, x-uniq",
  "access-control-request-method": "GET",
  authorization: "",
  "cache-control": "public, max-age=60",
  connection: "keep-alive",
  "content-digest": `sha-256=:${sha256}:`,
  "content-disposition": 'attachment; filename="file.txt"',
  "content-encoding": "identity",
  "content-language": "en",
  "content-length": "",
  "content-md5": md5,
  "content-range": "bytes 0-1/2",
  "content-type": "text/plain; charset=utf-8",
  cookie: "other=1; deposito-sign-in=uniq",
  date: pastDate,
  "deposito-consent": "0123456789ab-1",
  digest: `SHA-256=${sha256}`,
  expect: "100-continue",
  expires: futureDate,
  forwarded: "for=127.0.0.2;proto=https",
  host: "",
  "idempotency-key": "0b6c2a3e-4a71-4a0e-9a53-0f6f4d1c2b7a",
  "if-match": `${fileTag}, "uniq"`,
  "if-modified-since": pastDate,
  "if-none-match": '"uniq"',
  "if-range": fileTag,
  "if-unmodified-since": futureDate,
  origin: allowedOrigin,
  prefer: "wait=1",
  range: "bytes=0-1",
  "repr-digest": `sha-256=:${sha256}:`,
  "sec-fetch-dest": "document",
  "sec-fetch-mode": "cors",
  "sec-fetch-site": "same-origin",
  "service-worker": "script",
  "transfer-encoding": "chunked",
  "user-agent": "Mozilla/5.0",
  via: "1.1 proxy",
  "x-forwarded-for": "127.0.0.2",
  "x-forwarded-host": `${s3Domain}:443`,
  "x-forwarded-port": "443",
  "x-forwarded-proto": "https",
  "x-real-ip": "127.0.0.2",
  "x-request-id": "request-1",
  "x-requested-with": "XMLHttpRequest",

  "deposito-description": "a description",
  "deposito-replicas": "1",
  "deposito-source-mode": "0644",
  "deposito-source-modified-at": past,

  depth: "0",
  destination: "/dav/uniq",
  if: `([${fileTag}]) (Not <DAV:no-lock>)`,
  "lock-token": "<opaquelocktoken:0b6c2a3e-4a71-4a0e-9a53-0f6f4d1c2b7a>",
  overwrite: "F",
  timeout: "Second-60, Infinite",
  "x-expected-entity-length": String(content.length),

  "tus-resumable": "1.0.0",
  "upload-checksum": `sha256 ${sha256}`,
  "upload-concat": "partial",
  "upload-defer-length": "1",
  "upload-length": "21",
  "upload-metadata": "name YQ==",
  "upload-offset": "0",
  "x-http-method-override": "PATCH",

  "amz-sdk-invocation-id": "0b6c2a3e-4a71-4a0e-9a53-0f6f4d1c2b7a",
  "amz-sdk-request": "attempt=2; max=3",
  "x-amz-acl": "public-read",
  "x-amz-bucket-object-lock-enabled": "true",
  "x-amz-bypass-governance-retention": "true",
  "x-amz-checksum-algorithm": "CRC32",
  "x-amz-checksum-crc32": contentCrc32,
  "x-amz-checksum-mode": "ENABLED",
  "x-amz-checksum-sha256": sha256,
  "x-amz-checksum-type": "FULL_OBJECT",
  "x-amz-content-sha256": "UNSIGNED-PAYLOAD",
  "x-amz-copy-source": "all-files/file.txt",
  "x-amz-copy-source-if-match": fileTag,
  "x-amz-copy-source-if-modified-since": pastDate,
  "x-amz-copy-source-if-none-match": '"uniq"',
  "x-amz-copy-source-if-unmodified-since": futureDate,
  "x-amz-copy-source-range": "bytes=0-1",
  "x-amz-date": "20200301T120000Z",
  "x-amz-decoded-content-length": String(content.length),
  "x-amz-expected-bucket-owner": "0b6c2a3e-4a71-4a0e-9a53-0f6f4d1c2b7a",
  "x-amz-grant-read": `uri="${allUsersGroup}"`,
  "x-amz-if-match-last-modified-time": pastDate,
  "x-amz-if-match-size": String(content.length),
  "x-amz-max-parts": "1",
  "x-amz-meta-uniq": "a value",
  "x-amz-metadata-directive": "REPLACE",
  "x-amz-mp-object-size": String(content.length),
  "x-amz-object-attributes": "ETag,Checksum,ObjectParts,StorageClass,ObjectSize",
  "x-amz-object-lock-legal-hold": "ON",
  "x-amz-object-lock-mode": "GOVERNANCE",
  "x-amz-object-lock-retain-until-date": future,
  "x-amz-object-ownership": "ObjectWriter",
  "x-amz-part-number-marker": "0",
  "x-amz-sdk-checksum-algorithm": "CRC32",
  "x-amz-security-token": "a-token-of-another-store",
  "x-amz-server-side-encryption": "AES256",
  "x-amz-server-side-encryption-aws-kms-key-id": "test-key",
  "x-amz-server-side-encryption-bucket-key-enabled": "true",
  "x-amz-server-side-encryption-context": "e30=",
  ...customerKey("x-amz-server-side-encryption"),
  ...customerKey("x-amz-copy-source-server-side-encryption"),
  "x-amz-source-expected-bucket-owner": "0b6c2a3e-4a71-4a0e-9a53-0f6f4d1c2b7a",
  "x-amz-storage-class": "REPLICAS_1",
  "x-amz-tagging": "uniq=one&other=two",
  "x-amz-tagging-directive": "REPLACE",
  "x-amz-trailer": "x-amz-checksum-crc32",
  "x-amz-transition-default-minimum-object-size": "all_storage_classes_128K",
  "x-minio-force-delete": "true",
};

/** Returns the samples of these headers as optional fields. @throws for a name that has no sample */
export function optionalHeaders(names: Iterable<string>): Pairs {
  return Object.fromEntries(
    Array.from(names, (name) => {
      const sample = headerSamples[name];
      if (sample === undefined) throw new Error(`a node reads the header field ${name}: add it to headerSamples`);
      return [name, optional(sample)];
    }),
  );
}

/** Like `optionalHeaders`, for all headers whose names match. */
export function headersLike(pattern: RegExp): Pairs {
  return optionalHeaders(Object.keys(headerSamples).filter((name) => pattern.test(name)));
}
