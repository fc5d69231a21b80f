import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import { deriveKeyCredentials, deriveResetSecret } from "../../../node/service/access/derived-credentials.ts";
import type { Grant } from "../../../node/service/request/grant.ts";
import { RequestIdempotency } from "../../../node/service/request/idempotency.ts";
import { commandIdFor } from "../../../node/service/request/propose-once.ts";
import { grantTo } from "../../support/grants.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";

const cluster = await InProcessCluster.start({ nodes: 3 });

test("Clients: a new client authenticates on every node, and its counters start at zero", async () => {
  const { client, secret } = await cluster.node(0).service.registerClient("camera");
  assert.equal(client.label, "camera");
  assert.deepEqual([client.files, client.bytes, client.replicaBytes], [0, 0, 0]);
  for (const { service } of cluster.nodes)
    assert.deepEqual((await service.authenticate({ clientId: client.clientId, secret })).client, client);
});

test("Clients: the secret has 256 bits, and only its sha256 is in the catalog", async () => {
  const { client, secret } = await cluster.node(0).service.registerClient(undefined);
  assert.equal(Buffer.from(secret, "base64url").length, 32);
  const stored = readClient(cluster.node(1).replication.catalog, client.clientId);
  assert.ok(!JSON.stringify(stored).includes(secret));
});

test("Clients: an unknown id, a malformed id, a wrong secret and an empty secret get the same error", async () => {
  const { service } = cluster.node(0);
  const errors = [];
  const attempts = [
    [cluster.client, `${cluster.secret}x`],
    [cluster.client, ""],
    ["00000000-0000-4000-8000-000000000000", cluster.secret],
    ["00000000-0000-4000-8000-000000000000", ""],
    ["no uuid", cluster.secret],
  ] as const;
  for (const [clientId, secret] of attempts) {
    errors.push(
      await service.authenticate({ clientId, secret }).then(
        () => assert.fail("authenticated"),
        ({ code, message }) => ({ code, message }),
      ),
    );
  }
  assert.equal(new Set(errors.map((error) => JSON.stringify(error))).size, 1);
  assert.equal(errors[0]?.code, "unauthenticated");
});

test("Clients: once a rotation returns, every node rejects the old secret and accepts the new one", async () => {
  const { client, secret } = await cluster.node(0).service.registerClient(undefined);
  const grants: Grant[] = [];
  for (const { service } of cluster.nodes) {
    const grant = await service.authenticate({ clientId: client.clientId, secret });
    assert.equal(service.isValid(grant), true);
    grants.push(grant);
  }
  const { secret: next } = await cluster.node(1).service.rotateSecret(grants[1] ?? assert.fail());
  for (const { service } of cluster.nodes) {
    await assert.rejects(service.authenticate({ clientId: client.clientId, secret }), { code: "unauthenticated" });
    assert.equal((await service.authenticate({ clientId: client.clientId, secret: next })).clientId, client.clientId);
    assert.equal(
      grants.some((grant) => service.isValid(grant)),
      false,
    );
  }
});

test("Clients: a late retry restores neither a removed key nor a replaced secret", async () => {
  const { service } = cluster.node(0);
  const { client, secret } = await service.registerClient(undefined);
  const grant = await service.authenticate({ clientId: client.clientId, secret });
  const settings = { label: undefined, can: "read", folder: "", endsAt: undefined } as const;
  const credentials = deriveKeyCredentials(randomUUID(), client.clientId);
  const { key } = await service.addKey(grant, settings, { credentials });
  await cluster.node(1).service.removeKey(grant, key.keyId);
  await assert.rejects(service.addKey(grant, settings, { credentials }), { code: "invalid-header" });
  assert.deepEqual(await service.keys(grant), []);

  const first = await service.resetSecret(client.clientId, { secret: "first" });
  assert.deepEqual(await cluster.node(1).service.resetSecret(client.clientId, { secret: "first" }), first);
  await service.resetSecret(client.clientId, { secret: "second" });
  await assert.rejects(service.resetSecret(client.clientId, { secret: "first" }), { code: "invalid-header" });
  await service.authenticate({ clientId: client.clientId, secret: "second" });
});

test("Clients: a quota limits deposits and a disabled client cannot authenticate, until an operator lifts the restriction", async () => {
  const { service } = cluster.node(0);
  const { client, secret } = await service.registerClient("guest");
  const { clientId } = client;
  const edited = await service.editClient(clientId, { quotaBytes: 1000 });
  assert.deepEqual([edited.label, edited.quotaBytes], ["guest", 1000]);
  const deposit = (name: string) => cluster.deposit(1, name, someBytes(600), { grant: grantTo({ clientId }) });
  await deposit("a");
  await assert.rejects(deposit("b"), { code: "not-enough-space" });
  let isBodyRequested = false;
  const large = { grant: grantTo(edited), declaredBytes: 1_000_000, sendContinue: () => void (isBodyRequested = true) };
  await assert.rejects(cluster.deposit(1, "c", new Uint8Array(), large), { code: "not-enough-space" });
  assert.equal(isBodyRequested, false, "an oversized body is refused before it is sent");
  await cluster.node(1).service.editClient(clientId, { quotaBytes: 0, isDisabled: true });
  for (const node of cluster.nodes)
    await assert.rejects(node.service.authenticate({ clientId, secret }), { code: "unauthenticated" });
  await service.editClient(clientId, { isDisabled: false, label: "" });
  assert.equal((await service.authenticate({ clientId, secret })).client.label, undefined);
  await deposit("b");
  const { clients } = await service.clients({ after: undefined, limit: 1000 });
  assert.equal(clients.find((each) => each.clientId === clientId)?.files, 2);
  await assert.rejects(service.editClient("00000000-0000-4000-8000-000000000000" as typeof clientId, {}), {
    code: "client-not-found",
  });
});

test("Clients: a node without a quorum authenticates no one, because the secret may have been revoked", async () => {
  cluster.node(2).replication.isPartitioned = true;
  await assert.rejects(cluster.node(2).service.authenticate({ clientId: cluster.client, secret: cluster.secret }), {
    code: "no-quorum",
  });
  cluster.node(2).replication.isPartitioned = false;
});

test("Clients: a request passes only one read barrier, in authenticate", async () => {
  await cluster.deposit(0, "one-barrier", someBytes(10));
  const { service, replication } = cluster.node(0);
  const before = replication.barriers;
  await service.authenticate({ clientId: cluster.client, secret: cluster.secret });
  await cluster.retrieve(0, "one-barrier");
  assert.equal(replication.barriers, before + 1);
});

test("Clients: optimistic authentication does not wait for the read barrier, and confirm fails if the secret was replaced", async () => {
  const { client, secret } = await cluster.node(0).service.registerClient(undefined);
  const credentials = { clientId: client.clientId, secret };
  const { service, replication } = cluster.node(1);
  const known = await service.authenticateOptimistically(credentials);
  assert.deepEqual(known.grant.client, client);
  await known.confirm();
  const wrong = service.authenticateOptimistically({ ...credentials, secret: `${secret}x` });
  await assert.rejects(wrong, { code: "unauthenticated" });

  replication.isPartitioned = true;
  const optimistic = await service.authenticateOptimistically(credentials);
  await assert.rejects(optimistic.confirm(), { code: "no-quorum" });
  await cluster.node(0).service.resetSecret(client.clientId);
  replication.isPartitioned = false;
  const rotated = service.authenticateOptimistically(credentials);
  replication.catchUp(); // while the read barrier is pending
  await assert.rejects((await rotated).confirm(), { code: "unauthenticated" });
});

test("Clients: a partitioned node refuses to list clients instead of returning stale settings", async () => {
  const { clientId } = (await cluster.node(0).service.registerClient("camera")).client;
  cluster.takeDown(2);
  await cluster.node(0).service.editClient(clientId, { label: undefined, quotaBytes: undefined, isDisabled: true });
  const list = () => cluster.node(2).service.clients({ after: undefined, limit: 1000 });
  await assert.rejects(list(), { code: "no-quorum" });
  cluster.bringUp(2);
  const { clients } = await list();
  assert.equal(clients.find((client) => client.clientId === clientId)?.isDisabled, true);
});

test("Clients: an operator's retry is answered from the current state, even by a lagging node", async () => {
  const { clientId } = (await cluster.node(0).service.registerClient(undefined)).client;
  const [upToDate, lagging] = [cluster.node(0).service, cluster.node(1)];
  const whilePartitioned = async (change: () => Promise<unknown>) => {
    lagging.replication.isPartitioned = true;
    await change();
    lagging.replication.isPartitioned = false;
  };
  const requester = { id: commandIdFor(randomUUID()) };
  await upToDate.editClient(clientId, { isDisabled: true }, requester);
  await whilePartitioned(() => upToDate.editClient(clientId, { isDisabled: false }));
  assert.equal((await lagging.service.editClient(clientId, { isDisabled: true }, requester)).isDisabled, undefined);

  const given = { secret: deriveResetSecret(randomUUID(), clientId) };
  await upToDate.resetSecret(clientId, given);
  await whilePartitioned(() => upToDate.resetSecret(clientId));
  await assert.rejects(lagging.service.resetSecret(clientId, given), { message: /replaced since/ });
});

test("Clients: a key removal that the log refused succeeds when it is retried", async () => {
  const { service } = cluster.node(0);
  const { client, secret: replaced } = await service.registerClient(undefined);
  const { clientId } = client;
  const before = await service.authenticate({ clientId, secret: replaced });
  const { keyId } = (await service.addKey(before, { label: undefined, can: "read", folder: "", endsAt: undefined }))
    .key;
  const remove = (grant: Grant) => {
    const idempotency = new RequestIdempotency({
      grant,
      name: parseFileName(keyId),
      operation: "remove-key",
      key: "the key",
    });
    return service.removeKey(grant, keyId, { idempotency });
  };
  const grant = await service.authenticate({ clientId, ...(await service.resetSecret(clientId)) });
  await assert.rejects(remove(before), { code: "unauthenticated" });
  await remove(grant);
  assert.deepEqual(await service.keys(grant), []);
  await remove(grant);
});

test("Clients: a retried registration keeps the rules that were set in the meantime", async (t) => {
  const { service } = (await InProcessCluster.start({ nodes: 1, newClientTrashMs: 1000 }, t)).node(0);
  const { client, secret } = await service.registerClient(undefined);
  const grant = grantTo(client);
  await service.rules.set(grant, "", { restorableMs: 9000 });
  await service.registerClient(undefined, { credentials: { clientId: client.clientId, secret } });
  assert.deepEqual(await service.rules.changeable(grant), [{ folder: "", trashMs: 9000 }]);
});
