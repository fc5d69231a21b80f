import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../../../client/index.ts";
import { HttpClient } from "../support/http-client.ts";
import { startS3Server } from "../support/start-server.ts";

const { cluster, s3 } = await startS3Server(1);
const endpoints = [`http://127.0.0.1:${(await HttpClient.open(cluster, 0)).port}`];
const client = new DepositoClient({ endpoints, clientId: cluster.client, secret: cluster.secret });
const full = /^400 .*<Code>XMinioAdminBucketQuotaExceeded</s;

/** Returns `<status> <body>`. */
async function send(method: string, path: string, options: Parameters<typeof s3.request>[2] = {}): Promise<string> {
  const { status, text } = await s3.request(method, path, options);
  return `${status} ${text}`;
}

const setQuota = (bucket: string, document: object) =>
  send("PUT", `/minio/admin/v3/set-bucket-quota?bucket=${bucket}`, { body: JSON.stringify(document) });
const read = async (call: string) => JSON.parse((await s3.request("GET", `/minio/admin/v3/${call}`)).text);

async function bucketWithQuota(bucket: string, size: number): Promise<void> {
  await s3.request("PUT", `/${bucket}`);
  assert.equal(await setQuota(bucket, { size, quotatype: "hard" }), "200 ");
}

test("mc quota: a quota is set, read and cleared, and what it cannot do is refused", async () => {
  await bucketWithQuota("limited", 5);
  const none = { quota: 0, size: 0, rate: 0, requests: 0 };
  assert.deepEqual(await read("get-bucket-quota?bucket=limited"), { ...none, quota: 5, size: 5, quotatype: "hard" });
  assert.match(await send("PUT", "/limited/a", { body: "123456" }), full);
  await assert.rejects(client.put("limited/a", "123456"), { slug: "not-enough-space", detail: /bucket set limited/ });
  assert.match(await setQuota("limited", { quota: 9, quotatype: "fifo" }), /^400 .*never deletes/);
  assert.match(await setQuota("limited", { quota: 9, rate: 1 }), /^400 .*only a bucket's size/);
  assert.match(await setQuota("missing", { quota: 9 }), /^404 .*NoSuchBucket/);
  assert.match(await setQuota("all-files", { quota: 9 }), /^400 .*InvalidBucketName/);
  assert.equal(await setQuota("limited", none), "200 ");
  assert.deepEqual(await read("get-bucket-quota?bucket=limited"), none);
  assert.equal(await send("PUT", "/limited/a", { body: "123456" }), "200 ");
});

test("Bucket quota: parts are refused once they cannot become objects, but may replace one, and block no other write", async () => {
  await bucketWithQuota("parts", 10_000);
  await s3.request("PUT", "/parts/dump", { body: "x".repeat(6000) });
  const begin = async (key: string) =>
    `/parts/${key}?uploadId=${/<UploadId>([^<]+)/.exec(await send("POST", `/parts/${key}?uploads`))?.[1]}`;
  const part = (upload: string, number: number, size: number) =>
    s3.request("PUT", `${upload}&partNumber=${number}`, { body: "y".repeat(size) });
  const other = await begin("other");
  assert.deepEqual([(await part(other, 1, 3000)).status, (await part(other, 1, 4000)).status], [200, 200]);
  assert.match((await part(other, 2, 1)).text, /QuotaExceeded.*abort unfinished uploads/);
  assert.equal(await send("PUT", "/parts/small", { body: "x" }), "200 ");
  const complete = (upload: string, etag: unknown) =>
    send("POST", upload, {
      body: `<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>${String(etag)}</ETag></Part></CompleteMultipartUpload>`,
    });
  assert.match(await complete(other, (await part(other, 1, 3999)).headers["etag"]), /^200 .*<ETag>/s);
  const replacing = await begin("dump");
  const { etag } = (await part(replacing, 1, 6000)).headers;
  await setQuota("parts", { size: 1 });
  assert.match(await complete(replacing, etag), /^200 .*<ETag>/s);
  await setQuota("parts", { size: 11_000 });
  const late = await begin("late");
  const { headers } = await part(late, 1, 1000);
  await s3.request("PUT", "/parts/first", { body: "x" });
  assert.match(await complete(late, headers["etag"]), full);
});

test("Bucket quota: the dry run of a revert adds up the files that it would bring back", async () => {
  await client.createBucket("undo", { trashDays: 1 });
  for (const name of ["undo/a", "undo/b"]) await client.put(name, "123");
  cluster.clock.advance(1000);
  const at = new Date(cluster.clock.wallMs());
  cluster.clock.advance(1000);
  for (const name of ["undo/a", "undo/b"]) await client.remove(name);
  await setQuota("undo", { size: 5 });
  await assert.rejects(client.versions.revertFolder({ prefix: "undo/", to: at, dryRun: true }), {
    slug: "not-enough-space",
  });
});

test("Bucket usage: mc gets each bucket's size and counts, and a key for a part of a bucket does not", async () => {
  await client.createBucket("counted", { trashDays: 1 });
  await client.put("counted/d/a", "trash");
  await client.put("counted/d/a", "version");
  const versioning = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
  await s3.request("PUT", "/counted?versioning", { body: versioning });
  await client.put("counted/d/a", "new");
  await client.put("counted/empty/", "");
  await client.put("No bucket/a", "x");
  const { bucketsUsageInfo } = await read("datausageinfo?capacity=true");
  assert.deepEqual(bucketsUsageInfo.counted, { size: 10, objectsCount: 2, versionsCount: 3 });
  assert.ok(!("No bucket" in bucketsUsageInfo));
  const usageFor = async (folder: string) => {
    const { keyId: clientId, secret } = await client.addKey({ can: "read", folder });
    return (await new DepositoClient({ endpoints, clientId, secret }).buckets()).map(({ usage }) => usage);
  };
  const noncurrent = { s3Versions: { files: 1, bytes: 7 }, trash: { files: 1, bytes: 5 }, uploadBytes: 0 };
  assert.deepEqual(await usageFor("counted/"), [
    { files: 2, bytes: 3, replicaBytes: 3, folderMarkers: 1, ...noncurrent },
  ]);
  assert.deepEqual(await usageFor("counted/d/"), [undefined]);
});

test("Bucket quota: the dry run of a move into the bucket gets the refusal of the move", async () => {
  await bucketWithQuota("narrow", 2);
  await client.put("wide/a", "123");
  const refusal = { slug: "not-enough-space", detail: /bucket set narrow/ };
  await assert.rejects(client.planEdit("wide/a", { name: "narrow/a" }), refusal);
  await assert.rejects(client.edit("wide/a", { name: "narrow/a" }), refusal);
});
