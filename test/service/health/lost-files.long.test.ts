/** A file whose last replica is given up is reported as lost by every operation, and redepositing it restores it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { type ClientId, logIndex, type NodeId, newClientId } from "../../../node/base/ids.ts";
import type { FileCursor } from "../../../node/service/types.ts";
import { grantTo } from "../../support/grants.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { sha256Of } from "../../support/sha256.ts";

for (const sizeBytes of [1000, 400_000])
  test(`Lost files: a file of ${sizeBytes} B is unreachable while its node is down, lost once the node is given up, and safe after a redeposit`, async () => {
    const cluster = await InProcessCluster.start({ nodes: 3 });
    const bytes = someBytes(sizeBytes);
    const { record } = await cluster.deposit(0, "only", bytes, { replicas: 1 });
    const holder = cluster.ids.indexOf(record.holders[0]?.node ?? assert.fail("no holder"));
    const coordinator = holder === 0 ? 1 : 0;
    const { service } = cluster.node(coordinator);
    const health = async () => {
      const { state, remedy } = service.health(await cluster.record(coordinator, "only"));
      return [state, remedy];
    };
    assert.deepEqual(await health(), ["safe", undefined]);
    cluster.takeDown(holder);
    assert.deepEqual(await health(), ["unreachable", "return-node"]);
    await assert.rejects(cluster.retrieve(coordinator, "only"), { code: "not-enough-nodes" });
    await service.removeMember(cluster.node(holder).id, { acceptLoss: true, consent: "all" });
    assert.deepEqual(await health(), ["lost", "deposit"]);
    await assert.rejects(cluster.retrieve(coordinator, "only"), { code: "file-lost" });
    while (!(await service.clusterStatus()).risk.isExact);
    const { short, atRisk, unreadable, lost } = (await service.clusterStatus()).risk;
    assert.deepEqual([short, atRisk, unreadable, lost], [1, 0, 1, 1]);
    const declaredSha256 = sha256Of(bytes);
    await cluster.deposit(coordinator, "only", bytes, { expectsContinue: true, declaredSha256 });
    assert.deepEqual(await health(), ["safe", undefined]);
    assert.ok((await cluster.retrieve(coordinator, "only")).equals(bytes));
  });

test("Unsafe files: the paginated list covers one client or all clients, and omits safe files", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3 });
  const { service } = cluster.node(0);
  const names = Array.from({ length: 210 }, (_, at) => `f${String(at).padStart(3, "0")}`);
  for (const [at, name] of names.entries())
    await cluster.deposit(0, name, Buffer.from(name), { replicas: at % 50 === 7 ? 3 : 2 });
  const listed = async (clientId: ClientId | undefined, limit: number, state?: "short" | "lost") => {
    const found: string[] = [];
    let after: FileCursor | undefined;
    do {
      const page = await service.unsafeFiles({
        grant: clientId && grantTo({ clientId }),
        limit,
        after,
        state,
        isAborted: () => false,
      });
      assert.ok(page.files.length <= limit);
      found.push(...page.files.map(({ record, state: how }) => `${record.name} ${how}`));
      after = page.next;
    } while (after !== undefined);
    return found;
  };
  assert.deepEqual(await listed(cluster.client, 100), []);
  await service.drainMember(cluster.node(2).id, { cancel: false });
  assert.deepEqual(await listed(undefined, 100), [], "a draining node still has its replicas");
  await cluster
    .node(0)
    .replication.propose({ type: "note-away", node: cluster.node(2).id, membershipEpoch: logIndex(1), away: true });
  const short = names.filter((_, at) => at % 50 === 7).map((name) => `${name} short`);
  for (const limit of [2, 100]) {
    assert.deepEqual(
      (await listed(cluster.client, limit)).filter((each) => each.endsWith(" short")),
      short,
    );
    assert.deepEqual(await listed(undefined, limit, "short"), short);
  }
  assert.deepEqual(await listed(newClientId(), 100), []);
  assert.deepEqual(await listed(undefined, 100, "lost"), []);
});

test("Drain: with three replicas on three nodes, the blocking files are listed with the remedy add-node", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3 });
  const { service } = cluster.node(0);
  const { id: node } = cluster.node(2);
  await cluster.deposit(0, "everywhere", someBytes(100), { replicas: 3 });
  await cluster.deposit(0, "on some", someBytes(100), { replicas: 2 });
  await service.drainMember(node, { cancel: false });
  const held = () => service.heldFiles({ node, after: undefined, limit: 10, isAborted: () => false });
  const { files, next } = await held();
  assert.deepEqual(
    files.map(({ record, remedy }) => [record.name, remedy]),
    [["everywhere", "add-node"]],
  );
  assert.equal(next, undefined);
  await cluster.setReplicas("everywhere", 2);
  assert.deepEqual((await held()).files, []);
  const nowhere = service.heldFiles({ node: "n9" as NodeId, after: undefined, limit: 10, isAborted: () => false });
  await assert.rejects(nowhere, { code: "node-not-found" });
});

test("Unsafe files: while a node is away, the scan reads no records for a state without files, and stops after the last match", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3 });
  const { service, replication } = cluster.node(0);
  for (let at = 0; at < 250; at += 1)
    await cluster.deposit(0, `f${1000 + at}`, Buffer.from("x"), { replicas: at === 3 ? 3 : 2 });
  const awayHas = (name: string) =>
    cluster.record(0, name).then(({ holders }) => holders.some(({ node }) => node === cluster.ids[2]));
  assert.ok(await awayHas("f1003"));
  cluster.takeDown(2);
  while (!(await service.clusterStatus()).risk.isExact);
  const { catalog } = replication;
  const readFor = async (state: "short" | "lost" | "unreachable") => {
    const before = catalog.rowsRead;
    const page = await service.unsafeFiles({
      grant: undefined,
      limit: 100,
      after: undefined,
      state,
      isAborted: () => false,
    });
    assert.equal(page.next, undefined);
    return [page.files.map(({ record }) => record.name), catalog.rowsRead - before];
  };
  assert.deepEqual(await readFor("lost"), [[], 0]);
  assert.deepEqual(await readFor("unreachable"), [[], 0]);
  assert.deepEqual(await readFor("short"), [["f1003"], 200]);
});
