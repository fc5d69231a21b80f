import assert from "node:assert/strict";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";
import { DepositLoad } from "../support/deposit-load.ts";
import { preloading } from "../support/preloads.ts";
import { lostReplicaCount, missingOn } from "../support/small-files.ts";

test("Small files: a node killed under a load of them has every replica that a record places there, and serves it", async (t) => {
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
    // Deposits go on meanwhile: a record that places one here is of one that this node had synced.
    assert.deepEqual(await missingOn(member, await client.allRecords("n1")), [], `round ${round}`);
    member.start();
    await cluster.waitReady();
    await load.stop();
    assert.equal(await lostReplicaCount(cluster, "n2"), 0, "it found everything that it is said to have");
  }
  t.diagnostic(`${loads.reduce((sum, { acknowledged }) => sum + acknowledged.size, 0)} acknowledged`);
  await cluster.waitFullyReplicated();
  for (const load of loads) assert.deepEqual(await load.lostFrom("n2"), []);
});
