import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";
import { DepositLoad } from "../support/deposit-load.ts";
import { preloading } from "../support/preloads.ts";
import { startReadLoad } from "../support/read-load.ts";

const coordinators = ["n1", "n2", "n3", "n4"];

test("Drain", async (t) => {
  const cluster = await startCluster(t, { nodes: 4, environment: preloading("no-late-calls") });
  await cluster.waitConnected();
  const client = await cluster.registerClient();
  const files = new Map<string, string>();
  for (let file = 0; file < 24; file++) {
    const { record } = await client.deposit("n1", `f${file}`, randomBytes(40_000), { replicas: 2 });
    files.set(record.name, record.sha256);
  }
  const drained = (await cluster.waitForLeader()).id;
  const statusOfDrained = async () => (await cluster.status())?.nodes.find(({ id }) => id === drained);
  const underLoad = async (act: (load: DepositLoad) => Promise<void>): Promise<DepositLoad> => {
    const load = new DepositLoad({
      client: await cluster.registerClient(),
      nodes: coordinators,
      writers: 2,
      replicas: 2,
      sizeBytes: 2000,
    });
    const reads = startReadLoad(client, coordinators, files);
    try {
      await act(load);
      const before = load.acknowledged.size;
      await cluster.eventually("deposits continue", async () => load.acknowledged.size > before + 10 || undefined);
    } finally {
      await load.stop();
      assert.deepEqual(await reads.stop(), []);
    }
    assert.deepEqual([load.failed, load.lastFailure], [0, undefined]);
    await cluster.waitFullyReplicated();
    return load;
  };

  await t.test(
    "the leader is drained under load with no failed read or deposit, and no replica is left on it",
    async () => {
      const load = await underLoad(async () => {
        const response = await cluster.adminRequest("n2", "POST", `/v1/cluster/nodes/${drained}/drain`);
        assert.deepEqual(response, { status: 202, body: { id: drained, membership: "voter" } });
        let left: unknown;
        await cluster.eventually(
          `${drained} has no replica`,
          async () => {
            const node = await statusOfDrained();
            left = node;
            const { present = 1, missing = 1, doomed = 1 } = node?.replicas ?? {};
            return node?.condition === "draining" && present + missing + doomed === 0 ? true : undefined;
          },
          () => JSON.stringify(left),
        );
      });
      // A deposit that was in flight when the drain started may still have chosen this node. Nothing else is
      // garbage-collected this soon.
      const onDisk = async () => (await cluster.allReplicasOnDisk()).get(drained);
      await cluster.eventually(
        `the disk of ${drained} has no blob`,
        async () => ((await onDisk())?.length === 0 ? true : undefined),
        async () => JSON.stringify(await onDisk()),
      );
      const elsewhere = [...(await cluster.allReplicasOnDisk()).values()].flat().map(({ sha256 }) => sha256);
      const deposited = [...files.values(), ...[...load.acknowledged.values()].map(({ sha256 }) => sha256)];
      assert.deepEqual(elsewhere.toSorted(), [...deposited, ...deposited].toSorted(), "each file has two replicas");
      assert.deepEqual(await load.lostFrom(drained), [], "the drained node still serves every file");
    },
  );

  await t.test(
    "after the drain is cancelled the node accepts replicas again, and every file stays fully replicated",
    async () => {
      await underLoad(async () => {
        const cancelled = await cluster.adminRequest("n3", "DELETE", `/v1/cluster/nodes/${drained}/drain`);
        assert.deepEqual(cancelled, { status: 202, body: { id: drained, membership: "voter" } });
        await cluster.eventually(`${drained} accepts replicas`, async () => {
          const node = await statusOfDrained();
          return node?.condition === "up" && node.replicas.present > 0 ? true : undefined;
        });
      });
      for (const [name, sha256] of files) assert.ok((await cluster.replicasOnDisk(sha256)).length >= 2, name);
    },
  );
});
