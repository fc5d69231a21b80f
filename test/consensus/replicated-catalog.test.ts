import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { hasCode } from "../../node/base/errors.ts";
import { type NodeId, newClientId, newIncarnation } from "../../node/base/ids.ts";
import { type MemberInfo, type Outcome } from "../../node/catalog/model/types.ts";
import { readClient } from "../../node/catalog/tables/read-rows.ts";
import { ifMatch, remove } from "../catalog/support/fixture.ts";
import { others, register, registerMany, rotate } from "./support/clients.ts";
import { registerClient } from "./support/node-disk.ts";
import { ReplicationGroup, type RunningNode } from "./support/replication-group.ts";

/** No test lasts so long: what waits for this to pass hangs. */
const hourMs = 3_600_000;

describe("replicated catalog: three nodes", () => {
  test("what is proposed on any node is shown on every node after its barrier", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    for (const proposer of group.nodes) {
      const clientId = await register(proposer);
      for (const reader of group.nodes) {
        await reader.replicated.barrier();
        assert.ok(readClient(reader.replicated.catalog, clientId), `${proposer.id} → ${reader.id}`);
      }
    }
    assert.deepEqual([...new Set(group.nodes.map(({ replicated }) => replicated.clusterName))], ["test"]);
    for (const { replicated } of group.nodes) {
      await group.until("it is ready", () => replicated.readiness().ready);
      assert.deepEqual(replicated.readiness().reasons, []);
      const lives = (members: readonly MemberInfo[]) => members.map(({ id, incarnation }) => [id, incarnation]);
      assert.deepEqual(lives(replicated.roster().members), lives(group.founding.members));
      assert.equal(replicated.totals().files, 0);
    }
    assert.match(await (group.nodes[0] as RunningNode).metrics.metrics(), /deposito_log_sync_seconds_count [1-9]/);
  });

  test("a command that no node could decode is refused where it is proposed, on the leader too", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const clientId = await register(group.nodes[0] as RunningNode);
    for (const { replicated } of group.nodes)
      for (const tags of [["x".repeat(20_000)], Array(1200).fill("x".repeat(1000))]) {
        const removal = remove({ clientId, preconditions: ifMatch(...tags) });
        await assert.rejects(replicated.propose(removal), { code: "invalid-request" });
      }
    for (const node of group.nodes) await register(node);
  });

  test("a node that has caught up is not ready before most of the others know it", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    group.isGossipEnabled = false;
    const [{ id }] = group.nodes as [RunningNode];
    await group.stop(id);
    const { replicated } = await group.startNode(id);
    await replicated.barrier();
    assert.equal(replicated.readiness().ready, false);
    await group.until(
      "it says why",
      () => replicated.readiness().reasons.join() === "too few other nodes are connected",
    );
    group.isGossipEnabled = true;
    await group.until("it is ready", () => replicated.readiness().ready);
  });

  test("a node that was added and never came keeps no other from being ready", async (t) => {
    const group = await ReplicationGroup.start(t, 1);
    const { id, replicated } = await group.leader();
    const absent = { ...group.founding.members[0], id: "n2" as NodeId, incarnation: newIncarnation() } as MemberInfo;
    assert.deepEqual(await replicated.propose({ type: "add-member", member: absent }), { type: "done" });
    await group.stop(id);
    const again = await group.startNode(id);
    await group.until("it is ready", () => again.replicated.readiness().ready);
  });

  test("exactly once: proposals that arrive twice and late are applied once, with one outcome", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const leader = await group.leader();
    const [coordinator] = others(group, leader.id);
    assert.ok(coordinator);
    let sent = 0;
    // The late copies arrive in the opposite order: the first rotation's comes last of all.
    group.deliveryDelays = (_from, _to, { type }) => (type === "proposals" ? [0, 0, 800 - 150 * sent++] : [0]);
    const start = leader.replicated.applied;
    const outcomes: Outcome[] = [];
    const clientId = newClientId();
    // A second registration of the same client would be refused, so the outcome tells whether it happened twice.
    outcomes.push(await coordinator.replicated.propose(registerClient(clientId)));
    for (const digit of ["1", "2", "3"]) outcomes.push(await coordinator.replicated.propose(rotate(clientId, digit)));
    await group.until("the late copies are applied, too", () => leader.replicated.applied >= start + 3 * sent);
    await group.caughtUp(leader.id);
    assert.deepEqual(
      outcomes.map(({ type }) => type),
      ["done", "done", "done", "done"],
    );
    for (const { replicated } of group.nodes) {
      await replicated.barrier();
      // A late copy of an earlier rotation would have brought its secret back.
      assert.equal(readClient(replicated.catalog, clientId)?.secretHash, "3".repeat(64));
    }
  });

  test("a proposal whose frame is lost arrives when it is submitted again", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const leader = await group.leader();
    const [coordinator] = others(group, leader.id);
    assert.ok(coordinator);
    let lost = 0;
    group.deliveryDelays = (_from, _to, { type }) => (type === "proposals" && lost++ === 0 ? [] : [0]);
    const outcome = coordinator.replicated.propose(registerClient());
    await group.until("the frame is lost", () => lost === 1);
    coordinator.replicated.peerConnected(leader.id);
    assert.equal((await outcome).type, "done");
    assert.equal(lost, 2);
  });

  test("proposals that cannot be decoded are dropped, and harm neither leader nor log", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const leader = await group.leader();
    const [coordinator] = others(group, leader.id);
    assert.ok(coordinator);
    leader.replicated.receive(coordinator.id, { type: "proposals", proposals: [Buffer.from("nonsense")] });
    await register(coordinator);
    assert.deepEqual(
      group.nodes.flatMap(({ fatal }) => fatal),
      [],
    );
  });

  test("when the leader is cut off the others go on, and it answers no read and no change before it is back", async (t) => {
    const group = await ReplicationGroup.start(t, 3, { quorumTimeoutMs: 2000 });
    const old = await group.leader();
    const clientId = await register(old);
    group.disconnect(old.id);
    const stale = assert.rejects(old.replicated.barrier(), (error) => hasCode(error, "no-quorum"));
    const [other] = others(group, old.id);
    assert.ok(other);
    assert.equal((await other.replicated.propose(rotate(clientId, "1"))).type, "done");
    await stale;
    group.reconnect(old.id);
    await old.replicated.barrier();
    assert.equal(readClient(old.replicated.catalog, clientId)?.secretHash, "1".repeat(64));
  });

  test("a leader that stops hands over at once, without waiting for an election timeout", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const old = await group.leader();
    await old.replicated.handOverLeadership(10_000);
    assert.notEqual(old.replicated.raft().role, "leader");
    await group.stop(old.id);
    await register(await group.leader());
  });

  test("a node that was restarted has everything, and catches up with what it missed", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const leader = await group.leader();
    const [down, coordinator] = others(group, leader.id);
    assert.ok(down && coordinator);
    const before = await register(coordinator);
    await group.caughtUp(coordinator.id);
    await group.stop(down.id);
    const meanwhile = await register(coordinator);
    const back = await group.startNode(down.id);
    assert.ok(readClient(back.replicated.catalog, before));
    await back.replicated.barrier();
    assert.ok(readClient(back.replicated.catalog, meanwhile));
  });

  test("all nodes stopped at once come back with everything", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const leader = await group.leader();
    await registerMany(leader, 100);
    const clientId = await register(leader);
    for (const id of group.ids) await group.stop(id);
    for (const id of group.ids) await group.startNode(id);
    for (const { replicated } of group.nodes) {
      await replicated.barrier();
      assert.ok(readClient(replicated.catalog, clientId));
    }
  });

  test("stopping answers every request that waits: nothing hangs until its deadline", async (t) => {
    const group = await ReplicationGroup.start(t, 3, { quorumTimeoutMs: hourMs });
    const leader = await group.leader();
    for (const { id } of others(group, leader.id)) group.disconnect(id);
    const waiting = [leader.replicated.propose(registerClient()), leader.replicated.barrier()];
    const ends = waiting.map((each) => assert.rejects(each, (error) => hasCode(error, "no-quorum")));
    await group.stop(leader.id);
    await Promise.all(ends);
  });
});

describe("replicated catalog: one node", () => {
  test("it elects itself, answers, and stops without looking for a node to hand over to", async (t) => {
    const group = await ReplicationGroup.start(t, 1);
    const [node] = group.nodes;
    assert.ok(node);
    await registerMany(node, 50);
    await node.replicated.barrier();
    await node.replicated.handOverLeadership(hourMs);
    assert.equal(node.replicated.raft().role, "leader");
  });
});
