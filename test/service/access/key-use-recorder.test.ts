import assert from "node:assert/strict";
import { test } from "node:test";
import { newClientId } from "../../../node/base/ids.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { readAccessKey } from "../../../node/catalog/tables/access-keys.ts";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;

/** A key that node 1 has seen at the start of an hour, and again in each of the next ten minutes. */
async function pollingKey() {
  const cluster = await InProcessCluster.start({ nodes: 2 });
  const { clock } = cluster;
  const { service, replication } = cluster.node(1);
  const settings = { label: undefined, can: "read", folder: "", endsAt: undefined } as const;
  const { key, secret } = await service.addKey(cluster.grant, settings);
  clock.advance(hourMs - (clock.wallMs() % hourMs));
  const firstMs = clock.wallMs();
  const stored = () => [
    readAccessKey(replication.catalog, key.keyId)?.usedAt,
    readClient(replication.catalog, cluster.client)?.usedAt,
  ];
  for (let minute = 0; minute <= 10; minute += 1) {
    service.recordUse(await service.authenticate({ clientId: key.keyId, secret }));
    clock.advance(minuteMs);
    await cluster.until(async () => stored()[0] !== undefined, "the first use is recorded");
  }
  const commands = () =>
    cluster.nodes.flatMap((node) => node.replication.proposed.filter(({ type }) => type === "note-uses")).length;
  return { cluster, key, stored, commands, firstMs, lastMs: firstMs + 10 * minuteMs };
}

test("Keys: a key in use is written once an hour, and its last minute when the hour has ended", async () => {
  const { cluster, stored, commands, firstMs, lastMs } = await pollingKey();
  assert.deepEqual([stored(), commands()], [[firstMs, firstMs], 1]);
  cluster.clock.advance(hourMs);
  await cluster.until(async () => stored()[0] === lastMs, "the last use is recorded");
  cluster.clock.advance(2 * hourMs);
  assert.deepEqual([stored(), commands()], [[lastMs, lastMs], 2]);
});

test("Keys: any node lists the minute of a use that another has not written yet", async () => {
  const { cluster, key, commands, lastMs } = await pollingKey();
  const { service } = cluster.node(0);
  await service.requests.gatherUses(undefined);
  assert.equal(service.lastUseOfClient(await service.client(cluster.client)), lastMs);
  await service.requests.gatherUses(cluster.client);
  const listed = (await service.keys(cluster.grant)).find(({ keyId }) => keyId === key.keyId);
  assert.deepEqual([listed?.usedAt, commands()], [lastMs, 1]);
});

test("Keys: a node that is about to stop writes the uses that wait", async () => {
  const { cluster, stored, lastMs } = await pollingKey();
  await cluster.node(1).service.flushUses();
  assert.deepEqual(stored(), [lastMs, lastMs]);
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
