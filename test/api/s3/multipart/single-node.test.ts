import assert from "node:assert/strict";
import { test } from "node:test";
import { uploadIdOf } from "../support/responses.ts";
import { startS3Server } from "../support/start-server.ts";

test("S3: a single-node cluster accepts multipart uploads, and refuses an impossible replica count before the first part", async () => {
  const { s3 } = await startS3Server();
  await s3.request("PUT", "/photos");
  const created = await s3.request("POST", "/photos/film?uploads");
  const id = uploadIdOf(created);
  const part = await s3.request("PUT", `/photos/film?partNumber=1&uploadId=${id}`, { body: "a part" });
  assert.equal(part.status, 200, part.text);
  const headers = { "x-amz-storage-class": "REPLICAS_3" };
  assert.equal((await s3.request("POST", "/photos/film?uploads", { headers })).status, 400);
});
