import assert from "node:assert/strict";
import { test } from "node:test";
import { newClientId } from "../../../node/base/ids.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { currentLevel } from "../../../node/catalog/model/level.ts";
import { readAccessKey } from "../../../node/catalog/tables/access-keys.ts";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

const [minuteMs, hourMs] = [60_000, 3_600_000];

test("Keys: the last use is recorded to the hour, with at most one command per hour across all requests and nodes", async () => {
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
  for (const expected of [1, 2]) {
    const hour = Math.floor(cluster.clock.wallMs() / hourMs) * hourMs;
    for (let minutes = 0; minutes < 5; minutes += 1) {
      for (const node of cluster.nodes)
        node.service.recordUse(await node.service.authenticate({ clientId: key.keyId, secret }));
      cluster.clock.advance(minuteMs);
      await cluster.until(async () => usedAt()[0] === hour, "the use is recorded");
    }
    assert.deepEqual(usedAt(), [hour, hour]);
    assert.equal(proposedUses().length, expected);
    cluster.clock.advance(hourMs);
  }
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
