import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { readiness } from "../../cli/local/cluster-api.ts";
import { bearer } from "../../client/base/headers.ts";
import { type NodeId, newIncarnation } from "../../node/base/ids.ts";
import { decodeSlot, slotBytes } from "../../node/storage/log/hard-state-slot.ts";
import { openBlankDirectory } from "../consensus/support/node-disk.ts";
import { type Cluster, startCluster } from "../support/cluster.ts";
import type { ClusterMember } from "../support/cluster-member.ts";
import { DepositLoad } from "../support/deposit-load.ts";
import { addNode, membershipOf, removeNode, waitForJoinHint, waitForMembership } from "../support/membership.ts";

function slugOf({ body }: { readonly body: unknown }): string {
  return (body as { readonly type: string }).type.replace("/problems/", "");
}

/** Asserts that the node exits on its own, with one line that says it was removed. */
async function assertExitsAsRemoved(member: ClusterMember): Promise<void> {
  const { code } = await member.exited;
  assert.equal(code, 9, member.stderr);
  assert.match(
    member.stderr,
    new RegExp(`^deposito: node ${member.id} was removed from the cluster test and is exiting; [^\\n]*$`),
  );
}

async function termOf(cluster: Cluster): Promise<number> {
  const status = await cluster.status();
  assert.ok(status);
  return status.term;
}

/** Collects one node's event stream as text. */
function follow(t: TestContext, cluster: Cluster, through: string): { text: string } {
  const seen = { text: "" };
  const stop = new AbortController();
  const reading = (async () => {
    const headers = { authorization: bearer(cluster.secrets.DEPOSITO_ADMIN_TOKEN) };
    const reply = await fetch(`${cluster.node(through).api}/v1/cluster/events`, { headers, signal: stop.signal });
    for await (const chunk of reply.body ?? []) seen.text += Buffer.from(chunk).toString();
  })();
  const ended = reading.catch(() => undefined); // the node may exit first
  t.after(async () => {
    stop.abort();
    await ended;
  });
  return seen;
}

describe("Membership", () => {
  test("a cluster grows from three nodes to five under load, then removes its leader; nothing is lost", async (t) => {
    const cluster = await startCluster(t);
    const client = await cluster.registerClient();
    const events = follow(t, cluster, "n1");
    const load = new DepositLoad({ client, nodes: ["n1", "n2", "n3"], writers: 2, replicas: 2, sizeBytes: 2000 });
    t.after(() => load.stop());
    const [n4, n5] = [await cluster.createSpareNode("n4"), await cluster.createSpareNode("n5", "voter")];
    assert.equal(slugOf(await addNode(cluster, "n1", n4)), "node-unreachable");
    for (const member of [n4, n5]) member.start();
    assert.match(await waitForJoinHint(cluster, n4), /deposito node add n4 /);
    assert.match((await readiness(n4.api)).reasons, /not in the cluster yet: add this node/);
    await waitForJoinHint(cluster, n5);
    const wrong = await cluster.adminRequest("n1", "POST", "/v1/cluster/nodes", { id: "n6", peer: n5.node.peer });
    assert.equal(slugOf(wrong), "node-mismatch");

    assert.deepEqual(await addNode(cluster, "n1", n4), { status: 202, body: { id: "n4", membership: "learner" } });
    const busy = await addNode(cluster, "n2", n5);
    if (busy.status === 409) assert.equal(slugOf(busy), "node-busy");
    else assert.equal((await membershipOf(cluster, "n4")) ?? "", "voter", "n4 was already promoted");
    await waitForMembership(cluster, "n4", "voter");
    if (busy.status === 409) assert.equal((await addNode(cluster, "n2", n5)).status, 202);
    await waitForMembership(cluster, "n5", "voter");
    await cluster.waitReady();
    assert.equal(slugOf(await addNode(cluster, "n3", n5)), "already-a-member");
    assert.match(n4.logLines(1000).join("\n"), /snapshot received/);

    assert.deepEqual(await cluster.adminRequest("n1", "POST", "/v1/cluster/leader", { to: "n5" }), {
      status: 200,
      body: { leader: "n5", term: await termOf(cluster) },
    });
    n5.expectExit();
    assert.deepEqual(await removeNode(cluster, "n2", "n5"), { status: 202, body: { id: "n5", membership: "leaving" } });
    await assertExitsAsRemoved(n5);
    await waitForMembership(cluster, "n5", "removed");
    const before = load.acknowledged.size;
    await cluster.eventually("deposits continue", async () =>
      load.acknowledged.size > before + 20 ? true : undefined,
    );
    await load.stop();
    await cluster.waitFullyReplicated();
    t.diagnostic(`${load.acknowledged.size} acknowledged, ${load.failed} not`);
    for (const node of ["n1", "n4"]) assert.deepEqual(await load.lostFrom(node), [], `lost from ${node}`);
    for (const [event, data] of [
      ["member", { id: "n4", membership: "learner" }],
      ["member", { id: "n4", membership: "voter" }],
      ["node", { id: "n5", state: "up" }],
      ["leader", { leader: "n5" }],
      ["member", { id: "n5", membership: "leaving" }],
      ["member", { id: "n5", membership: "removed" }],
    ] as const)
      assert.ok(events.text.includes(`event: ${event}\ndata: ${JSON.stringify(data).slice(0, -1)}`), events.text);
  });

  test("a dead node is replaced; its id can rejoin only as a new node, and its old incarnation never can", async (t) => {
    const cluster = await startCluster(t);
    const client = await cluster.registerClient();
    const bytes = randomBytes(5000);
    for (const replicas of [2, 3]) await client.deposit("n1", `r${replicas}`, bytes, { replicas });
    const leader = await cluster.waitForLeader();
    const dead = cluster.members.find((member) => member !== leader) as ClusterMember;
    await dead.kill();
    await cluster.eventually("the node is detected as down", async () =>
      (await cluster.status())?.nodes.some(({ id, state }) => id === dead.id && state === "down") ? true : undefined,
    );
    assert.equal((await removeNode(cluster, leader.id, dead.id)).status, 202);
    await waitForMembership(cluster, dead.id, "removed");
    assert.equal(slugOf(await removeNode(cluster, leader.id, dead.id)), "node-not-found");
    assert.equal((await client.deposit(leader.id, "r4", bytes, { replicas: 3 })).slug, "replicas-out-of-range");

    const n4 = await cluster.createSpareNode("n4");
    n4.start();
    await waitForJoinHint(cluster, n4);
    assert.equal((await addNode(cluster, leader.id, n4)).status, 202);
    await waitForMembership(cluster, "n4", "voter");
    await cluster.waitFullyReplicated();
    assert.equal((await client.record("n4", "r3")).record.placement.length, 3);
    assert.ok((await client.retrieve("n4", "r3")).bytes.equals(bytes));

    // With its old data directory, the node learns at every start that it was removed.
    dead.start();
    dead.expectExit();
    await assertExitsAsRemoved(dead);
    const oldDataDir = join(cluster.folder, "former");
    renameSync(dead.dataDir, oldDataDir);
    dead.start();
    await waitForJoinHint(cluster, dead);
    assert.equal((await addNode(cluster, "n4", dead)).status, 202);
    await waitForMembership(cluster, dead.id, "voter");
    await cluster.waitReady();
    await dead.kill();
    rmSync(dead.dataDir, { recursive: true });
    renameSync(oldDataDir, dead.dataDir);
    dead.start();
    dead.expectExit();
    await assertExitsAsRemoved(dead);
    // If its catalog is damaged and cannot show the removal, its peers report it.
    for (const name of readdirSync(dead.dataDir))
      if (name.startsWith("catalog-")) writeFileSync(join(dead.dataDir, name, "CURRENT"), "");
    dead.start();
    dead.expectExit();
    await assertExitsAsRemoved(dead);
  });

  test("a node that is removed", async (t) => {
    const cluster = await startCluster(t);
    const client = await cluster.registerClient();
    await client.deposit("n1", "f", "kept", { replicas: 3 });

    await t.test(
      "after losing its data directory can rejoin as a new node, and is refused before the removal",
      async () => {
        const leader = await cluster.waitForLeader();
        const [emptied, other] = cluster.members.filter((member) => member !== leader) as [
          ClusterMember,
          ClusterMember,
        ];
        await emptied.kill();
        for (const name of readdirSync(emptied.dataDir)) rmSync(join(emptied.dataDir, name), { recursive: true });
        assert.match(await emptied.startAndAwaitExit(), /new or was emptied.*deposito node remove/);

        assert.equal((await removeNode(cluster, leader.id, emptied.id)).status, 202);
        await waitForMembership(cluster, emptied.id, "removed");
        emptied.start();
        await waitForJoinHint(cluster, emptied);
        assert.equal((await addNode(cluster, leader.id, emptied)).status, 202);
        await waitForMembership(cluster, emptied.id, "voter");
        await cluster.waitFullyReplicated();
        await other.kill();
        await cluster.waitForLeader(other);
        assert.equal((await client.deposit(emptied.id, "g", "its vote counts", { replicas: 2 })).status, 201);
        assert.equal((await client.retrieve(emptied.id, "f")).bytes.toString(), "kept");
        other.start();
        await cluster.waitReady();
      },
    );

    await t.test("while it is paused exits when it resumes, and the others keep serving", async () => {
      const leader = await cluster.waitForLeader();
      const paused = cluster.members.find((member) => member !== leader) as ClusterMember;
      paused.pause();
      assert.equal((await removeNode(cluster, leader.id, paused.id)).status, 202);
      await waitForMembership(cluster, paused.id, "removed");
      paused.expectExit();
      paused.resume();
      await assertExitsAsRemoved(paused);
      cluster.untrack(paused);
      assert.equal((await client.deposit(leader.id, "h", "two are left", { replicas: 2 })).status, 201);
    });

    await t.test("before it had a catalog reports the removal, and joins when it is added again", async () => {
      const leader = await cluster.waitForLeader();
      const n4 = await cluster.createSpareNode("n4");
      const founder = decodeSlot(readFileSync(join(leader.dataDir, "hard-state")).subarray(0, slotBytes));
      const clusterId = founder?.state.clusterId;
      assert.ok(clusterId);
      const directory = await openBlankDirectory(n4.dataDir, { id: n4.id as NodeId, incarnation: newIncarnation() });
      await directory.join(clusterId);
      await directory.close();
      n4.start();
      await waitForJoinHint(cluster, n4);
      assert.match((await readiness(n4.api)).reasons, /not in the cluster any more: add this node/);
      assert.equal((await addNode(cluster, leader.id, n4)).status, 202);
      await waitForMembership(cluster, "n4", "voter");
    });
  });

  test("a node that was down while other nodes were added and removed rejoins the cluster", async (t) => {
    const cluster = await startCluster(t);
    const client = await cluster.registerClient();
    const away = cluster.node("n1");
    await away.stop();
    const [n4, n5] = [await cluster.createSpareNode("n4"), await cluster.createSpareNode("n5")];
    for (const member of [n4, n5]) {
      member.start();
      await waitForJoinHint(cluster, member);
      assert.equal((await addNode(cluster, "n3", member)).status, 202);
      await waitForMembership(cluster, member.id, "voter");
    }
    await cluster.waitConnected();
    const removed = cluster.node("n2");
    removed.expectExit();
    assert.equal((await removeNode(cluster, "n3", "n2")).status, 202);
    await assertExitsAsRemoved(removed);
    await client.deposit("n4", "f", "while it was away", { replicas: 2 });
    away.start();
    await cluster.waitReady();
    assert.equal((await client.retrieve("n1", "f")).bytes.toString(), "while it was away");
    assert.equal(await membershipOf(cluster, "n1"), "voter");
  });
});
