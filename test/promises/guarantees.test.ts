import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { auditHistory } from "../campaign/audits/history-audit.ts";
import { runClients } from "../linearizability/clients.ts";
import { NamePool } from "../linearizability/name-pool.ts";
import { Recorder } from "../linearizability/recorder.ts";
import { startCluster } from "../support/cluster.ts";
import { quickElections } from "../support/cluster-options.ts";
import { DepositLoad } from "../support/deposit-load.ts";
import { headerBytes } from "../support/encoded-replica.ts";
import { fileLimitBytes, limitFileSize, whyNoFileSizeLimit } from "../support/file-size-limit.ts";
import { flipReplicaByte, locateByDigest } from "../support/replicas-on-disk.ts";
import { testSeed as seed } from "../support/test-seed.ts";

// Checks each guarantee in README.md once, on the same three real nodes. test/cluster/ covers each in more depth.

const nodes = ["n1", "n2", "n3"];
/** After this timeout an operation's outcome counts as unknown, which the checker allows for. */
const operationLimitMs = 5000;

test("Guarantees", async (t) => {
  const cluster = await startCluster(t, { config: quickElections });
  const client = await cluster.registerClient();
  const load = new DepositLoad({ client, nodes, writers: 1, replicas: 2, sizeBytes: 2000 });
  t.after(() => load.stop());
  const recorder = new Recorder(client, operationLimitMs);
  const names = new NamePool({ prefix: "shared", activeNames: 4, maxOperations: 400, maxUnknown: 12 });
  const end = new AbortController();
  const clients = runClients({ recorder, names, tag: "p", count: 3, nodes: () => nodes, seed, end: end.signal });
  t.after(async () => {
    end.abort();
    await clients;
  });
  const depositsGoOn = async () => {
    const nowMs = performance.now();
    await cluster.eventually("deposits continue", async () => load.firstAfter(nowMs));
  };

  await t.test("deposits continue when the leader is killed under load", async () => {
    const leader = await cluster.waitForLeader();
    await leader.kill();
    await depositsGoOn();
    leader.start();
    await cluster.waitReady();
  });

  await t.test("when all nodes are killed at once under load, deposits continue after they restart", async () => {
    await Promise.all(cluster.members.map((member) => member.kill()));
    await cluster.start();
    await depositsGoOn();
  });

  await t.test("every node serves every deposit that was acknowledged during those failures", async (sub) => {
    end.abort();
    await Promise.all([clients, load.stop()]);
    sub.diagnostic(`${load.acknowledged.size} acknowledged, ${load.failed} not`);
    await cluster.waitFullyReplicated();
    for (const node of nodes) assert.deepEqual(await load.lostFrom(node), [], `lost from ${node}`);
  });

  await t.test("concurrent operations on shared names during those failures are linearizable", (sub) => {
    const { violations, decided } = auditHistory(recorder.history);
    sub.diagnostic(`${recorder.history.length} operations on ${decided} names, seed ${seed}`);
    assert.deepEqual([...violations, ...recorder.unexpectedResponses], []);
  });

  await t.test("a damaged replica is never served, and is replaced", async () => {
    const bytes = randomBytes(300_000);
    const { sha256 } = (await client.deposit("n1", "damaged", bytes, { replicas: 3 })).record;
    flipReplicaByte(await locateByDigest(cluster.node("n1").dataDir, sha256), headerBytes + 100_000);
    assert.deepEqual(await cluster.replicasOnDisk(sha256), ["n2", "n3"]);
    for (const node of nodes) assert.ok((await client.retrieve(node, "damaged")).bytes.equals(bytes), node);
    await cluster.eventually("the damaged replica is replaced", async () =>
      (await cluster.replicasOnDisk(sha256)).length === 3 ? true : undefined,
    );
  });

  await t.test(
    "a full disk stops only its own node, whose replicas are repaired once there is free space",
    { skip: whyNoFileSizeLimit },
    async () => {
      const leader = await cluster.waitForLeader();
      const full = cluster.members.find((member) => member !== leader) ?? leader;
      limitFileSize(full);
      full.expectExit();
      const { record } = await client.deposit(leader.id, "large", randomBytes(4 * fileLimitBytes), { replicas: 3 });
      const missing = record.placement.filter(({ state }) => state === "missing").map(({ node }) => node);
      assert.deepEqual(missing, [full.id]);
      assert.equal((await full.exited).code, 1);
      full.start();
      await cluster.waitReady();
      await cluster.waitFullyReplicated();
      assert.deepEqual(await cluster.replicasOnDisk(record.sha256), nodes);
    },
  );
});
