/** Searches real nodes' disks at the moment when they say that they have erased what encryption left behind. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { Level } from "level";
import { request } from "undici";
import { OperatorClient } from "../../client/index.ts";
import { readClusterKeys } from "../../node/catalog/tables/cluster-keys.ts";
import { verifyChecksum } from "../../node/storage/catalog/row-checksums.ts";
import { signRequest } from "../api/s3/support/sign-request.ts";
import { startCluster } from "../support/cluster.ts";
import { Needles, readAll } from "../support/disk-search.ts";
import { freePorts } from "../support/free-ports.ts";
import { preloading } from "../support/preloads.ts";

const newKey = () => `test:${randomBytes(32).toString("base64")}`;

async function startStore(t: TestContext, key: string) {
  const ports = await freePorts(3);
  const cluster = await startCluster(t, {
    nodes: 3,
    environment: { ...preloading("quick-collection"), DEPOSITO_ENCRYPTION_KEY: key },
    mapNodes: (nodes) => nodes.map((node, at) => ({ ...node, s3: { host: "127.0.0.1", port: ports[at] ?? 0 } })),
  });
  const client = await cluster.registerClient();
  const operator = new OperatorClient({
    endpoints: [cluster.node(0).api],
    adminToken: cluster.secrets.DEPOSITO_ADMIN_TOKEN,
  });
  const until = (what: string, isTrue: () => Promise<boolean>) =>
    cluster.eventually(what, async () => (await isTrue()) || undefined);
  const states = async () => (await operator.encryptionKeys()).nodes.map(({ erasure }) => erasure).join();
  /** A clean stop might tidy up. */
  const killAll = () => Promise.all(cluster.members.map((member) => member.kill()));
  return {
    cluster,
    client,
    operator,
    until,
    states,
    async s3Put(url: string, body: Buffer) {
      const [port = 0] = ports;
      const headers = signRequest({
        ...client.credentials,
        method: "PUT",
        url,
        headers: {},
        body,
        port,
        nowMs: Date.now(),
      });
      const response = await request(`http://127.0.0.1:${port}${url}`, { method: "PUT", headers, body, reset: true });
      assert.equal(response.statusCode, 200, await response.body.text());
    },
    untilTask: (node: string, task: string) =>
      until(`${node} is ${task}`, async () =>
        JSON.stringify((await operator.jobs()).nodes.filter(({ id }) => id === node)).includes(task),
      ),
    async searchWhenDone(needles: Needles) {
      await until("all nodes have erased", async () => (await states()) === "done,done,done");
      await killAll();
      return needles.findIn(await readAll(cluster.folder));
    },
  };
}

async function firstWrapIn(dataDir: string): Promise<Buffer> {
  const name = readdirSync(dataDir).find((each) => each.startsWith("catalog-")) ?? assert.fail("no catalog");
  await using level = new Level<Uint8Array, Uint8Array>(join(dataDir, name), {
    keyEncoding: "view",
    valueEncoding: "view",
    compression: false,
  });
  await level.open();
  const { keys } = readClusterKeys({ get: (key) => verifyChecksum(key, level.getSync(key) ?? assert.fail("no row")) });
  return keys[0]?.wraps[0]?.sealed ?? assert.fail("no wrap");
}

test("Erasure: no disk has plain bytes or digests, after one node missed the job and one crashed while erasing", async (t) => {
  const { cluster, client, operator, until, states, s3Put, untilTask, searchWhenDone } = await startStore(t, newKey());
  const needles = new Needles();
  const files = new Map<string, Buffer>();
  await s3Put("/vault", Buffer.of());
  for (const [at, sizeBytes] of [100, 200, 300, 400, 2000, 3000, 300_000, 400_000].entries()) {
    const name = `vault/${at}`;
    const bytes = needles.marked(name, sizeBytes);
    files.set(name, bytes);
    await s3Put(`/${name}`, bytes);
    // The job can make only two copies while a node is down.
    assert.equal((await client.edit("n1", name, { replicas: 2 })).status, 200);
  }
  await client.deposit("n1", "vault/removed", needles.marked("a removed file", 100), { replicas: 3 });
  await operator.editSettings({ encryption: "sse-s3" });
  // Keeps the segments mostly live.
  await client.deposit("n1", "vault/later", randomBytes(200_000), { replicas: 3 });
  await cluster.waitFullyReplicated();
  assert.equal(await states(), "none,none,none");
  await cluster.node("n3").kill();
  const before = needles.findIn(await readAll(cluster.node("n3").dataDir)).join("\n");
  for (const trace of [/mark.*segments/, /SHA-256.*log-/, /MD5.*log-/]) assert.match(before, trace);

  await cluster.waitForLeader();
  await client.remove("n1", "vault/removed");
  await operator.encryptPlainFiles();
  await until("the job has ended", async () => !(await states()).includes("waiting"));
  assert.equal((await operator.plainFiles()).bytes, 0);
  await untilTask("n2", "waiting for n3 to delete replicas");
  assert.equal(await states(), "pending,pending,pending");
  await cluster.node("n2").kill();
  await cluster.start();

  assert.deepEqual(await searchWhenDone(needles), []);
  await cluster.start();
  for (const [name, bytes] of files) assert.ok((await client.retrieve("n3", name)).bytes.equals(bytes), name);
});

test("Erasure: no disk has the earlier wrap, after a node crashed right after the rotation", async (t) => {
  const [previous, next] = [newKey(), newKey()];
  const { cluster, client, operator, until, states, searchWhenDone } = await startStore(t, previous);
  const bytes = randomBytes(100);
  await operator.editSettings({ encryption: "sse-s3" });
  await client.deposit("n1", "vault/file", bytes, { replicas: 3 });
  await Promise.all(cluster.members.map((member) => member.stop()));
  const needles = new Needles();
  needles.addSpellings("the earlier wrap", await firstWrapIn(cluster.node(0).dataDir));
  assert.match(needles.findIn(await readAll(cluster.folder)).join(), /log-/);
  for (const { environment } of cluster.members)
    Object.assign(environment, { DEPOSITO_ENCRYPTION_KEY: next, DEPOSITO_OTHER_ENCRYPTION_KEY: previous });
  await cluster.start();
  await cluster.waitConnected();
  await until("both keys work", async () => (await states()) === "waiting,waiting,waiting");

  await operator.rotateEncryptionKey();
  await cluster.node("n3").kill();
  for (const { environment } of cluster.members) delete environment["DEPOSITO_OTHER_ENCRYPTION_KEY"];
  await cluster.start();

  assert.deepEqual(await searchWhenDone(needles), []);
  await cluster.start();
  assert.ok((await client.retrieve("n3", "vault/file")).bytes.equals(bytes));
  assert.doesNotMatch(JSON.stringify(await operator.jobs()), /erasure/, "a restart does not erase again");
});
