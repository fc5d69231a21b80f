import assert from "node:assert/strict";
import { test } from "node:test";
import { sha256Of } from "../../../support/sha256.ts";
import { uploadIdOf } from "../support/responses.ts";
import { startS3Server } from "../support/start-server.ts";

const { s3 } = await startS3Server();
await s3.request("PUT", "/photos");

/**
 * Uploads one part, with the conditions on CreateMultipartUpload as minio-go sends them. Returns the status of the
 * completion.
 */
async function uploaded(
  key: string,
  headers: Readonly<Record<string, string>>,
  concurrentBody?: string,
): Promise<number> {
  const id = uploadIdOf(await s3.request("POST", `/photos/${key}?uploads`, { headers }));
  const part = await s3.request("PUT", `/photos/${key}?partNumber=1&uploadId=${id}`, { body: "in parts" });
  if (concurrentBody !== undefined) await s3.request("PUT", `/photos/${key}`, { body: concurrentBody });
  const named = `<Part><PartNumber>1</PartNumber><ETag>${part.headers.etag}</ETag></Part>`;
  const body = `<CompleteMultipartUpload>${named}</CompleteMultipartUpload>`;
  return (await s3.request("POST", `/photos/${key}?uploadId=${id}`, { body })).status;
}

test("S3: conditions given to CreateMultipartUpload are enforced at completion", async () => {
  const onlyNew = { "if-none-match": "*" };
  assert.equal(await uploaded("free", onlyNew), 200);
  assert.equal(await uploaded("taken", onlyNew, "another program's"), 412);
  assert.equal((await s3.request("GET", "/photos/taken")).text, "another program's");
  const { etag } = (await s3.request("HEAD", "/photos/taken")).headers;
  assert.equal(await uploaded("taken", { "if-match": String(etag) }, "newer"), 412);
  assert.equal((await s3.request("GET", "/photos/taken")).text, "newer");
});

test("S3: PutObjectTagging changes tags only if the request's conditions hold", async () => {
  const { etag } = (await s3.request("PUT", "/photos/tagged", { body: "one" })).headers;
  const body = "<Tagging><TagSet><Tag><Key>k</Key><Value>v</Value></Tag></TagSet></Tagging>";
  const tag = async (field: string, value: string) =>
    (await s3.request("PUT", "/photos/tagged?tagging", { headers: { [field]: value }, body })).status;
  assert.deepEqual([await tag("if-match", '"other"'), await tag("if-none-match", "*")], [412, 412]);
  assert.doesNotMatch((await s3.request("GET", "/photos/tagged?tagging")).text, /<Key>/);
  assert.equal(await tag("if-match", String(etag)), 200);
  assert.match((await s3.request("GET", "/photos/tagged?tagging")).text, /<Key>k</);
});

test("S3: If-Range accepts either ETag of an object, like every other condition", async () => {
  const { etag } = (await s3.request("PUT", "/photos/resumed", { body: "the bytes" })).headers;
  const ofBytes = `"${sha256Of("the bytes")}"`;
  const rest = async (tag: string) =>
    (await s3.request("GET", "/photos/resumed", { headers: { range: "bytes=4-", "if-range": tag } })).text;
  assert.deepEqual([await rest(String(etag)), await rest(ofBytes)], ["bytes", "bytes"]);
  assert.equal(await rest('"other"'), "the bytes");
});
