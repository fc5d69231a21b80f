import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { codeOf, elements, uploadIdOf } from "../support/responses.ts";
import { startS3Server } from "../support/start-server.ts";

const { s3 } = await startS3Server();
await s3.request("PUT", "/docs");
const sha256 = (data: string | Buffer) => createHash("sha256").update(data).digest("base64");
const crc32OfNothing = "AAAAAA==";

async function begin(key: string, headers = {}) {
  return `/docs/${key}?uploadId=${uploadIdOf(await s3.request("POST", `/docs/${key}?uploads`, { headers }))}`;
}

/** Uploads one part, and returns the document that completes the upload. */
async function withPart(upload: string, headers = {}) {
  const { etag } = (await s3.request("PUT", `${upload}&partNumber=1`, { body: "part", headers })).headers;
  return `<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>${etag}</ETag></Part></CompleteMultipartUpload>`;
}

test("S3: a change with a limit that its operation does not read is refused, and changes nothing", async () => {
  await s3.request("PUT", "/docs/report", { body: "whole" });
  await s3.request("PUT", "/empty");
  for (const [method, url, code] of [
    ["PUT", "/docs/report?partNumber=2", "InvalidArgument"],
    ["PUT", "/docs/report?partNumber=", "InvalidArgument"],
    ["PUT", "/docs/report?versionId=1", "InvalidArgument"],
    ["DELETE", "/docs/report?partNumber=2", "InvalidArgument"],
    ["DELETE", "/docs/report?versionid=1", "InvalidArgument"],
    ["DELETE", "/docs/report?unknown", "NotImplemented"],
    ["DELETE", "/docs/report?=&unknown", "NotImplemented"],
    ["PUT", "/docs/report?metadata", "InvalidArgument"],
    ["DELETE", "/docs/report?tagging&version-id=1", "InvalidArgument"],
    ["POST", "/docs/report?uploadId=1&If-None-Match=%2A", "InvalidArgument"],
    ["DELETE", "/empty?lifecycle&id=other", "InvalidArgument"],
    ["DELETE", "/empty?versionId=null", "InvalidArgument"],
    ["DELETE", "/empty?prefix=old/", "InvalidArgument"],
    ["POST", "/docs/report?uploads&uploadId=1", "InvalidArgument"],
  ] as const)
    assert.equal(codeOf(await s3.request(method, url, method === "PUT" ? { body: "part" } : {})), code, url);
  assert.equal((await s3.request("GET", "/docs/report")).text, "whole");
  assert.equal((await s3.request("HEAD", "/empty")).status, 200);
});

test("S3: a listing refuses the position of another kind of listing, with which it would never end", async () => {
  for (const query of ["list-type=2&marker=a", "start-after=a", "versions&marker=a"])
    assert.equal(codeOf(await s3.request("GET", `/docs?${query}`)), "InvalidArgument", query);
});

test("S3: the parameters that real clients add without need are accepted", async () => {
  for (const url of [
    "/?max-keys=1&delimiter=%2F",
    "/docs?list-type=2&marker=&x-id=List",
    "/docs?versions&unsorted=true",
    "/?_=1",
    "/docs?nocache=1",
    "/docs?acl&x=1",
    "/docs?uploads&max-keys=1",
    "/docs?list-type=2&start-after=a&marker=a",
    "/docs/report?v=2&prefix=a",
    "/docs/report?Response-Content-Disposition=attachment",
  ] as const)
    assert.equal((await s3.request("GET", url)).status, 200, url);
  assert.equal(codeOf(await s3.request("GET", "/docs?lifecycle&withUpdatedAt=true")), "NoSuchLifecycleConfiguration");
  assert.equal((await s3.request("PUT", "/docs/a?response-content-type=a%2Fb", { body: "a" })).status, 200);
  const ofWrites = { "x-amz-server-side-encryption": "AES256" };
  assert.equal((await s3.request("GET", "/docs/report", { headers: ofWrites })).status, 200);
  assert.match((await s3.request("GET", "/docs?_=1&versions")).text, /<ListVersionsResult/);
  assert.equal((await s3.request("DELETE", "/docs/a?tagging&_=1")).status, 204);
  assert.equal((await s3.request("DELETE", "/docs/a?Response-Expires=1&encoding-type=url")).status, 204);
});

test("S3: a read refuses a misspelt limit, and a subresource that is not supported", async () => {
  for (const url of [
    "/docs?Prefix=a",
    "/docs?maxKeys=1",
    "/docs?list-type=2&start-after=a&Continuation-Token=b",
    "/docs/report?versionid=1",
  ])
    assert.equal(codeOf(await s3.request("GET", url)), "InvalidArgument", url);
  for (const url of ["/docs?id=1&inventory", "/docs/report?torrent", "/docs/report?lambdaArn=redact"])
    assert.equal(codeOf(await s3.request("GET", url)), "NotImplemented", url);
});

test("S3: a checksum is refused where bytes would be stored without that check, and ignored where none are", async () => {
  await s3.request("PUT", "/docs/summed", { body: "a" });
  const summed = { "x-amz-checksum-sha256": sha256("other") };
  for (const [method, url, headers] of [
    ["POST", "/docs/summed?uploads", summed],
    ["PUT", "/docs/copy", { ...summed, "x-amz-copy-source": "docs/summed" }],
  ] as const)
    assert.equal(codeOf(await s3.request(method, url, { headers })), "InvalidRequest", `${method} ${url}`);
  const headers = { "x-amz-checksum-crc32": crc32OfNothing, "x-amz-sdk-checksum-algorithm": "CRC32" };
  assert.equal((await s3.request("POST", "/docs/summed?uploads", { headers })).status, 200);
  assert.equal((await s3.request("GET", "/docs", { headers: { "x-amz-checksum-mode": "ENABLED" } })).status, 200);
  assert.equal((await s3.request("DELETE", "/docs/summed", { headers: summed })).status, 204);
});

test("S3: an upload is refused if its checksum is not of the declared algorithm or type", async () => {
  const summed = { "x-amz-checksum-sha256": sha256("a") };
  for (const [headers, code] of [
    [{ ...summed, "x-amz-sdk-checksum-algorithm": "CRC32" }, "BadDigest"],
    [{ ...summed, "x-amz-checksum-algorithm": "CRC32" }, "BadDigest"],
    [{ ...summed, "x-amz-checksum-type": "COMPOSITE" }, "BadDigest"],
    [{ ...summed, "x-amz-checksum-type": "whole" }, "InvalidRequest"],
    [{ "x-amz-checksum-type": "FULL_OBJECT" }, undefined],
    [{ ...summed, "x-amz-checksum-algorithm": "SHA256", "x-amz-checksum-type": "FULL_OBJECT" }, undefined],
  ] as const)
    assert.equal(codeOf(await s3.request("PUT", "/docs/typed", { body: "a", headers })), code, JSON.stringify(headers));
  const headers = { "x-amz-checksum-type": "COMPOSITE", "x-amz-copy-source": "docs/typed" };
  assert.equal(codeOf(await s3.request("PUT", "/docs/copy", { headers })), "BadDigest");
});

test("S3: the parts and the completion of an upload cannot declare another algorithm or type than it has", async () => {
  await s3.request("PUT", "/docs/source", { body: "part" });
  const upload = await begin("composite", { "x-amz-checksum-algorithm": "CRC32" });
  const body = await withPart(upload);
  for (const [headers, code] of [
    [{ "x-amz-checksum-algorithm": "SHA256" }, "InvalidRequest"],
    [{ "x-amz-checksum-type": "FULL_OBJECT" }, "BadDigest"],
  ] as const) {
    const part = `${upload}&partNumber=1`;
    const responses = [
      await s3.request("PUT", part, { body: "part", headers }),
      await s3.request("PUT", part, { headers: { ...headers, "x-amz-copy-source": "docs/source" } }),
      await s3.request("POST", upload, { body, headers }),
    ];
    assert.deepEqual(responses.map(codeOf), [code, code, code]);
  }
  const completed = await s3.request("POST", upload, { body, headers: { "x-amz-checksum-type": "COMPOSITE" } });
  assert.deepEqual(elements(completed.text, "ChecksumType"), ["COMPOSITE"]);
});

test("S3: a completion gives an upload without a checksum the algorithm and type that it declares", async () => {
  const complete = async (key: string, partHeaders: Record<string, string>, headers: Record<string, string>) => {
    const upload = await begin(key);
    return await s3.request("POST", upload, { body: await withPart(upload, partHeaders), headers });
  };
  const algorithm = { "x-amz-checksum-algorithm": "SHA256" };
  const composite = { ...algorithm, "x-amz-checksum-type": "COMPOSITE" };
  assert.deepEqual(elements((await complete("full", {}, algorithm)).text, "ChecksumSHA256"), [sha256("part")]);
  assert.deepEqual(elements((await complete("parts", algorithm, composite)).text, "ChecksumSHA256"), [
    `${sha256(Buffer.from(sha256("part"), "base64"))}-1`,
  ]);
  assert.equal(codeOf(await complete("unsummed", {}, composite)), "InvalidRequest");
});

test("S3: an empty ACL or checksum option counts as absent, and REDUCED_REDUNDANCY as the default class", async () => {
  for (const name of ["x-amz-acl", "x-amz-grant-read", "x-amz-checksum-algorithm", "x-amz-website-redirect-location"])
    assert.equal((await s3.request("PUT", "/docs/plain", { body: "a", headers: { [name]: "" } })).status, 200, name);
  const headers = { "x-amz-storage-class": "REDUCED_REDUNDANCY" };
  assert.equal((await s3.request("PUT", "/docs/reduced", { body: "a", headers })).status, 200);
  assert.deepEqual(elements((await s3.request("GET", "/docs?prefix=reduced")).text, "StorageClass"), ["STANDARD"]);
});

test("S3: a closed range of an empty object is refused with its size, and an open one reads it", async () => {
  await s3.request("PUT", "/docs/_SUCCESS", { body: "" });
  const read = (range: string) => s3.request("GET", "/docs/_SUCCESS", { headers: { range } });
  const { status, text } = await read("bytes=0-8388607");
  assert.deepEqual([status, elements(text, "ActualObjectSize")], [416, ["0"]]);
  assert.equal((await read("bytes=0-")).status, 200);
});

test("S3: a page of parts has a marker unless it is empty, so that a paginator ends", async () => {
  const upload = await begin("paged");
  for (const part of [1, 2, 3]) await s3.request("PUT", `${upload}&partNumber=${part}`, { body: "x" });
  const markerOf = async (query: string) =>
    elements((await s3.request("GET", `${upload}&${query}`)).text, "NextPartNumberMarker");
  assert.deepEqual(await markerOf("max-parts=2"), ["2"]);
  assert.deepEqual(await markerOf("part-number-marker=2"), ["3"]);
  for (const query of ["part-number-marker=3", "max-parts=0"]) assert.deepEqual(await markerOf(query), [], query);
});

test("S3: MinIO's Java SDK, which cannot parse a page of parts without a marker, always gets one", async () => {
  const upload = await begin("resumed");
  const headers = { "user-agent": "MinIO (Linux; amd64) minio-java/8.5.17" };
  const marker = async () => elements((await s3.request("GET", upload, { headers })).text, "NextPartNumberMarker");
  assert.deepEqual(await marker(), ["0"]);
  await withPart(upload);
  assert.deepEqual(await marker(), ["1"]);
});

test("S3: an upload takes the standard headers that an SDK has moved into its link, unless it sends them", async () => {
  const link = "/docs/linked?Cache-Control=max-age%3D5&Content-Disposition=inline";
  await s3.request("PUT", link, { body: "a", headers: { "content-disposition": "attachment" } });
  const { headers } = await s3.request("HEAD", "/docs/linked");
  assert.deepEqual([headers["cache-control"], headers["content-disposition"]], ["max-age=5", "attachment"]);
  assert.equal(codeOf(await s3.request("PUT", link.toLowerCase(), { body: "a" })), "InvalidArgument");
});
