import assert from "node:assert/strict";
import { test } from "node:test";
import { startS3Server } from "./support/start-server.ts";

const { cluster, s3 } = await startS3Server(3);
const [leader] = cluster.ids;
assert.ok(leader);
for (const { replication } of cluster.nodes) replication.setLeader(leader);

/** Without a signature. */
async function probe(name: string): Promise<number> {
  const { status } = await fetch(`http://127.0.0.1:${s3.port}/minio/health/${name}`);
  return status;
}

test("S3 for MinIO's programs: probes tell whether the cluster is well, and whether it can do without the node", async () => {
  assert.deepEqual(await Promise.all(["live", "ready", "cluster", "cluster/read"].map(probe)), [200, 200, 200, 200]);
  assert.equal(await probe("cluster?maintenance=true"), 200);
  cluster.takeDown(2);
  assert.deepEqual(await Promise.all(["cluster", "cluster?maintenance=true"].map(probe)), [200, 412]);
  cluster.takeDown(1);
  assert.deepEqual(await Promise.all(["live", "cluster"].map(probe)), [200, 503]);
  cluster.bringUp(1);
  cluster.bringUp(2);
  assert.equal(await probe("another"), 403);
});

test("S3 for MinIO's programs: a bucket that is called minio is one like any other", async () => {
  await s3.request("PUT", "/minio");
  await s3.request("PUT", "/minio/health/live", { body: "alive" });
  assert.equal((await s3.request("GET", "/minio/health/live")).text, "alive");
  assert.equal((await s3.request("DELETE", "/minio/health/live")).status, 204);
  assert.equal((await s3.request("DELETE", "/minio")).status, 204);
});

test("S3 for MinIO's programs: mc admin is told what to use instead", async () => {
  for (const [method, url] of [
    ["GET", "/minio/admin/v3/info"],
    ["PUT", "/minio/admin/v3/add-user?accessKey=somebody"],
  ] as const) {
    const { status, text } = await s3.request(method, url);
    assert.equal(status, 501);
    assert.match(text, /<Code>NotImplemented<.*deposito status/);
  }
});

test("S3 for MinIO's programs: mc watch, which names several kinds of events, is told that there are none", async () => {
  const kinds = ["s3:ObjectCreated:*", "s3:ObjectRemoved:*"].map((kind) => `events=${encodeURIComponent(kind)}`);
  const { status, text } = await s3.request("GET", `/photos?${kinds.join("&")}&ping=10`);
  assert.equal(status, 501);
  assert.match(text, /look again for what has changed/);
});

test("S3 for MinIO's programs: an error without a body says in header fields which it is", async () => {
  const { headers } = await s3.request("HEAD", "/photos", { as: { clientId: cluster.client, secret: "wrong secret" } });
  assert.equal(headers["x-minio-error-code"], "SignatureDoesNotMatch");
  assert.match(String(headers["x-minio-error-desc"]), /^check the secret key/);
});

test("S3 for MinIO's programs: metadata and tags are told where they are asked for", async () => {
  await s3.request("PUT", "/photos");
  const headers = { "x-amz-meta-mood": "sch\u00c3\u00b6n", "x-amz-tagging": "who=a%26b", "content-type": "image/png" };
  await s3.request("PUT", "/photos/cat", { body: "a cat", headers });
  const { text } = await s3.request("GET", "/photos?list-type=2&metadata=true");
  const metadata = "<content-type>image/png</content-type><X-Amz-Meta-Mood>schön</X-Amz-Meta-Mood>";
  assert.ok(text.includes(`<UserMetadata>${metadata}</UserMetadata><UserTags>who=a%26b</UserTags>`), text);
  assert.ok((await s3.request("GET", "/photos?metadata=true&versions=")).text.includes(metadata), "in mc's order");
  assert.ok(!(await s3.request("GET", "/photos?list-type=2")).text.includes("UserMetadata"));
  const copied = await s3.request("GET", "/photos/cat", { headers: { "x-amz-tagging-directive": "ACCESS" } });
  assert.equal(copied.headers["x-amz-tagging"], "who=a%26b");
  assert.equal((await s3.request("GET", "/photos/cat")).headers["x-amz-tagging"], undefined);
});
