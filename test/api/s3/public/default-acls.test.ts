import assert from "node:assert/strict";
import { test } from "node:test";
import { documents } from "../support/buckets.ts";
import { S3Client } from "../support/s3-client.ts";
import { startS3Server } from "../support/start-server.ts";

const { cluster, s3: withSetting } = await startS3Server();
const s3 = await S3Client.openWithDefaultAcls(cluster);
const publicRead = { headers: { "x-amz-acl": "public-read" } };
const upload = { ...publicRead, body: "text" };
const statusOf = async (...request: Parameters<S3Client["request"]>) => (await s3.request(...request)).status;
const isPublic = async (path: string) => (await s3.send("GET", path, {})).status === 200;

test("ACLs: a new bucket ignores public-read on its creation and on an upload, and refuses to set it", async () => {
  assert.deepEqual([await statusOf("PUT", "/new", publicRead), await statusOf("PUT", "/new/a", upload)], [200, 200]);
  for (const path of ["/new/a?acl", "/new?acl"])
    assert.match((await s3.request("PUT", path, publicRead)).text, /AccessControlListNotSupported.*ObjectWriter/);
  assert.deepEqual([await isPublic("/new"), await isPublic("/new/a")], [false, false]);
});

test("ACLs: the ownership ObjectWriter allows public ones, and revives none that was ignored", async () => {
  await s3.request("PUT", "/allowed");
  await s3.request("PUT", "/allowed/before", upload);
  const body = documents.ownershipControls.replace("BucketOwnerEnforced", "ObjectWriter");
  await s3.request("PUT", "/allowed?ownershipControls", { body });
  await s3.request("PUT", "/allowed/after", upload);
  assert.deepEqual([await isPublic("/allowed/before"), await isPublic("/allowed/after")], [false, true]);
});

test("ACLs: a bucket that uses public ones keeps them", async () => {
  await s3.request("PUT", "/used");
  await withSetting.request("PUT", "/used/a", upload);
  await s3.request("PUT", "/used/b", upload);
  assert.deepEqual([await isPublic("/used/a"), await isPublic("/used/b")], [true, true]);
});

test("DeleteBucketPolicy: mc, which would call the bucket private, gets an error while an ACL keeps a file public", async () => {
  await s3.request("PUT", "/closing");
  const mc = { headers: { "user-agent": "MinIO (linux; amd64) minio-go/v7.0.90 mc/RELEASE.2025-08-13T08-35-41Z" } };
  assert.equal(await statusOf("DELETE", "/closing?policy", mc), 204);
  await withSetting.request("PUT", "/closing/a", upload);
  assert.match((await s3.request("DELETE", "/closing?policy", mc)).text, /InvalidBucketState.*unpublish closing\//);
  assert.equal(await statusOf("DELETE", "/closing?policy"), 204);
});
