import assert from "node:assert/strict";
import { test } from "node:test";
import { readRootKey } from "../../../node/catalog/tables/access-keys.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

const clusterSecret = "a cluster secret of enough length for these tests";
const admin = { id: "minioadmin", secret: "first password" };
const login = ({ id, secret }: typeof admin) => ({ clientId: id, secret });
const fullRights = { label: undefined, can: "write", folder: "", endsAt: undefined, isAdmin: true } as const;

test("Root key: nodes that start at once get one client and one key", async (t) => {
  const { nodes } = await InProcessCluster.start({ nodes: 3, clusterSecret }, t);
  const roots = await Promise.all(nodes.map(({ service }) => service.ensureRootKey(admin)));
  assert.deepEqual(roots.map(({ outcome }) => outcome).toSorted(), ["created", "unchanged", "unchanged"]);
  assert.equal(new Set(roots.map(({ grant }) => grant.clientId)).size, 1);
  for (const { service } of nodes) {
    const grant = await service.authenticate(login(admin));
    assert.equal((await service.keys(grant)).length, 1);
    assert.equal((await service.signer(admin.id))?.secret, admin.secret);
    assert.equal((await service.clients({ after: undefined, limit: 10 })).clients.length, 2);
  }
});

test("Root key: without credentials one is generated, and only one of the nodes learns its secret", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  const roots = await Promise.all(cluster.nodes.map(({ service }) => service.ensureRootKey(undefined)));
  const shown = roots.flatMap(({ id, generatedSecret: secret }) => (secret === undefined ? [] : [{ id, secret }]));
  assert.equal(shown.length, 1);
  for (const root of shown) assert.equal((await cluster.node(0).service.authenticate(login(root))).key?.isRoot, true);
});

test("Root key: a changed id or secret keeps the client and ends the old key, and can be changed back", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 2, clusterSecret }, t);
  const [{ service }, { service: other }] = [cluster.node(0), cluster.node(1)];
  const { clientId } = (await service.ensureRootKey(admin)).grant;
  let previous = admin;
  for (const next of [{ ...admin, secret: "second password" }, { ...admin, id: "root" }, admin]) {
    const old = await other.authenticate(login(previous));
    assert.equal((await service.ensureRootKey(next)).outcome, "changed");
    assert.equal((await other.authenticate(login(next))).clientId, clientId);
    await assert.rejects(other.authenticate(login(previous)), { code: "unauthenticated" });
    assert.equal(other.isValid(old), false);
    await assert.rejects(other.addKey(old, fullRights), { code: "unauthenticated" });
    previous = next;
  }
  assert.equal((await service.ensureRootKey(undefined)).id, admin.id);
});

test("Root key: it cannot be removed, and its client cannot be disabled or removed", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 1 }, t);
  const { service, replication } = cluster.node(0);
  const { grant } = await service.ensureRootKey(admin);
  const { clientId } = grant;
  await assert.rejects(service.removeKey(grant, admin.id), { code: "forbidden" });
  await assert.rejects(service.editClient(clientId, { isDisabled: true }), { code: "forbidden" });
  await assert.rejects(service.removeClient(clientId), { code: "forbidden" });
  assert.equal((await replication.propose({ type: "remove-client", clientId, at: 1 })).type, "refused");
  assert.equal((await service.authenticate(login(admin))).clientId, clientId);
});

test("Root key: an id that another key has is refused, and nothing changes", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 1 }, t);
  const { service, replication } = cluster.node(0);
  const { grant } = await service.ensureRootKey(admin);
  await service.addKey(grant, { ...fullRights, id: "app" });
  await assert.rejects(service.ensureRootKey({ id: "app", secret: admin.secret }), { code: "name-taken" });
  assert.equal(readRootKey(replication.catalog)?.name, admin.id);
});

test("Root key: a start seals its secret again if the cluster secret has changed", async (t) => {
  const { service, replication } = (await InProcessCluster.start({ nodes: 1, clusterSecret }, t)).node(0);
  await service.ensureRootKey(admin);
  const { keyId: clientId, secretHash } = readRootKey(replication.catalog) ?? assert.fail("no root key");
  await replication.propose({ type: "seal-secret", clientId, secretHash, sealedSecret: Buffer.alloc(40) });
  await assert.rejects(service.signer(admin.id), { code: "unauthenticated" });
  await service.ensureRootKey(admin);
  assert.equal((await service.signer(admin.id))?.secret, admin.secret);
});

test("Root key: with several machines, no earlier key comes back, and each replacement is reported", async (t) => {
  const { service, replication } = (await InProcessCluster.start({ nodes: 2 }, t)).node(0);
  const [member = assert.fail("no member")] = replication.members();
  const changes: unknown[] = [];
  const apply = async (key: typeof admin) =>
    (await service.ensureRootKey(key, (change) => void changes.push(change))).outcome;
  const setMachine = (machine: string) => service.setMember(member.id, { machine });
  const [second, third] = [
    { id: "second", secret: "second password" },
    { ...admin, secret: "third password" },
  ];
  await setMachine("another");
  for (const key of [admin, second, third]) await apply(key);

  assert.deepEqual([await apply(admin), await apply(second)], ["superseded", "superseded"]);
  // As after a restore of one machine.
  await setMachine("localhost");
  assert.equal(await apply(second), "superseded");

  await assert.rejects(service.authenticate(login(admin)), { code: "unauthenticated" });
  assert.deepEqual(
    changes,
    ["second", admin.id].map((keyId) => ({ change: "set-root-key", keyId })),
  );
});

test("Root key: if each node has its own variables, no earlier key comes back on one machine either", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 2 }, t);
  const apply = async (node: number, secret: string) =>
    (await cluster.node(node).service.ensureRootKey({ id: admin.id, secret, isPerNode: true })).outcome;
  assert.deepEqual(
    [await apply(0, admin.secret), await apply(1, "second password"), await apply(0, admin.secret)],
    ["created", "changed", "superseded"],
  );
});
