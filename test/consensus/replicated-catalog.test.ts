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

/** Longer than any test, so code that waits for this timeout hangs the test. */
const hourMs = 3_600_000;

describe("replicated catalog: three nodes", () => {
  test("a change proposed on any node is visible on every node after a read barrier", async (t) => {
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
      await group.until("the node is ready", () => replicated.readiness().ready);
      assert.deepEqual(replicated.readiness().reasons, []);
      const incarnations = (members: readonly MemberInfo[]) => members.map(({ id, incarnation }) => [id, incarnation]);
      assert.deepEqual(incarnations(replicated.roster().members), incarnations(group.founding.members));
      assert.equal(replicated.totals().files, 0);
    }
    assert.match(await (group.nodes[0] as RunningNode).metrics.metrics(), /deposito_log_sync_seconds_count [1-9]/);
  });

  test("a command that no node could decode is refused by the proposing node, even if that is the leader", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const clientId = await register(group.nodes[0] as RunningNode);
    for (const { replicated } of group.nodes)
      for (const tags of [["x".repeat(20_000)], Array(1200).fill("x".repeat(1000))]) {
        const removal = remove({ clientId, preconditions: ifMatch(...tags) });
        await assert.rejects(replicated.propose(removal), { code: "invalid-request" });
      }
    for (const node of group.nodes) await register(node);
  });

  test("a caught-up node is not ready until it is connected to a majority", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    group.isGossipEnabled = false;
    const [{ id }] = group.nodes as [RunningNode];
    await group.stop(id);
    const { replicated } = await group.startNode(id);
    await replicated.barrier();
    assert.equal(replicated.readiness().ready, false);
    await group.until(
      "the node reports the reason",
      () => replicated.readiness().reasons.join() === "too few other nodes are connected",
    );
    group.isGossipEnabled = true;
    await group.until("the node is ready", () => replicated.readiness().ready);
  });

  test("a node that was added but never started does not keep other nodes from being ready", async (t) => {
    const group = await ReplicationGroup.start(t, 1);
    const { id, replicated } = await group.leader();
    const absent = { ...group.founding.members[0], id: "n2" as NodeId, incarnation: newIncarnation() } as MemberInfo;
    assert.deepEqual(await replicated.propose({ type: "add-member", member: absent }), { type: "done" });
    await group.stop(id);
    const again = await group.startNode(id);
    await group.until("the node is ready", () => again.replicated.readiness().ready);
  });

  test("exactly once: duplicated and delayed proposals are applied once, with one outcome", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const leader = await group.leader();
    const [coordinator] = others(group, leader.id);
    assert.ok(coordinator);
    let sent = 0;
    // The delayed copies arrive in reverse order, so the copy of the first rotation is the last of the rotations.
    group.deliveryDelays = (_from, _to, { type }) => (type === "proposals" ? [0, 0, 800 - 150 * sent++] : [0]);
    const start = leader.replicated.applied;
    const outcomes: Outcome[] = [];
    const clientId = newClientId();
    // Registering the same client again would be refused, so the outcome shows whether it was applied twice.
    outcomes.push(await coordinator.replicated.propose(registerClient(clientId)));
    for (const digit of ["1", "2", "3"]) outcomes.push(await coordinator.replicated.propose(rotate(clientId, digit)));
    await group.until("the delayed copies are applied too", () => leader.replicated.applied >= start + 3 * sent);
    await group.caughtUp(leader.id);
    assert.deepEqual(
      outcomes.map(({ type }) => type),
      ["done", "done", "done", "done"],
    );
    for (const { replicated } of group.nodes) {
      await replicated.barrier();
      // A delayed copy of an earlier rotation would have restored the old secret.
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

  test("proposals that cannot be decoded are dropped without harming the leader or the log", async (t) => {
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

  test("when the leader is partitioned the others continue, and it serves no read or write until it reconnects", async (t) => {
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

  test("a stopping leader hands over immediately, without waiting for an election timeout", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const old = await group.leader();
    await old.replicated.handOverLeadership(10_000);
    assert.notEqual(old.replicated.raft().role, "leader");
    await group.stop(old.id);
    await register(await group.leader());
  });

  test("a restarted node keeps its data and catches up on the changes that it missed", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const leader = await group.leader();
    const [down, coordinator] = others(group, leader.id);
    assert.ok(down && coordinator);
    const before = await register(coordinator);
    await group.caughtUp(coordinator.id);
    await group.stop(down.id);
    const missed = await register(coordinator);
    const back = await group.startNode(down.id);
    assert.ok(readClient(back.replicated.catalog, before));
    await back.replicated.barrier();
    assert.ok(readClient(back.replicated.catalog, missed));
  });

  test("no data is lost when all nodes are stopped and restarted together", async (t) => {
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

  test("stopping fails every pending request instead of leaving it to time out", async (t) => {
    const group = await ReplicationGroup.start(t, 3, { quorumTimeoutMs: hourMs });
    const leader = await group.leader();
    for (const { id } of others(group, leader.id)) group.disconnect(id);
    const waiting = [leader.replicated.propose(registerClient()), leader.replicated.barrier()];
    const rejections = waiting.map((each) => assert.rejects(each, (error) => hasCode(error, "no-quorum")));
    await group.stop(leader.id);
    await Promise.all(rejections);
  });
});

describe("replicated catalog: one node", () => {
  test("the node elects itself, serves requests, and stops without attempting a handover", async (t) => {
    const group = await ReplicationGroup.start(t, 1);
    const [node] = group.nodes;
    assert.ok(node);
    await registerMany(node, 50);
    await node.replicated.barrier();
    await node.replicated.handOverLeadership(hourMs);
    assert.equal(node.replicated.raft().role, "leader");
  });
});
