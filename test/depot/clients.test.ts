import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { parseFileName } from "../../node/catalog/names.ts";
import { readClient } from "../../node/catalog/tables.ts";
import type { Grant } from "../../node/depot/grant.ts";
import { onlyCommand } from "../../node/depot/order-once.ts";
import { addedWith, givenWith } from "../../node/depot/repeated-credentials.ts";
import { RequestCommands } from "../../node/depot/request-commands.ts";
import { DepotCluster, someBytes } from "../support/depot-cluster.ts";
import { grantTo } from "../support/grants.ts";

const cluster = await DepotCluster.start({ nodes: 3 });

test("Clients: a new client is known on every node by its secret, and its counters begin at nothing", async () => {
  const { client, secret } = await cluster.node(0).depot.registerClient("camera");
  assert.equal(client.label, "camera");
  assert.deepEqual([client.files, client.bytes, client.replicaBytes], [0, 0, 0]);
  for (const { depot } of cluster.nodes)
    assert.deepEqual((await depot.authenticate({ clientId: client.clientId, secret })).client, client);
});

test("Clients: the secret has 256 bits, and only its sha256 is in the catalog", async () => {
  const { client, secret } = await cluster.node(0).depot.registerClient(undefined);
  assert.equal(Buffer.from(secret, "base64url").length, 32);
  const stored = readClient(cluster.node(1).replication.catalog, client.clientId);
  assert.ok(!JSON.stringify(stored).includes(secret));
});

test("Clients: an unknown id, no id at all, a wrong secret and none get the same answer", async () => {
  const { depot } = cluster.node(0);
  const answers = [];
  const attempts = [
    [cluster.client, `${cluster.secret}x`],
    [cluster.client, ""],
    ["00000000-0000-4000-8000-000000000000", cluster.secret],
    ["00000000-0000-4000-8000-000000000000", ""],
    ["no uuid", cluster.secret],
  ] as const;
  for (const [clientId, secret] of attempts) {
    answers.push(
      await depot.authenticate({ clientId, secret }).then(
        () => assert.fail("authenticated"),
        ({ code, message }) => ({ code, message }),
      ),
    );
  }
  assert.equal(new Set(answers.map((answer) => JSON.stringify(answer))).size, 1);
  assert.equal(answers[0]?.code, "unauthenticated");
});

test("Clients: a rotated secret ends on every node with the answer, and the new one holds", async () => {
  const { client, secret } = await cluster.node(0).depot.registerClient(undefined);
  const grants: Grant[] = [];
  for (const { depot } of cluster.nodes) {
    const grant = await depot.authenticate({ clientId: client.clientId, secret });
    assert.equal(depot.isValid(grant), true);
    grants.push(grant);
  }
  const { secret: next } = await cluster.node(1).depot.rotateSecret(grants[1] ?? assert.fail());
  for (const { depot } of cluster.nodes) {
    await assert.rejects(depot.authenticate({ clientId: client.clientId, secret }), { code: "unauthenticated" });
    assert.equal((await depot.authenticate({ clientId: client.clientId, secret: next })).clientId, client.clientId);
    assert.equal(
      grants.some((grant) => depot.isValid(grant)),
      false,
    );
  }
});

test("Clients: a late repetition brings back neither a key that was removed nor a secret that was replaced", async () => {
  const { depot } = cluster.node(0);
  const { client, secret } = await depot.registerClient(undefined);
  const grant = await depot.authenticate({ clientId: client.clientId, secret });
  const terms = { label: undefined, can: "read", folder: "", endsAt: undefined } as const;
  const credentials = addedWith(randomUUID(), client.clientId);
  const { key } = await depot.addKey(grant, terms, { credentials });
  await cluster.node(1).depot.removeKey(grant, key.keyId);
  await assert.rejects(depot.addKey(grant, terms, { credentials }), { code: "invalid-header" });
  assert.deepEqual(await depot.keys(grant), []);

  const first = await depot.giveSecret(client.clientId, { secret: "first" });
  assert.deepEqual(await cluster.node(1).depot.giveSecret(client.clientId, { secret: "first" }), first);
  await depot.giveSecret(client.clientId, { secret: "second" });
  await assert.rejects(depot.giveSecret(client.clientId, { secret: "first" }), { code: "invalid-header" });
  await depot.authenticate({ clientId: client.clientId, secret: "second" });
});

test("Clients: one with a quota deposits no more than that, and one that is disabled nothing, until an operator says otherwise", async () => {
  const { depot } = cluster.node(0);
  const { client, secret } = await depot.registerClient("guest");
  const { clientId } = client;
  const edited = await depot.editClient(clientId, { quotaBytes: 1000 });
  assert.deepEqual([edited.label, edited.quotaBytes], ["guest", 1000]);
  const deposit = (name: string) => cluster.deposit(1, name, someBytes(600), { grant: grantTo({ clientId }) });
  await deposit("a");
  await assert.rejects(deposit("b"), { code: "not-enough-space" });
  let isWanted = false;
  const large = { grant: grantTo(edited), declaredBytes: 1_000_000, wantBody: () => void (isWanted = true) };
  await assert.rejects(cluster.deposit(1, "c", new Uint8Array(), large), { code: "not-enough-space" });
  assert.equal(isWanted, false, "what is too large is refused before it is sent");
  await cluster.node(1).depot.editClient(clientId, { quotaBytes: 0, isDisabled: true });
  for (const node of cluster.nodes)
    await assert.rejects(node.depot.authenticate({ clientId, secret }), { code: "unauthenticated" });
  await depot.editClient(clientId, { isDisabled: false, label: "" });
  assert.equal((await depot.authenticate({ clientId, secret })).client.label, undefined);
  await deposit("b");
  const { clients } = await depot.clients({ after: undefined, limit: 1000 });
  assert.equal(clients.find((each) => each.clientId === clientId)?.files, 2);
  await assert.rejects(depot.editClient("00000000-0000-4000-8000-000000000000" as typeof clientId, {}), {
    code: "client-not-found",
  });
});

test("Clients: a node that cannot reach a majority authenticates no one, for the secret may be revoked", async () => {
  cluster.node(2).replication.isCut = true;
  await assert.rejects(cluster.node(2).depot.authenticate({ clientId: cluster.client, secret: cluster.secret }), {
    code: "no-quorum",
  });
  cluster.node(2).replication.isCut = false;
});

test("Clients: one request passes one barrier, in authenticate", async () => {
  await cluster.deposit(0, "one-barrier", someBytes(10));
  const { depot, replication } = cluster.node(0);
  const before = replication.barriers;
  await depot.authenticate({ clientId: cluster.client, secret: cluster.secret });
  await cluster.retrieve(0, "one-barrier");
  assert.equal(replication.barriers, before + 1);
});

test("Clients: whom a node knows need not wait for the barrier, and is told when the secret does not hold any more", async () => {
  const { client, secret } = await cluster.node(0).depot.registerClient(undefined);
  const credentials = { clientId: client.clientId, secret };
  const { depot, replication } = cluster.node(1);
  const known = await depot.authenticateAhead(credentials);
  assert.deepEqual(known.grant.client, client);
  await known.confirm();
  const wrong = depot.authenticateAhead({ ...credentials, secret: `${secret}x` });
  await assert.rejects(wrong, { code: "unauthenticated" });

  replication.isCut = true;
  const ahead = await depot.authenticateAhead(credentials);
  await assert.rejects(ahead.confirm(), { code: "no-quorum" });
  await cluster.node(0).depot.giveSecret(client.clientId);
  replication.isCut = false;
  const rotated = depot.authenticateAhead(credentials);
  replication.catchUp(); // while the barrier is being passed
  await assert.rejects((await rotated).confirm(), { code: "unauthenticated" });
});

test("Clients: a node that is cut off lists none, rather than say what each was allowed before", async () => {
  const { clientId } = (await cluster.node(0).depot.registerClient("camera")).client;
  cluster.takeDown(2);
  await cluster.node(0).depot.editClient(clientId, { label: undefined, quotaBytes: undefined, isDisabled: true });
  const list = () => cluster.node(2).depot.clients({ after: undefined, limit: 1000 });
  await assert.rejects(list(), { code: "no-quorum" });
  cluster.bringBack(2);
  const { clients } = await list();
  assert.equal(clients.find((client) => client.clientId === clientId)?.isDisabled, true);
});

test("Clients: an operator's repeated request is answered by what holds now, also at a node that lags", async () => {
  const { clientId } = (await cluster.node(0).depot.registerClient(undefined)).client;
  const [now, lagging] = [cluster.node(0).depot, cluster.node(1)];
  const unheard = async (change: () => Promise<unknown>) => {
    lagging.replication.isCut = true;
    await change();
    lagging.replication.isCut = false;
  };
  const asker = { id: onlyCommand(randomUUID()) };
  await now.editClient(clientId, { isDisabled: true }, asker);
  await unheard(() => now.editClient(clientId, { isDisabled: false }));
  assert.equal((await lagging.depot.editClient(clientId, { isDisabled: true }, asker)).isDisabled, undefined);

  const given = { secret: givenWith(randomUUID(), clientId) };
  await now.giveSecret(clientId, given);
  await unheard(() => now.giveSecret(clientId));
  await assert.rejects(lagging.depot.giveSecret(clientId, given), { message: /replaced since/ });
});

test("Clients: the removal of a key that the log has refused is carried out when it comes again", async () => {
  const { depot } = cluster.node(0);
  const { client, secret: replaced } = await depot.registerClient(undefined);
  const { clientId } = client;
  const before = await depot.authenticate({ clientId, secret: replaced });
  const { keyId } = (await depot.addKey(before, { label: undefined, can: "read", folder: "", endsAt: undefined })).key;
  const remove = (grant: Grant) => {
    const commands = new RequestCommands({ grant, name: parseFileName(keyId), verb: "remove-key", key: "the key" });
    return depot.removeKey(grant, keyId, { commands });
  };
  const grant = await depot.authenticate({ clientId, ...(await depot.giveSecret(clientId)) });
  await assert.rejects(remove(before), { code: "unauthenticated" });
  await remove(grant);
  assert.deepEqual(await depot.keys(grant), []);
  await remove(grant);
});

test("Clients: a repeated registration leaves the rules that were set since", async (t) => {
  const { depot } = (await DepotCluster.start({ nodes: 1, keepFormerMs: 1000 }, t)).node(0);
  const { client, secret } = await depot.registerClient(undefined);
  const grant = grantTo(client);
  await depot.rules.set(grant, "", { keepFormerMs: 9000 });
  await depot.registerClient(undefined, { credentials: { clientId: client.clientId, secret } });
  assert.deepEqual(await depot.rules.list(grant), [{ folder: "", keepFormerMs: 9000 }]);
});
