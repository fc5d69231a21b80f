import assert from "node:assert/strict";
import { test } from "node:test";
import { removalOf } from "../../../../../client/display/folder-rules.ts";
import { DepositoClient, type RulesEdit } from "../../../../../client/index.ts";
import { DepositoError } from "../../../../../node/base/errors.ts";
import { InProcessCluster } from "../../../../support/in-process-cluster.ts";
import { testKeys } from "../../../../support/test-keys.ts";
import { HttpClient } from "../../../s3/support/http-client.ts";
import { S3Client } from "../../../s3/support/s3-client.ts";

async function setUp(options: { readonly level?: number } = {}) {
  const cluster = await InProcessCluster.start({ nodes: 1, clusterSecret: "the secret of the cluster", ...options });
  const s3 = await S3Client.open(cluster, 0);
  const endpoints = [`http://127.0.0.1:${(await HttpClient.open(cluster, 0)).port}`];
  const client = new DepositoClient({ endpoints, clientId: cluster.client, secret: cluster.secret });
  return { s3, endpoints, client, cluster };
}

const lock = { retention: { mode: "compliance", days: 30 } } as const;

test("Rules: a restricted key reads the rules that reach its folders, and changes none", async () => {
  const { client, endpoints } = await setUp();
  for (const folder of ["", "a/", "a/in/", "a/in/deep/", "a/out/", "b/", "c/"])
    await client.rules.set({ folder, keepVersionsDays: 7 });
  const { keyId, secret } = await client.addKey({ can: "write", folders: ["a/in/", "c/"] });
  const { rules } = new DepositoClient({ endpoints, clientId: keyId, secret });
  const { folders, canChange, defaultReplicas } = await rules.overview();
  assert.deepEqual(
    folders.map(({ folder }) => folder),
    ["", "a/", "a/in/", "a/in/deep/", "c/"],
  );
  assert.deepEqual([canChange, (await client.rules.overview()).canChange], [false, true]);
  assert.equal(defaultReplicas, (await client.put("new", "x")).replicas);
  await assert.rejects(rules.set({ folder: "c/", lock }), { slug: "forbidden" });
  await assert.rejects(rules.plan({ folder: "c/", replicas: 1 }), { slug: "forbidden" });
});

test("Rules: a lock is S3's Object Lock, and binds the versions that are deposited while it has a retention", async () => {
  const { client, s3 } = await setUp();
  await client.put("vault/before", "x");
  assert.equal((await client.rules.plan({ folder: "vault/", lock })).files, 1);
  assert.deepEqual(await client.rules.list(), []);

  const versioned = { folder: "vault/", keepVersionsDays: 36_500, versioned: true };
  assert.deepEqual(await client.rules.set({ folder: "vault/", lock }), { ...versioned, lock });
  assert.match((await s3.request("GET", "/vault?object-lock")).text, /<Mode>COMPLIANCE<\/Mode><Days>30<\/Days>/);
  await client.put("vault/during", "x");
  await client.rules.set({ folder: "vault/", lock: {} });
  await client.put("vault/after", "x");

  assert.deepEqual((await client.rules.overview()).folders, [{ ...versioned, lock: {} }]);
  const isLocked = async (name: string) => (await client.stat(`vault/${name}`)).lockedUntil !== undefined;
  assert.deepEqual(await Promise.all(["before", "during", "after"].map(isLocked)), [false, true, false]);
});

test("Rules: a program can send a locked bucket's rules back, or give them to another folder without locking it", async () => {
  const { client } = await setUp();
  await client.rules.set({ folder: "vault/", lock });
  const [listed = { folder: "" }] = await client.rules.list();
  const changed = await client.rules.set({ ...listed, replicas: 1 });
  await client.rules.set({ ...changed, folder: "work/" });
  const { folders } = await client.rules.overview();
  assert.deepEqual(
    folders.map((rules) => [rules.folder, rules.replicas, rules.lock]),
    [
      ["vault/", 1, lock],
      ["work/", 1, undefined],
    ],
  );
});

test("Rules: only a top-level folder can have a lock, and it cannot be removed", async () => {
  const { client } = await setUp();
  for (const folder of ["", "vault/inner/"])
    await assert.rejects(client.rules.set({ folder, lock }), { slug: "invalid-body", detail: /top-level folder/ });
  const removal = { folder: "vault/", lock: null } as unknown as RulesEdit;
  await assert.rejects(client.rules.set(removal), { slug: "invalid-body" });
  assert.deepEqual(await client.rules.list(), []);
});

test("Rules: encryption reaches subfolders, outlasts the other rules, and ends when it is named", async () => {
  const { client, cluster } = await setUp();
  const kindOf = async (name: string) => (await cluster.deposit(0, name, Buffer.from("x"))).record.blob.seal?.kind;
  const rule = { folder: "vault/", encryption: "sse-kms" } as const;
  await client.rules.set({ ...rule, keepVersionsDays: 7 });
  assert.deepEqual(await client.rules.set(removalOf(await client.rules.list(), "vault/")), rule);
  assert.deepEqual([await kindOf("vault/in/a"), await kindOf("other/a")], ["kms", undefined]);
  await client.rules.set({ folder: "vault/", encryption: null });
  assert.equal(await kindOf("vault/b"), undefined);
});

test("Rules: a renamed folder takes its encryption along, and a bucket also keeps it", async () => {
  const { client } = await setUp();
  for (const folder of ["a/", "b/in/"]) await client.rules.set({ folder, encryption: "sse-s3" });
  assert.deepEqual(await client.rules.move("a/", "c/"), { outcome: "copied", reason: "s3-settings" });
  assert.deepEqual(await client.rules.move("b/in/", "d/in/"), { outcome: "moved" });
  assert.deepEqual(
    await client.rules.list(),
    ["a/", "c/", "d/in/"].map((folder) => ({ folder, encryption: "sse-s3" })),
  );
});

test("Rules: encryption is refused without a key", async (t) => {
  const rule = { folder: "vault/", encryption: "sse-s3" } as const;

  const { client, cluster } = await setUp();
  t.mock.method(testKeys, "current", () => {
    throw new DepositoError("encryption-not-set-up", "no key");
  });
  await assert.rejects(client.rules.plan(rule), { slug: "encryption-not-set-up" });
  await assert.rejects(client.rules.set(rule), { slug: "encryption-not-set-up" });
  const forAll = cluster.node(0).service.setStoreSettings({ encryption: "s3" });
  await assert.rejects(forAll, { code: "encryption-not-set-up" });
});

test("Rules: a policy must allow s3:PutEncryptionConfiguration to change or move encryption", async () => {
  const { client, endpoints, cluster } = await setUp();
  await client.rules.set({ folder: "vault/in/", encryption: "sse-s3" });
  const Statement = [
    { Effect: "Allow", Action: "s3:*", Resource: "arn:aws:s3:::*" },
    { Effect: "Deny", Action: "s3:PutEncryptionConfiguration", Resource: "arn:aws:s3:::*" },
  ];
  const { policies, users } = cluster.node(0).service;
  await policies.set(cluster.grant, { name: "most", document: JSON.stringify({ Version: "2012-10-17", Statement }) });
  await client.addUser({ name: "ana", password: "a long password" });
  await users.set(cluster.grant, "ana", { attach: ["most"] });
  const { rules } = new DepositoClient({ endpoints, clientId: "ana", secret: "a long password" });
  await rules.set({ folder: "vault/in/", keepVersionsDays: 7 });
  await assert.rejects(rules.set({ folder: "vault/in/", encryption: null }), { slug: "forbidden" });
  assert.deepEqual(await rules.move("vault/in/", "vault/out/"), { outcome: "stayed", reason: "restricted-key" });
});

test("Rules: a bucket's encryption outlasts its lifecycle configuration, and ends with the bucket", async () => {
  const { client, s3, endpoints } = await setUp();
  const rule = { folder: "vault/", encryption: "sse-s3" } as const;
  await client.createBucket("vault");
  await client.rules.set(rule);
  const body = `<LifecycleConfiguration><Rule><Filter/><Status>Enabled</Status><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>`;
  assert.equal((await s3.request("PUT", "/vault?lifecycle", { body })).status, 200);
  assert.equal((await s3.request("DELETE", "/vault?lifecycle")).status, 204);
  const { keyId, secret } = await client.addKey({ can: "write", folders: ["vault/"] });
  const restricted = new DepositoClient({ endpoints, clientId: keyId, secret });
  await assert.rejects(restricted.deleteBucket("vault"), { slug: "forbidden" });
  assert.deepEqual(await client.rules.list(), [rule]);
  await client.deleteBucket("vault");
  assert.deepEqual(await client.rules.list(), []);
});
