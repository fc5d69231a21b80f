import assert from "node:assert/strict";
import { test } from "node:test";
import { sha256Of } from "../../../support/sha256.ts";
import { uploadIdOf } from "../support/responses.ts";
import { startS3Server } from "../support/start-server.ts";

const { door } = await startS3Server();
await door.ask("PUT", "/photos");

/** Uploads one part, with conditions where the upload begins, as minio-go has them. Returns how its completion ended. */
async function uploaded(key: string, headers: Readonly<Record<string, string>>, meanwhile?: string): Promise<number> {
  const id = uploadIdOf(await door.ask("POST", `/photos/${key}?uploads`, { headers }));
  const part = await door.ask("PUT", `/photos/${key}?partNumber=1&uploadId=${id}`, { body: "in parts" });
  if (meanwhile !== undefined) await door.ask("PUT", `/photos/${key}`, { body: meanwhile });
  const named = `<Part><PartNumber>1</PartNumber><ETag>${part.headers.etag}</ETag></Part>`;
  const body = `<CompleteMultipartUpload>${named}</CompleteMultipartUpload>`;
  return (await door.ask("POST", `/photos/${key}?uploadId=${id}`, { body })).status;
}

test("S3: the conditions that an upload in parts began with count when it is completed", async () => {
  const onlyNew = { "if-none-match": "*" };
  assert.equal(await uploaded("free", onlyNew), 200);
  assert.equal(await uploaded("taken", onlyNew, "another program's"), 412);
  assert.equal((await door.ask("GET", "/photos/taken")).text, "another program's");
  const { etag } = (await door.ask("HEAD", "/photos/taken")).headers;
  assert.equal(await uploaded("taken", { "if-match": String(etag) }, "newer"), 412);
  assert.equal((await door.ask("GET", "/photos/taken")).text, "newer");
});

test("S3: the tags of an object are changed only where the conditions of the request hold", async () => {
  const { etag } = (await door.ask("PUT", "/photos/tagged", { body: "one" })).headers;
  const body = "<Tagging><TagSet><Tag><Key>k</Key><Value>v</Value></Tag></TagSet></Tagging>";
  const tag = async (field: string, value: string) =>
    (await door.ask("PUT", "/photos/tagged?tagging", { headers: { [field]: value }, body })).status;
  assert.deepEqual([await tag("if-match", '"other"'), await tag("if-none-match", "*")], [412, 412]);
  assert.doesNotMatch((await door.ask("GET", "/photos/tagged?tagging")).text, /<Key>/);
  assert.equal(await tag("if-match", String(etag)), 200);
  assert.match((await door.ask("GET", "/photos/tagged?tagging")).text, /<Key>k</);
});

test("S3: a download goes on by either tag of its object, as every other condition holds by either", async () => {
  const { etag } = (await door.ask("PUT", "/photos/resumed", { body: "the bytes" })).headers;
  const ofBytes = `"${sha256Of("the bytes")}"`;
  const rest = async (tag: string) =>
    (await door.ask("GET", "/photos/resumed", { headers: { range: "bytes=4-", "if-range": tag } })).text;
  assert.deepEqual([await rest(String(etag)), await rest(ofBytes)], ["bytes", "bytes"]);
  assert.equal(await rest('"other"'), "the bytes");
});
