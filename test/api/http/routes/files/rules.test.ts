import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient, type RulesEdit } from "../../../../../client/index.ts";
import { InProcessCluster } from "../../../../support/in-process-cluster.ts";
import { HttpClient } from "../../../s3/support/http-client.ts";
import { S3Client } from "../../../s3/support/s3-client.ts";

async function setUp(options: { readonly level?: number } = {}) {
  const cluster = await InProcessCluster.start({ nodes: 1, clusterSecret: "the secret of the cluster", ...options });
  const s3 = await S3Client.open(cluster, 0);
  const endpoints = [`http://127.0.0.1:${(await HttpClient.open(cluster, 0)).port}`];
  const client = new DepositoClient({ endpoints, clientId: cluster.client, secret: cluster.secret });
  return { s3, endpoints, client };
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

test("Rules: at level 3 too, a lock makes an empty folder a bucket", async () => {
  const { client, s3 } = await setUp({ level: 3 });
  await client.rules.set({ folder: "vault/", lock });
  assert.match((await s3.request("GET", "/vault?object-lock")).text, /<Mode>COMPLIANCE<\/Mode><Days>30<\/Days>/);
  assert.notEqual((await client.put("vault/a", "x")).lockedUntil, undefined);
});
