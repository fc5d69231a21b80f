import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient, type FileRecordJson } from "../../../../../client/index.ts";
import { InProcessCluster } from "../../../../support/in-process-cluster.ts";
import { HttpClient } from "../../../s3/support/http-client.ts";
import { S3Client } from "../../../s3/support/s3-client.ts";

/** `kept/` has a rule of three replicas, which `writer` may not change. `free/` has none. */
async function setUp() {
  const cluster = await InProcessCluster.start({ nodes: 3, clusterSecret: "the secret of the cluster" });
  const endpoints = [`http://127.0.0.1:${(await HttpClient.open(cluster, 0)).port}`];
  const owner = new DepositoClient({ endpoints, clientId: cluster.client, secret: cluster.secret });
  await owner.rules.set({ folder: "kept/", replicas: 3, keepVersionsDays: 7 });
  const { keyId: clientId, secret } = await owner.addKey({ can: "write", folders: ["kept/", "free/"] });
  const as = { clientId, secret };
  return { cluster, endpoints, owner, as, writer: new DepositoClient({ endpoints, ...as }) };
}

const countOf = ({ replicas, explicitReplicas }: FileRecordJson) => `${replicas}${explicitReplicas ? " explicit" : ""}`;

test("Counts: no request of a key that may not change the rule names a count below it", async () => {
  const { cluster, owner, writer, as } = await setUp();
  const s3 = await S3Client.open(cluster, 0);
  await writer.put("kept/a", "a");
  await writer.put("free/a", "a");
  const [low, batch] = [{ replicas: 2 }, writer.batch()];
  const requests = {
    put: () => writer.put("kept/b", "b", low),
    "put of the same bytes": () => writer.put("kept/a", "a", low),
    tus: () => writer.put("kept/b", "b", { ...low, resumable: true }),
    archive: () => batch.put("kept/b", "b", low),
    edit: () => writer.edit("kept/a", low),
    "dry run": () => writer.planEdit("kept/a", low),
    "edit in a batch": () => batch.edit("kept/a", low),
    copy: () => writer.copy("free/a", "kept/b", low),
    "copy in a batch": () => batch.copy("free/a", "kept/b", low),
    move: () => writer.edit("free/a", { ...low, name: "kept/b" }),
  };
  for (const [way, request] of Object.entries(requests))
    await assert.rejects(request(), { slug: "replicas-out-of-range", message: /rule keeps 3/ }, way);
  for (const [method, path, source] of [
    ["PUT", "/kept/b"],
    ["POST", "/kept/b?uploads"],
    ["PUT", "/kept/b", "/free/a"],
    ["PUT", "/kept/a", "/kept/a"],
  ] as const) {
    const headers = { "x-amz-storage-class": "REPLICAS_2", ...(source && { "x-amz-copy-source": source }) };
    assert.match((await s3.request(method, path, { as, headers })).text, /InvalidStorageClass.*rule keeps 3/, path);
  }
  assert.deepEqual((await owner.page({ prefix: "kept/" })).records.map(countOf), ["3"]);

  assert.equal(countOf(await writer.put("kept/b", "b", { replicas: 3 })), "3 explicit");
  assert.equal(countOf(await writer.put("free/b", "b", low)), "2 explicit");
  assert.equal(countOf(await owner.put("kept/c", "c", low)), "2 explicit");
});

test("Counts: the floor is the highest count that the rules give at any age", async () => {
  const { owner, writer } = await setUp();
  await owner.rules.set({ folder: "free/", replicas: 1, later: { afterDays: 1, replicas: 3 } });
  await assert.rejects(writer.put("free/a", "a", { replicas: 2 }), { slug: "replicas-out-of-range" });
});

test("Counts: a copy, a move and a revert bring a count below the rule only for whoever may change it", async () => {
  const { owner, writer } = await setUp();
  for (const [client, name, expected] of [
    [writer, "a", "3"],
    [owner, "b", "1 explicit"],
  ] as const) {
    await client.put(`free/${name}`, "x", { replicas: 1 });
    const copied = await client.copy(`free/${name}`, `kept/copy-${name}`);
    const planned = await client.planEdit(`free/${name}`, { name: `kept/moved-${name}` });
    const moved = await client.move(`free/${name}`, `kept/moved-${name}`);
    const { version } = await owner.put(`kept/${name}`, "x", { replicas: 1 });
    await owner.remove(`kept/${name}`);
    await client.versions.revert(`kept/${name}`, version);
    const reverted = await client.stat(`kept/${name}`);
    assert.deepEqual([copied, moved, reverted].map(countOf), [expected, expected, expected]);
    assert.deepEqual([planned.replicas, moved.placement.length], [moved.replicas, moved.replicas]);
  }
});

test("Counts: `auto` gives a file the count of its rule or the default, and leaves it to the rules", async () => {
  const { owner, writer } = await setUp();
  for (const [name, replicas, expected] of [
    ["kept/lower", 1, 3],
    ["kept/same", 3, 3],
    ["free/higher", 3, 2],
  ] as const) {
    await owner.put(name, "x", { replicas });
    const plan = await writer.planEdit(name, { replicas: "auto" });
    assert.deepEqual([plan.replicas, plan.bytesToCopy - plan.bytesToFree], [expected, expected - replicas]);
    await writer.edit(name, { replicas: "auto" });
    const record = await owner.stat(name);
    assert.deepEqual([countOf(record), record.placement.length], [String(expected), expected]);
  }
});

test("Counts: `auto` needs the right to write, and does not lower a locked file", async () => {
  const { owner, endpoints } = await setUp();
  await owner.rules.set({ folder: "vault/", lock: { retention: { mode: "compliance", days: 30 } } });
  for (const name of ["free/a", "vault/a"]) await owner.put(name, "x", { replicas: 3 });
  const { keyId: clientId, secret } = await owner.addKey({ can: "read" });
  const reader = new DepositoClient({ endpoints, clientId, secret });
  await assert.rejects(reader.edit("free/a", { replicas: "auto" }), { slug: "forbidden" });
  await assert.rejects(owner.edit("vault/a", { replicas: "auto" }), { message: /locked/ });
  await assert.rejects(owner.planEdit("vault/a", { replicas: "auto" }), { message: /locked/ });
});
