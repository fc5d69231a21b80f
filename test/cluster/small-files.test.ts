import assert from "node:assert/strict";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";
import { DepositLoad } from "../support/deposit-load.ts";
import { preloading } from "../support/preloads.ts";
import { lostReplicaCount, missingOn } from "../support/small-files.ts";

test("Small files: a node killed under load has every replica that the records place on it, and serves them", async (t) => {
  const cluster = await startCluster(t, { environment: preloading("quick-collection") });
  const member = cluster.node("n2");
  const loads: DepositLoad[] = [];
  for (let round = 1; round <= 2; round++) {
    const client = await cluster.registerClient();
    const load = new DepositLoad({ client, nodes: ["n1", "n3"], writers: 24, replicas: 3, sizeBytes: 3000 });
    loads.push(load);
    await cluster.eventually("deposits are acknowledged", async () =>
      load.acknowledged.size >= 150 ? true : undefined,
    );
    await member.kill();
    // Deposits continue in the meantime. A record may place a replica on this node only if the node had synced it.
    assert.deepEqual(await missingOn(member, await client.allRecords("n1")), [], `round ${round}`);
    member.start();
    await cluster.waitReady();
    await load.stop();
    assert.equal(await lostReplicaCount(cluster, "n2"), 0, "n2 found every replica that the records place on it");
  }
  t.diagnostic(`${loads.reduce((sum, { acknowledged }) => sum + acknowledged.size, 0)} acknowledged`);
  await cluster.waitFullyReplicated();
  for (const load of loads) assert.deepEqual(await load.lostFrom("n2"), []);
});
