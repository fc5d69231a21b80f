import assert from "node:assert/strict";
import { test } from "node:test";
import { hiddenName, parseFileName } from "../../../node/catalog/model/names.ts";
import { accessKeyRange } from "../../../node/catalog/tables/keys.ts";
import { InProcessCluster, noPreconditions } from "../../support/in-process-cluster.ts";

const cluster = await InProcessCluster.start({ nodes: 2 });

const settings = { label: undefined, can: "write", folder: "", endsAt: undefined } as const;

test("Clients: removing a client deletes its files, hidden files and keys, and its secrets never work again", async () => {
  const [{ service }, other] = [cluster.node(0), cluster.node(1)];
  const credentials = { clientId: "0e0e0e0e-0000-4000-8000-000000000001", secret: "a secret" };
  const { client } = await service.registerClient("guest", { credentials });
  const grant = await service.authenticate(credentials);
  const { key, secret } = await service.addKey(grant, settings);
  await cluster.deposit(0, "a", Buffer.from("a"), { grant });
  await cluster.deposit(0, "b", Buffer.from("b"), { grant });
  const hide = { name: parseFileName("b"), newName: hiddenName("part of an upload") };
  await service.edit({ grant, ...hide, metadata: {}, preconditions: noPreconditions });
  await cluster.deposit(0, "stays", Buffer.from("c"));
  assert.equal(await service.removeClient(client.clientId), undefined);
  for (const node of [service, other.service]) {
    for (const old of [credentials, { clientId: key.keyId, secret }])
      await assert.rejects(node.authenticate(old), { code: "unauthenticated" });
    assert.equal(node.isValid(grant), false);
    await assert.rejects(node.client(client.clientId), { code: "client-not-found" });
  }
  assert.deepEqual(await cluster.node(0).replication.catalog.range({ ...accessKeyRange(undefined), limit: 10 }), []);
  await assert.rejects(service.registerClient("another", { credentials }), { code: "invalid-header" });
  assert.equal((await cluster.record(1, "stays")).name, "stays");
  assert.equal(await other.service.removeClient(client.clientId), undefined, "a retry gets the same result");
});

test("Clients: a slow removal reports what is left, and the next request continues it on any node", async () => {
  const { service } = cluster.node(0);
  const { client, secret } = await service.registerClient("large");
  const grant = await service.authenticate({ clientId: client.clientId, secret });
  for (let at = 0; at < 300; at += 1) await cluster.deposit(0, `file ${at}`, Buffer.from("1"), { grant });
  for (const { replication } of cluster.nodes)
    replication.intercept = (_, propose) => {
      cluster.clock.advance(1500);
      return propose();
    };
  const left = await service.removeClient(client.clientId);
  assert.deepEqual([left?.files, left?.bytes, left?.isDisabled], [44, 44, true]);
  await assert.rejects(cluster.deposit(1, "late", Buffer.from("1"), { grant }), { code: "unauthenticated" });
  assert.equal(await cluster.node(1).service.removeClient(client.clientId), undefined);
});
