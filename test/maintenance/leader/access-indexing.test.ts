import assert from "node:assert/strict";
import { test } from "node:test";
import { isAccessIndexed, readAccessCount } from "../../../node/catalog/access/access-index.ts";
import { accessIndexing } from "../../../node/maintenance/leader/access-indexing.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";
import { addTenants, numbersFrom } from "../../support/tenants.ts";

test("Access index: the lists are the same before, while and after the rows of level 9 are indexed", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1, level: 9 });
  const { replication, service } = cluster.node(0);
  const { catalog } = replication;
  const { grant } = cluster;
  const lists = async () => [
    await service.keys(grant),
    await Array.fromAsync(service.users.list(grant, { after: "tenant-110" })),
    await Array.fromAsync(service.groups.page(grant, {}).items),
    await Array.fromAsync(service.policies.page(grant, {}).items),
  ];
  await addTenants(replication, grant.clientId, numbersFrom(100, 70));
  const atLevel9 = await lists();
  assert.deepEqual(
    atLevel9.map(({ length }) => length),
    [70, 59, 71, 74],
  );
  await replication.propose({ type: "raise-level", level: 10 });
  const newLeader = () => accessIndexing({ cluster: replication });
  await newLeader()();
  assert.deepEqual(await lists(), atLevel9);
  // Some of these rows have their entries already, and others do not.
  for (const number of numbersFrom(100, 10)) await service.users.remove(grant, `tenant-${number}`);
  for (const number of numbersFrom(110, 10))
    await service.users.set(grant, `tenant-${number}`, { policies: ["readonly"] });
  await addTenants(replication, grant.clientId, [200]);
  const changed = await lists();
  assert.equal(isAccessIndexed(catalog), false);
  for (const step = newLeader(); await step(); );
  assert.equal(isAccessIndexed(catalog), true);
  assert.deepEqual(await lists(), changed);
  const counts = (["keys", "groups", "policies"] as const).map((what) =>
    readAccessCount(catalog, grant.clientId, what),
  );
  assert.deepEqual(counts, [122, 72, 71]);
});

test("Access index: level 9 keeps its limit of keys, and names the step that raises it", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1, level: 9 });
  const { replication, service } = cluster.node(0);
  await addTenants(replication, cluster.grant.clientId, numbersFrom(0, 500));
  const addKey = () => service.addKey(cluster.grant, { label: undefined, can: "read", folder: "", endsAt: undefined });
  await assert.rejects(addKey(), { code: "limit-reached", message: /of 1000 keys.*deposito node raise-level/ });
  await replication.propose({ type: "raise-level", level: 10 });
  await addKey();
});
