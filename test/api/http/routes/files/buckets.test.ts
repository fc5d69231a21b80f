import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { type Action, presetActions } from "../../../../../client/base/rights.ts";
import { DepositoClient } from "../../../../../client/index.ts";
import { type BucketDetails, bucketPage } from "../../../../../client/wire/bucket.ts";
import { DepositoError } from "../../../../../node/base/errors.ts";
import { InProcessCluster } from "../../../../support/in-process-cluster.ts";
import { documents } from "../../../s3/support/buckets.ts";
import { HttpClient } from "../../../s3/support/http-client.ts";
import { elements, uploadIdOf } from "../../../s3/support/responses.ts";
import { S3Client } from "../../../s3/support/s3-client.ts";
import { basicOf } from "../../../support/running-api.ts";

async function setUp(options: { readonly level?: number } = {}) {
  const cluster = await InProcessCluster.start({ nodes: 1, clusterSecret: "the secret of the cluster", ...options });
  const s3 = await S3Client.open(cluster, 0);
  const endpoint = `http://127.0.0.1:${(await HttpClient.open(cluster, 0)).port}`;
  const clientOf = (clientId: string, secret: string) =>
    new DepositoClient({ endpoints: [endpoint], clientId, secret });
  const client = clientOf(cluster.client, cluster.secret);
  const send = (method: string, path: string, key: string, json?: unknown) =>
    fetch(`${endpoint}/v1/buckets${path}`, {
      method,
      headers: {
        authorization: basicOf(cluster.client, cluster.secret),
        "content-type": "application/json",
        "idempotency-key": `"${key}"`,
      },
      body: json === undefined ? null : JSON.stringify(json),
    });
  const trashes = async () => (await client.buckets()).map(({ name, trashDays }) => `${name} ${trashDays}`);
  return { cluster, s3, client, clientOf, send, trashes };
}

const versioning = (status: string) => ({
  body: `<VersioningConfiguration><Status>${status}</Status></VersioningConfiguration>`,
});

test("Buckets: a bucket with a trash is S3's bucket, keeps a deleted file, and can be deleted", async () => {
  const { client, s3, trashes } = await setUp();
  await client.createBucket("photos", { trashDays: 30 });
  assert.deepEqual(await trashes(), ["photos 30"]);
  assert.equal((await s3.request("HEAD", "/photos")).status, 200);

  await client.put("photos/a", "a photo");
  await assert.rejects(client.deleteBucket("photos"), { slug: "bucket-not-empty" });
  await client.remove("photos/a");
  const kept = async () => (await Array.fromAsync(client.versions.history("photos/a"))).length;
  assert.equal(await kept(), 1);

  await client.deleteBucket("photos");
  assert.deepEqual(await trashes(), []);
  assert.equal(await kept(), 1);
  await assert.rejects(client.deleteBucket("photos"), { slug: "bucket-not-found" });
});

test("Buckets: the list has the top-level folders with bucket names, in pages", async () => {
  const { client, send } = await setUp();
  for (const name of ["aaa/1", "Photos/1", "all-files/1", "ccc/1", "loose"]) await client.put(name, "x");
  await client.createBucket("bbb");
  const page = async (query: string) => {
    const { buckets, next } = bucketPage.parse(await (await send("GET", query, "")).json());
    return [buckets.map(({ name }) => name), next];
  };
  assert.deepEqual(await page("?limit=2"), [["aaa", "bbb"], "bbb"]);
  assert.deepEqual(await page("?limit=2&after=bbb"), [["ccc"], null]);
});

test("Buckets: only a bucket name can be created, but any top-level folder can be deleted", async () => {
  const { client } = await setUp();
  await assert.rejects(client.createBucket("Photos"), { slug: "invalid-name", detail: /such as photos$/ });
  await client.rules.set({ folder: "Photos/in/", keepVersionsDays: 30 });
  await assert.rejects(client.deleteBucket("Photos/in"), { slug: "invalid-name" });
  await client.deleteBucket("Photos");
  assert.deepEqual(await client.rules.list(), []);
});

test("Buckets: a trash only lengthens a period, whether own, inherited or that of S3 versions", async () => {
  const { client, s3, trashes } = await setUp();
  await client.rules.set({ folder: "long/", keepVersionsDays: 90 });
  await client.rules.set({ folder: "short/", keepVersionsDays: 7, replicas: 1 });
  for (const name of ["suspended", "versioned"]) {
    await client.createBucket(name);
    await s3.request("PUT", `/${name}?versioning`, versioning("Enabled"));
  }
  await s3.request("PUT", "/suspended?versioning", versioning("Suspended"));

  for (const name of ["long", "short", "suspended", "versioned"]) await client.createBucket(name, { trashDays: 30 });
  assert.equal((await s3.request("GET", "/suspended?lifecycle")).status, 404);
  assert.deepEqual(await trashes(), ["long 90", "short 30", "suspended 30", "versioned 36500"]);
  assert.equal((await client.rules.list()).find(({ folder }) => folder === "short/")?.replicas, 1);

  await client.rules.set({ folder: "", keepVersionsDays: 60 });
  assert.equal((await client.createBucket("heir", { trashDays: 30 })).trashDays, 60);
});

test("Buckets: a key that may not change rules is refused a trash, and nothing is created", async () => {
  const { client, clientOf, trashes } = await setUp();
  await client.createBucket("other");
  const { keyId, secret } = await client.addKey({ can: "write", folder: "mine/" });
  const limited = clientOf(keyId, secret);

  await assert.rejects(limited.createBucket("mine", { trashDays: 30 }), { slug: "forbidden" });
  await assert.rejects(limited.createBucket("third"), { slug: "forbidden" });
  await assert.rejects(limited.deleteBucket("other"), { slug: "forbidden" });
  assert.deepEqual(await trashes(), ["other 0"]);
  await limited.createBucket("mine");
  assert.deepEqual(
    (await limited.buckets()).map(({ name }) => name),
    ["mine"],
  );
});

test("Buckets: a creation that fails halfway claims no trash, and its retry completes it", async () => {
  const { cluster, send, trashes } = await setUp();
  const { replication } = cluster.node(0);
  const key = randomUUID();
  replication.intercept = (command, propose) =>
    command.type === "set-bucket-rules" ? Promise.reject(new DepositoError("no-quorum", "no leader")) : propose();

  const failed = await send("PUT", "/photos", key, { trashDays: 30 });
  assert.equal(failed.status, 503);
  assert.match(await failed.text(), /the bucket exists, but may lack the requested trash/);
  assert.deepEqual(await trashes(), ["photos 0"]);

  replication.intercept = (_, propose) => propose();
  assert.equal((await send("PUT", "/photos", key, { trashDays: 30 })).status, 200);
  assert.deepEqual(await trashes(), ["photos 30"]);
});

test("Buckets: a late retry undoes nothing that came after its first attempt", async () => {
  const { client, send, trashes } = await setUp();
  const [creation, deletion] = [randomUUID(), randomUUID()];
  const create = async () => (await send("PUT", "/photos", creation, { trashDays: 30 })).status;
  const remove = async () => (await send("DELETE", "/photos", deletion)).status;

  await create();
  await client.rules.set({ folder: "photos/", keepVersionsDays: 1 });
  assert.deepEqual([await create(), await trashes()], [200, ["photos 1"]]);
  assert.deepEqual([await remove(), await remove(), await create(), await trashes()], [204, 204, 404, []]);
  await client.createBucket("photos");
  assert.deepEqual([await remove(), await trashes()], [204, ["photos 0"]]);
});

test("Buckets: one with an unfinished S3 upload is not empty", async () => {
  const { client, s3 } = await setUp();
  for (const name of ["busy", "idle"]) await client.createBucket(name);
  await s3.request("POST", "/busy/large?uploads");
  await client.deleteBucket("idle");
  await assert.rejects(client.deleteBucket("busy"), { slug: "bucket-not-empty", detail: /unfinished/ });
});

const settingsOf = ({ minioKeys, idleUploadsDays, quotaBytes }: BucketDetails) => [
  minioKeys,
  idleUploadsDays,
  quotaBytes,
];

test("Buckets: each setting is changed alone, and survives the bucket's other changes", async () => {
  const { client, s3 } = await setUp();
  await assert.rejects(client.editBucket("app", { minioKeys: true }), { slug: "bucket-not-found" });
  await assert.rejects(client.bucket("app"), { slug: "bucket-not-found" });
  await client.createBucket("app");
  assert.deepEqual(settingsOf(await client.bucket("app")), [false, 7, null]);
  await assert.rejects(client.editBucket("app", {}), { slug: "invalid-body" });
  for (const edit of [{ minioKeys: true }, { idleUploadsDays: 0.5 }, { quotaBytes: 5000 }])
    await client.editBucket("app", edit);

  await client.createBucket("app", { trashDays: 3 });
  await s3.request("PUT", "/app?versioning", versioning("Enabled"));
  for (const [name, body] of Object.entries(documents)) {
    assert.ok((await s3.request("PUT", `/app?${name}`, { body })).status < 300, name);
    await s3.request("DELETE", `/app?${name}`);
  }
  assert.deepEqual(settingsOf(await client.bucket("app")), [true, 0.5, 5000]);
  const cleared = await client.editBucket("app", { minioKeys: false, idleUploadsDays: 0, quotaBytes: null });
  assert.deepEqual(settingsOf(cleared), [false, 0, null]);
});

test("Buckets: a setting needs the right to configure the whole bucket, and the quota needs full access", async () => {
  const { client, clientOf } = await setUp();
  await client.createBucket("app");
  const userWith = async (name: string, prefix: string, actions: readonly Action[]) => {
    await client.addUser({ name, password: "a long password", rights: [{ prefix, actions: [...actions] }] });
    return clientOf(name, "a long password");
  };
  const manager = await userWith("manager", "app/", presetActions.full);
  const others = [
    await userWith("writer", "app/", presetActions.write),
    await userWith("sub", "app/a/", presetActions.full),
  ];

  for (const edit of [{ minioKeys: true }, { idleUploadsDays: 1 }]) {
    for (const user of others) await assert.rejects(user.editBucket("app", edit), { slug: "forbidden" });
    await manager.editBucket("app", edit);
  }
  await assert.rejects(manager.editBucket("app", { quotaBytes: null }), { slug: "forbidden" });
  await assert.rejects(manager.bucket("absent"), { slug: "forbidden" });
  for (const user of others) assert.deepEqual(settingsOf(await user.bucket("app")), [true, 1, null]);

  await client.editBucket("app", { quotaBytes: 1 });
  await assert.rejects(manager.deleteBucket("app"), { slug: "forbidden", detail: /quota/ });
});

test("Buckets: MinIO's keys wait for an upload whose key begins with /, and no other API writes such a key afterwards", async () => {
  const { client, s3 } = await setUp();
  await client.put("app/a", "");
  await s3.request("PUT", "/app?versioning", versioning("Enabled"));
  const upload = `/app//big?uploadId=${uploadIdOf(await s3.request("POST", "/app//big?uploads"))}`;
  await assert.rejects(client.editBucket("app", { minioKeys: true }), { detail: /unfinished upload/ });
  await s3.request("DELETE", upload);
  await client.editBucket("app", { minioKeys: true });

  for (const write of [
    () => client.put("app//b", ""),
    () => client.copy("app/a", "app//b"),
    () => client.move("app/a", "app//b"),
  ])
    await assert.rejects(write, { slug: "invalid-name", detail: /MinIO's keys/ });
  for (const method of ["PUT", "DELETE"]) await s3.request(method, "/all-files/app//b");
  assert.deepEqual(elements((await s3.request("GET", "/app?versions")).text, "Key"), ["a"]);
});
