/** Valid S3 requests for the object operations: reads, writes, subresources, multipart uploads and forms. */

import { createHmac } from "node:crypto";
import { signPolicy } from "../../../node/api/s3/auth/signature-v4.ts";
import { type Account, content, digestOfContent, objectKey } from "../support/account.ts";
import { awsChunks, json, maxBytes, xml } from "../support/bodies.ts";
import { allOptional, base64Of, bytesOf, Fields, optional, type Pairs } from "../support/fields.ts";
import type { Scenario } from "../support/scenario.ts";
import { allowedOrigin, s3Domain } from "../support/watched-node.ts";
import { type Credentials, compactNow } from "../support/write-request.ts";
import { contentCrc32, customerKey, future, headerSamples, headersLike } from "./headers.ts";
import {
  acl,
  createUpload,
  enableLocks,
  enableVersions,
  operation,
  type Prepare,
  put,
  putVersion,
  type Rest,
  s3Request,
  tagging,
  withXml,
} from "./s3.ts";

// The probe misses headers that the node reads from a copy of the headers or finds by prefix, so they are listed here.
const conditions = headersLike(/^if-/);
const attributes = headersLike(
  /^(?:cache-control|content-(?:disposition|encoding|language|type)|expires|deposito-.*|x-amz-(?:acl|grant-.*|meta-.*|server-side-.*|storage-class|tagging))$/,
);
const checksums = headersLike(/^(?:content-md5|x-amz-(?:sdk-)?checksum-(?!mode).*)$/);
const lock = { "x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": future };
const newKey = { params: { key: "folder/uniq.txt" } };
const object = "/{bucket}/{key}";

const overrides = allOptional(
  Object.fromEntries(
    ["cache-control", "content-disposition", "content-encoding", "content-language", "content-type", "expires"].map(
      (name) => [`response-${name}`, headerSamples[name] ?? ""],
    ),
  ),
);
const read = { headers: conditions, query: { ...overrides, partNumber: optional("1"), uniq: optional("unknown") } };

/** Addresses the request to a version id, in a bucket with Object Lock. */
function withVersion(describe: (fields: Fields, account: Account) => Rest = () => ({})): Prepare {
  return async (account) => {
    await enableLocks(account);
    const versionId = await putVersion(account);
    return (fields) => ({ headers: conditions, ...describe(fields, account), query: { versionId } });
  };
}

const reads = [
  ...["GET", "HEAD"].flatMap((method) => [
    operation(`${method} ${object}`, () => read),
    operation(`${method} ${object}`, () => read, { key: "anonymous", name: "anonymous" }),
    operation(`${method} ${object}`, withVersion(), { name: "version" }),
  ]),
  operation("GET /{key}", ({ bucket }) => ({ headers: { host: `${bucket}.${s3Domain}` } }), { name: "virtual host" }),
  operation(
    "GET /{key}",
    async (account) => {
      const WebsiteConfiguration = { IndexDocument: { Suffix: "file.txt" }, ErrorDocument: { Key: objectKey } };
      await put(account, "/{bucket}?website", { WebsiteConfiguration });
      return { params: { key: "folder" }, headers: { host: `${account.bucket}.${s3Domain}`, origin: allowedOrigin } };
    },
    { key: "anonymous", name: "website" },
  ),
  ...(["v4 link", "v2", "v2 link"] as const).map((signature) =>
    operation(`GET ${object}`, () => ({ signature }), { name: signature }),
  ),
  ...(["v4", "v4 link", "v2", "v2 link"] as const).map((signature) =>
    operation(`GET ${object}`, () => ({ signature }), { key: "temporary", name: `${signature}, temporary key` }),
  ),
  operation(`GET ${object}?attributes`, async (account) => {
    const uploadId = await uploadPart(account);
    await account.setUp(s3Request(account, `POST ${object}`, withXml(parts, { query: { uploadId } })(new Fields())));
    return { headers: { "x-amz-object-attributes": headerSamples["x-amz-object-attributes"] ?? "" } };
  }),
];

function chunked(name: string, payload: string, trailer?: Pairs): Scenario {
  const size = String(content.length);
  const headers = {
    "content-encoding": "aws-chunked",
    "x-amz-content-sha256": payload,
    "x-amz-decoded-content-length": payload.startsWith("STREAMING-") ? size : optional(size),
    ...(trailer && { "x-amz-trailer": "x-amz-checksum-crc32" }),
  };
  const isSigned = payload.includes("HMAC");
  const prepare: Prepare = () => (fields) => ({
    ...newKey,
    headers,
    body: (signing) => awsChunks(fields, content, isSigned ? signing : undefined, trailer),
  });
  return operation(`PUT ${object}`, prepare, { name });
}

const trailer = { "x-amz-checksum-crc32": contentCrc32, uniq: optional("an unknown field") };
const source = ({ bucket }: Account) => ({
  ...headersLike(/^x-amz-copy-source-/),
  "x-amz-copy-source": `/${bucket}/${objectKey}`,
});
const replacing = { "x-amz-metadata-directive": "REPLACE", "x-amz-tagging-directive": "REPLACE" };

const withCustomerKey = { ...customerKey("x-amz-server-side-encryption"), "x-forwarded-proto": "https" };

const fromPage = { origin: allowedOrigin, "sec-fetch-mode": "cors", "sec-fetch-site": "cross-site" };

const writes = [
  operation(`PUT ${object}`, () => ({ ...newKey, headers: fromPage, body: content }), { name: "from a web page" }),
  operation(`PUT ${object}`, () => ({ ...newKey, headers: withCustomerKey, body: content }), {
    name: "customer's key",
  }),
  operation(`PUT ${object}`, () => ({ ...newKey, headers: { ...attributes, ...checksums }, body: content })),
  operation(
    `PUT ${object}`,
    (account) => enableLocks(account).then(() => ({ headers: { ...conditions, ...lock }, body: content })),
    { name: "locked" },
  ),
  operation(
    `PUT ${object}`,
    () => ({ ...newKey, signature: "v4 link", query: headersLike(/^x-amz-(?:acl|meta-|tagging$)/), body: content }),
    { name: "v4 link" },
  ),
  operation(`PUT ${object}`, () => ({ ...newKey, signature: "v2", body: content }), { name: "v2" }),
  chunked("chunks of unknown length", "UNSIGNED-PAYLOAD"),
  chunked("signed chunks", "STREAMING-AWS4-HMAC-SHA256-PAYLOAD"),
  chunked("signed trailer", "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER", trailer),
  chunked("unsigned trailer", "STREAMING-UNSIGNED-PAYLOAD-TRAILER", trailer),
  ...Object.entries({ copy: newKey, "copy onto itself": {} }).map(([name, target]) =>
    operation(
      `PUT ${object}`,
      (account) => ({ ...target, headers: { ...attributes, ...conditions, ...source(account), ...replacing } }),
      { name },
    ),
  ),
  operation(
    `PUT ${object}`,
    async (account) => {
      await enableVersions(account);
      const name = `${account.fileName}?versionId=${await putVersion(account)}`;
      return { ...newKey, headers: { "x-amz-copy-source": name } };
    },
    { name: "copy of a version" },
  ),
  operation(`DELETE ${object}`, () => ({ headers: conditions })),
  operation(`DELETE ${object}`, withVersion(), { name: "version" }),
];

const retention = {
  Retention: {
    Mode: "GOVERNANCE",
    RetainUntilDate: future,
    ...allOptional({ EventHold: "OFF", EventHoldDuration: "" }),
  },
};

const subresources = [
  operation(`PUT ${object}?tagging`, () => withXml(tagging, { headers: conditions })),
  operation(`PUT ${object}?tagging`, withVersion(withXml(tagging)), { name: "version" }),
  operation(
    `PUT ${object}?acl`,
    withVersion((fields, account) => withXml(acl(account))(fields)),
  ),
  operation(`PUT ${object}?retention`, withVersion(withXml(retention))),
  operation(`PUT ${object}?legal-hold`, withVersion(withXml({ LegalHold: { Status: "ON" } }))),
  operation(`GET ${object}?retention`, async (account) => {
    await enableLocks(account);
    await put(account, `${object}?retention`, retention);
    return { query: { versionId: optional("null") } };
  }),
  ...["tagging", "acl", "legal-hold"].map((subresource) => operation(`GET ${object}?${subresource}`, withVersion())),
  operation(`DELETE ${object}?tagging`, withVersion()),
];

async function uploadPart(account: Account): Promise<string> {
  const uploadId = await createUpload(account, { headers: { "x-amz-checksum-algorithm": "CRC32" } });
  await account.setUp(s3Request(account, `PUT ${object}`, { query: { uploadId, partNumber: "1" }, body: content }));
  return uploadId;
}

const parts = {
  CompleteMultipartUpload: {
    Part: { PartNumber: "1", ETag: `"${digestOfContent("md5", "hex")}"`, ChecksumCRC32: optional(contentCrc32) },
  },
};
const partQuery = async (account: Account) => ({ uploadId: await createUpload(account), partNumber: "1" });

const multipart = [
  operation(`POST ${object}?uploads`, () => ({ ...newKey, headers: { ...attributes, ...conditions, ...checksums } })),
  operation(`PUT ${object}?uploadId`, async (account) => ({
    query: await partQuery(account),
    headers: checksums,
    body: content,
  })),
  operation(
    `PUT ${object}?uploadId`,
    async (account) => ({ query: await partQuery(account), headers: source(account) }),
    {
      name: "copy",
    },
  ),
  operation(`GET ${object}?uploadId`, async (account) => ({
    query: { uploadId: await uploadPart(account), ...allOptional({ "part-number-marker": "0", "max-parts": "10" }) },
  })),
  operation(`POST ${object}?uploadId`, async (account) =>
    withXml(parts, { query: { uploadId: await uploadPart(account) }, headers: { ...conditions, ...checksums } }),
  ),
  operation(`DELETE ${object}?uploadId`, async (account) => ({ query: { uploadId: await uploadPart(account) } })),
];

const boundary = "boundary-of-the-form";
/** Each anonymous form names another unknown id. A repeated one would reach the limit on guesses, which answers 503. */
let unknownIds = 0;

/** Builds a form whose policy allows all its fields. The policy is signed after bad values are inserted. */
function form(fields: Fields, credentials: Credentials, { bucket }: Account, version: "v4" | "v2"): Rest {
  const { id, secret } = credentials.type === "key" ? credentials : { id: `nobody-${++unknownIds}`, secret: "" };
  const token = credentials.type === "key" ? credentials.token : undefined;
  const scope = { date: compactNow().slice(0, 8), region: "us-east-1" };
  const names = new Set<string>();
  const write = (pairs: Pairs) =>
    fields.pairs("form ", pairs, maxBytes.shortBody, (name, text) => {
      names.add(name);
      return `--${boundary}\r\nContent-Disposition: form-data; name="${bytesOf(name)}"\r\n\r\n${bytesOf(text)}\r\n`;
    });
  const written = write({
    key: "folder/${filename}",
    ...(token !== undefined && { "x-amz-security-token": token }),
    ...(version === "v2"
      ? { AWSAccessKeyId: id }
      : {
          "x-amz-algorithm": "AWS4-HMAC-SHA256",
          "x-amz-credential": `${id}/${scope.date}/${scope.region}/s3/aws4_request`,
          "x-amz-date": compactNow(),
          ...attributes,
          ...checksums,
          ...headersLike(/^x-amz-object-lock-/),
          ...allOptional({ acl: "public-read", success_action_status: "201", uniq: "an unknown field" }),
          ...allOptional({ success_action_redirect: `${allowedOrigin}/done`, redirect: `${allowedOrigin}/done` }),
          tagging: optional(xml(fields, tagging, maxBytes.shortBody, "form tagging")),
        }),
  });
  const conditions = [{ bucket }, ["content-length-range", 0, 1000], ["starts-with", "$key", "folder/"]];
  const allowed = [...names].map((name) => `,${bytesOf(JSON.stringify(["starts-with", `$${name}`, ""]))}`).join("");
  const document = json(fields, { expiration: future, conditions }, 40_000, "form policy");
  const policy = base64Of(document.replace(/\]\}$/, () => `${allowed}]}`));
  const proof =
    version === "v2"
      ? { signature: createHmac("sha1", secret).update(policy).digest("base64") }
      : { "x-amz-signature": signPolicy(secret, scope, policy) };
  const text = (name: string, valid: string) => bytesOf(fields.text(`form file.${name}`, valid, maxBytes.shortBody));
  const disposition = `Content-Disposition: form-data; name="file"; filename="${text("name", "uniq.txt")}"`;
  const file = `--${boundary}\r\n${disposition}\r\nContent-Type: ${text("type", "text/plain")}\r\n\r\n${content}\r\n`;
  const body = [...written, ...write({ policy, ...proof }), ...fields.copies("form file", file, maxBytes.records)];
  return {
    signature: "none",
    headers: { "content-type": `multipart/form-data; boundary=${boundary}` },
    body: `${body.join("")}${bytesOf(fields.text("form end", `--${boundary}--\r\n`, maxBytes.records))}`,
  };
}

function withForm(version: "v4" | "v2"): Prepare {
  return (account) => (fields, credentials) => form(fields, credentials, account, version);
}

const forms = [
  operation("POST /{bucket}", withForm("v4"), { name: "form, v4" }),
  operation("POST /{bucket}", withForm("v2"), { name: "form, v2" }),
  operation("POST /{bucket}", withForm("v2"), { key: "temporary", name: "form, temporary key" }),
];

export const objectScenarios: readonly Scenario[] = [reads, writes, subresources, multipart, forms].flat();
