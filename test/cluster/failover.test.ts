import assert from "node:assert/strict";
import { test } from "node:test";
import { measureFailoverGap } from "../campaign/failover.ts";
import { depositForPauses, pauseLeader } from "../campaign/paused-leader.ts";
import { startCluster } from "../support/cluster.ts";
import { quickElections } from "../support/cluster-options.ts";
import { DepositLoad } from "../support/deposit-load.ts";

const nodes = ["n1", "n2", "n3"] as const;

test("Failover", async (t) => {
  const cluster = await startCluster(t, { config: quickElections });
  const client = await cluster.registerClient();

  await t.test(
    "a stopped leader transfers leadership and exits with 0; deposits continue and none is lost",
    async (sub) => {
      const load = new DepositLoad({ client, nodes, writers: 4, replicas: 2, sizeBytes: 500 });
      sub.after(() => load.stop());
      const leader = await cluster.waitForLeader();
      const gapMs = await measureFailoverGap(cluster, load, "stop");
      sub.diagnostic(`next deposit ${Math.round(gapMs)} ms after SIGTERM`);
      await load.stop();
      assert.deepEqual(await load.lostFrom(leader.id), []);
    },
  );

  await t.test(
    "a deposit with 3 replicas succeeds on two live nodes, and is fully replicated after the third returns",
    async () => {
      await cluster.node("n3").kill();
      const { record } = await client.deposit("n1", "f", "three of two", { replicas: 3 });
      assert.deepEqual(
        record.placement.map(({ node, state }) => `${node} ${state}`).sort((a, b) => (a < b ? -1 : 1)),
        ["n1 present", "n2 present", "n3 missing"],
      );
      cluster.node("n3").start();
      await cluster.waitFullyReplicated();
      assert.deepEqual(await cluster.replicasOnDisk(record.sha256), ["n1", "n2", "n3"]);
      const { placement } = (await client.record("n3", "f")).record;
      assert.ok(placement.every(({ state }) => state === "present"));
    },
  );

  await t.test("a paused leader serves no stale read when it resumes", async (sub) => {
    await depositForPauses(client, "n1");
    let answered = 0;
    for (let round = 0; round < 4; round++) {
      const resumed = await pauseLeader(cluster, client, round);
      assert.deepEqual(resumed.stale, []);
      answered += resumed.answered;
    }
    sub.diagnostic(`${answered} reads answered`);
    assert.ok(answered > 0, "no read was answered at all");
  });

  await t.test("a minority refuses requests with no-quorum", async () => {
    await cluster.node("n2").kill();
    await cluster.node("n3").kill();
    const replies = await Promise.all([
      client.retrieve("n1", "f"),
      client.deposit("n1", "g", "more"),
      client.list("n1"),
      client.remove("n1", "f"),
    ]);
    assert.deepEqual(
      replies.map(({ slug }) => slug),
      ["no-quorum", "no-quorum", "no-quorum", "no-quorum"],
    );
    assert.ok(replies.every((reply) => reply.header("retry-after") !== undefined));
    assert.equal(
      (await client.send("n1", "GET", "/v1/cluster")).status,
      503,
      "the status also fails, because it must authenticate the client",
    );
    assert.equal((await client.send("n1", "GET", "/livez")).status, 200);
  });
});
