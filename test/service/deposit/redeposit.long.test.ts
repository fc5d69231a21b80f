// Identical bytes are stored again unless a node that is up has them.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { sha256Of } from "../../support/sha256.ts";

for (const sizeBytes of [1000, 400_000])
  for (const replicas of [1, 2])
    for (const expectsContinue of [false, true])
      test(`Deposit: ${sizeBytes} B resent after all ${replicas} holders died are stored before the response${expectsContinue ? ", even if only their digest is sent first" : ""}`, async () => {
        const cluster = await InProcessCluster.start({ nodes: 5 });
        const bytes = someBytes(sizeBytes);
        const { record } = await cluster.deposit(0, "again", bytes, { replicas });
        const dead = record.holders.map(({ node }) => cluster.ids.indexOf(node));
        for (const at of dead) cluster.takeDown(at);
        const coordinator =
          [0, 1, 2, 3, 4].find((at) => !dead.includes(at)) ?? assert.fail("no node is left to coordinate");
        await assert.rejects(cluster.retrieve(coordinator, "again"), { code: "not-enough-nodes" });
        const declaredSha256 = sha256Of(bytes);
        const result = await cluster.deposit(coordinator, "again", bytes, {
          replicas,
          expectsContinue,
          declaredSha256,
        });
        assert.equal(result.outcome, "unchanged");
        assert.equal(result.record.version, record.version);
        assert.ok((await cluster.retrieve(coordinator, "again")).equals(bytes));
      });

test("Deposit: received bytes are kept if a concurrent request deposited the same bytes and its holder died", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3 });
  const bytes = someBytes(400_000);
  const [started, resume] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  async function* slowly() {
    yield bytes.subarray(0, 200_000);
    started.resolve();
    await resume.promise;
    yield bytes.subarray(200_000);
  }
  const slow = cluster.deposit(0, "twice", bytes, { replicas: 1, body: slowly() });
  await started.promise;
  const { record } = await cluster.deposit(1, "twice", bytes, { replicas: 1 });
  assert.equal(record.holders[0]?.node, cluster.ids[1]);
  cluster.takeDown(1);
  resume.resolve();
  assert.equal((await slow).outcome, "unchanged");
  assert.ok((await cluster.retrieve(0, "twice")).equals(bytes));
});

for (const replicas of [1, 3])
  test(`Deposit: received bytes stay readable if another request just deposited them with ${replicas} replicas and a holder died`, async () => {
    const bytes = someBytes(1000);
    for (const dead of [1, 2]) {
      const cluster = await InProcessCluster.start({ nodes: 3 });
      const { replication } = cluster.node(0);
      replication.intercept = async (_, propose) => {
        replication.intercept = (__, again) => again();
        const { record } = await cluster.deposit(dead, "twice", bytes, { replicas });
        assert.ok(record.holders.some(({ node }) => node === cluster.ids[dead]));
        cluster.takeDown(dead);
        return propose();
      };
      const { record } = await cluster.deposit(0, "twice", bytes, { replicas: 1 });
      assert.equal(record.replicas, 1);
      assert.ok((await cluster.retrieve(0, "twice")).equals(bytes));
    }
  });

test("Deposit: identical bytes that a holder has are neither requested nor stored again", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3 });
  for (const sizeBytes of [1000, 400_000]) {
    const bytes = someBytes(sizeBytes);
    const { record } = await cluster.deposit(0, `f${sizeBytes}`, bytes, { replicas: 1 });
    const declaredSha256 = sha256Of(bytes);
    for (const at of [0, 1, 2]) {
      const sendContinue = () => assert.fail("the body was requested");
      const awaited = { expectsContinue: true, declaredSha256, sendContinue };
      const result = await cluster.deposit(at, `f${sizeBytes}`, bytes, awaited);
      assert.equal(result.outcome, "unchanged");
      assert.deepEqual(result.record, record);
    }
  }
});

test("Deposit: computed attributes are evaluated once, even if the deposit is proposed twice", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3 });
  const bytes = someBytes(1000);
  await cluster.deposit(0, "summed", bytes);
  const { replication } = cluster.node(0);
  let proposals = 0;
  // The first proposal is refused as if the stored bytes had just been lost.
  replication.intercept = (_, propose) => (++proposals === 1 ? { type: "bytes-needed" } : propose());
  const sum = createHash("md5").update(bytes);
  const computedAttributes = () => ({ s3Tag: sum.digest("hex") });
  const { record } = await cluster.deposit(0, "summed", bytes, { computedAttributes });
  assert.equal(proposals, 2);
  assert.equal(record.attributes?.s3Tag, createHash("md5").update(bytes).digest("hex"));
});
