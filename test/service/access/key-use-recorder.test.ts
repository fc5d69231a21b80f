import assert from "node:assert/strict";
import { test } from "node:test";
import { newClientId } from "../../../node/base/ids.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { currentLevel } from "../../../node/catalog/model/level.ts";
import { readAccessKey } from "../../../node/catalog/tables/access-keys.ts";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

const minuteMs = 60_000;

test("Keys: the last use is recorded to the minute, with at most one command per minute and node", async () => {
  const cluster = await InProcessCluster.start({ nodes: 2 });
  const { service, replication } = cluster.node(0);
  const settings = { label: undefined, can: "read", folder: "", endsAt: undefined } as const;
  const { key, secret } = await service.addKey(cluster.grant, settings);
  const proposedUses = () =>
    cluster.nodes.flatMap((node) => node.replication.proposed.filter(({ type }) => type === "note-uses"));
  const usedAt = () => [
    readAccessKey(replication.catalog, key.keyId)?.usedAt,
    readClient(replication.catalog, cluster.client)?.usedAt,
  ];
  assert.deepEqual(usedAt(), [undefined, undefined]);
  for (let round = 1; round <= 3; round += 1) {
    const minute = Math.floor(cluster.clock.wallMs() / minuteMs) * minuteMs;
    for (let requests = 0; requests < 20; requests += 1)
      for (const node of cluster.nodes)
        node.service.recordUse(await node.service.authenticate({ clientId: key.keyId, secret }));
    cluster.clock.advance(minuteMs);
    await cluster.until(async () => usedAt()[0] === minute, "the use is recorded");
    assert.deepEqual(usedAt(), [minute, minute]);
    assert.ok(proposedUses().length <= round * cluster.nodes.length);
  }
  const proposed = proposedUses().length;
  cluster.clock.advance(10 * minuteMs);
  assert.equal(proposedUses().length, proposed, "an idle key costs nothing");
});

test("Keys: uses are recorded only once the cluster's level supports the command", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1, level: 2 });
  const { service, replication } = cluster.node(0);
  const use = () => {
    service.recordUse(cluster.grant);
    cluster.clock.advance(minuteMs);
  };
  use();
  assert.ok(replication.proposed.every(({ type }) => type !== "note-uses"));
  await replication.propose({ type: "raise-level", level: currentLevel });
  use();
  await cluster.until(async () => cluster.grant.client.usedAt !== undefined, "the use is recorded");
});

test("Keys: a closed service records no more uses", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const { service, replication } = cluster.node(0);
  service.recordUse(cluster.grant);
  await service.close();
  cluster.clock.advance(minuteMs);
  assert.deepEqual(
    replication.proposed.filter(({ type }) => type === "note-uses"),
    [],
  );
});

test("Keys: one flush records the uses of any number of keys", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const { service, replication } = cluster.node(0);
  const { client } = cluster.grant;
  for (let count = 0; count < 1100; count += 1)
    service.recordUse({ client: { ...client, clientId: newClientId(systemRandom) } } as typeof cluster.grant);
  cluster.clock.advance(minuteMs);
  const proposed = () => replication.proposed.flatMap((command) => (command.type === "note-uses" ? command.uses : []));
  await cluster.until(async () => proposed().length === 1100, "all uses are proposed");
});
