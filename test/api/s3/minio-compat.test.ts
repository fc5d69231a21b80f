import assert from "node:assert/strict";
import { test } from "node:test";
import { InProcessCluster } from "../../support/in-process-cluster.ts";
import { S3Client } from "./support/s3-client.ts";

const clusterSecret = "the secret of the cluster";
const cluster = await InProcessCluster.start({ nodes: 3, clusterSecret });
const s3 = await S3Client.open(cluster, 0);
const [leader] = cluster.ids;
assert.ok(leader);
for (const { replication } of cluster.nodes) replication.setLeader(leader);

/** Sends an unsigned health probe. */
async function probe(name: string, { port } = s3): Promise<number> {
  const { status } = await fetch(`http://127.0.0.1:${port}/minio/health/${name}`);
  return status;
}

test("MinIO compatibility: health probes report whether the cluster is healthy and whether the node can be taken down", async () => {
  assert.deepEqual(
    await Promise.all(["live", "ready", "cluster", "cluster/read"].map((name) => probe(name))),
    [200, 200, 200, 200],
  );
  assert.equal(await probe("cluster?maintenance=true"), 200);
  cluster.takeDown(2);
  assert.deepEqual(await Promise.all(["cluster", "cluster?maintenance=true"].map((name) => probe(name))), [200, 412]);
  cluster.takeDown(1);
  assert.deepEqual(await Promise.all(["live", "cluster"].map((name) => probe(name))), [200, 503]);
  cluster.bringUp(1);
  cluster.bringUp(2);
  assert.equal(await probe("another"), 403);
});

test("MinIO compatibility: the cluster probe asks about writes, and its read form about the majority only", async () => {
  const names = ["cluster", "cluster?maintenance=true", "cluster/read", "cluster/read?maintenance=true"];
  const probeAll = () => Promise.all(names.map((name) => probe(name)));
  cluster.freeBytes.set(cluster.node(2).id, 0);
  assert.deepEqual(await probeAll(), [200, 412, 200, 200]);
  cluster.takeDown(1);
  assert.deepEqual(await probeAll(), [503, 412, 200, 412]);
  cluster.bringUp(1);
  cluster.freeBytes.clear();
});

test("MinIO compatibility: a bucket named minio works like any other", async () => {
  await s3.request("PUT", "/minio");
  await s3.request("PUT", "/minio/health/live", { body: "alive" });
  assert.equal((await s3.request("GET", "/minio/health/live")).text, "alive");
  assert.equal((await s3.request("DELETE", "/minio/health/live")).status, 204);
  assert.equal((await s3.request("DELETE", "/minio")).status, 204);
});

test("MinIO compatibility: an error without a body has its code and message in headers", async () => {
  const { headers } = await s3.request("HEAD", "/photos", { as: { clientId: cluster.client, secret: "wrong secret" } });
  assert.equal(headers["x-minio-error-code"], "SignatureDoesNotMatch");
  assert.match(String(headers["x-minio-error-desc"]), /^the signature does not match: check the secret key/);
});

test("MinIO compatibility: metadata and tags are returned only on request", async () => {
  await s3.request("PUT", "/photos");
  const headers = { "x-amz-meta-mood": "sch\u00c3\u00b6n", "x-amz-tagging": "who=a%26b", "content-type": "image/png" };
  await s3.request("PUT", "/photos/cat", { body: "a cat", headers });
  const { text } = await s3.request("GET", "/photos?list-type=2&metadata=true");
  const metadata = "<content-type>image/png</content-type><X-Amz-Meta-Mood>schön</X-Amz-Meta-Mood>";
  assert.ok(text.includes(`<UserMetadata>${metadata}</UserMetadata><UserTags>who=a%26b</UserTags>`), text);
  assert.ok(
    (await s3.request("GET", "/photos?metadata=true&versions=")).text.includes(metadata),
    "with the parameters in mc's order",
  );
  assert.ok(!(await s3.request("GET", "/photos?list-type=2")).text.includes("UserMetadata"));
  const copied = await s3.request("GET", "/photos/cat", { headers: { "x-amz-tagging-directive": "ACCESS" } });
  assert.equal(copied.headers["x-amz-tagging"], "who=a%26b");
  assert.equal((await s3.request("GET", "/photos/cat")).headers["x-amz-tagging"], undefined);
});

test("MinIO compatibility: a server whose disks have a majority of the voters cannot be taken down", async (t) => {
  const shared = await InProcessCluster.start({ nodes: 3, hosts: ["a", "a", "b"], clusterSecret }, t);
  for (const { replication } of shared.nodes) replication.setLeader(leader);
  for (const id of shared.ids) shared.statusOverrides.set(id, { api: { host: "0.0.0.0", port: 9001 } });
  const probeAt = async (at: number) => await probe("cluster?maintenance=true", await S3Client.open(shared, at));
  assert.deepEqual([await probeAt(0), await probeAt(2)], [412, 200]);
});

test("MinIO compatibility: a server with a file's only replica cannot be taken down", async (t) => {
  const own = await InProcessCluster.start({ nodes: 3, defaultReplicas: 1, clusterSecret }, t);
  for (const { replication } of own.nodes) replication.setLeader(leader);
  for (const id of own.ids.slice(1)) own.freeBytes.set(id, 0);
  await own.deposit(0, "file", Buffer.from("only here"));
  own.freeBytes.clear();
  const client = await S3Client.open(own, 0);
  for (const name of ["cluster", "cluster/read"]) assert.equal(await probe(`${name}?maintenance=true`, client), 412);
});
