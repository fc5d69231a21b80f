import assert from "node:assert/strict";
import { describe, test } from "node:test";
import type { NodeId } from "../../../node/base/ids.ts";
import type { MemberRecord } from "../../../node/catalog/model/types.ts";
import { FakeFiles } from "../../consensus/support/fake-files.ts";
import { fastTimings, ReplicationGroup, type RunningNode } from "../../consensus/support/replication-group.ts";

const graceMs = 1500;

/** Starts a cluster, and returns its leader, three other nodes, and a client's files. */
async function start(t: Parameters<typeof ReplicationGroup.start>[0], count = 4, grace = graceMs) {
  const cluster = await ReplicationGroup.start(t, count, {}, fastTimings, grace);
  const leader = await cluster.leader();
  const files = await FakeFiles.open(leader);
  const [one, other, third] = cluster.nodes.filter(({ id }) => id !== leader.id);
  assert.ok(one && other && third);
  return { cluster, leader, files, one, other, third };
}

function memberBy({ replicated }: RunningNode, node: NodeId): MemberRecord {
  const member = replicated.members().find(({ id }) => id === node);
  assert.ok(member);
  return member;
}

function rowsOf({ replicated }: RunningNode, node: NodeId): number {
  const { present = 0, missing = 0 } = replicated.totals().nodes.get(node) ?? {};
  return present + missing;
}

async function drain(coordinator: RunningNode, node: NodeId, cancel = false): Promise<void> {
  const { membershipEpoch } = memberBy(coordinator, node);
  const outcome = await coordinator.replicated.propose({ type: "drain-member", node, membershipEpoch, cancel });
  assert.deepEqual(outcome, { type: "done" });
}

describe("repair: nodes that are away", () => {
  test("an unreachable node's replicas are rebuilt on other nodes, until all files are fully replicated", async (t) => {
    const { cluster, leader, files, one: gone, other } = await start(t);
    for (let file = 0; file < 150; file++) await files.deposit(`f${file}`, [gone.id, other.id], 2);
    for (const node of cluster.nodes) if (node !== gone) files.serveTasksOn(node);
    await cluster.stop(gone.id);
    await cluster.until("the node is away", () => memberBy(leader, gone.id).away);
    await cluster.until("all replicas are on other nodes", () => rowsOf(leader, gone.id) === 0);
    const { wanted, present, missing, short, nodes } = leader.replicated.totals();
    assert.deepEqual({ present, missing, short }, { present: wanted, missing: 0, short: 0 });
    assert.equal(nodes.get(gone.id)?.pendingDeletion, 150, "its replicas are surplus when it returns");
    assert.equal(memberBy(leader, gone.id).state, "member");
  });

  test("a restart within the grace period moves nothing", async (t) => {
    const { cluster, leader, files, one: restarted, other } = await start(t, 4, 3_600_000);
    await files.deposit("f", [restarted.id, other.id], 2);
    const proposed: string[] = [];
    const propose = leader.replicated.propose.bind(leader.replicated);
    leader.replicated.propose = (command) => {
      proposed.push(command.type);
      return propose(command);
    };
    await cluster.stop(restarted.id);
    const isActive = () => leader.replicated.raft().progress.get(restarted.id)?.isActive === true;
    await cluster.until("the leader marks the node inactive", () => !isActive());
    await cluster.startNode(restarted.id);
    await cluster.until("the leader marks the node active", isActive);
    assert.deepEqual(proposed, []);
    assert.equal(files.holders("f"), [restarted.id, other.id].sort().join(" "));
  });

  test("a node that returns before its replicas are rebuilt keeps them, and the replacements are cancelled", async (t) => {
    const { cluster, leader, files, one: back, other } = await start(t);
    await files.deposit("f", [back.id, other.id], 2);
    await cluster.stop(back.id);
    await cluster.until("the replica is reassigned", () => files.holders("f").includes("?"));
    await cluster.startNode(back.id);
    await cluster.until("the node is back", () => !memberBy(leader, back.id).away);
    await cluster.until("the replacement is cancelled", () => !files.holders("f").includes("?"));
    assert.equal(files.holders("f"), [back.id, other.id].sort().join(" "));
  });

  test("a new leader waits for the grace period itself, and then continues the repair", async (t) => {
    const { cluster, leader: first, files, one: gone, other } = await start(t, 5);
    await files.deposit("f", [gone.id, other.id], 2);
    cluster.hasSpace = (node) => node === first.id;
    await cluster.stop(gone.id);
    await cluster.until("the replica is reassigned to the leader", () => rowsOf(first, first.id) === 1);
    await cluster.stop(first.id);
    const second = await cluster.leader();
    await cluster.until("the previous leader is away", () => memberBy(second, first.id).away);
    await cluster.until("the previous leader's assignment is cancelled", () => rowsOf(second, first.id) === 0);
    assert.equal(rowsOf(second, gone.id), 1, "the away node stays a holder until its replica is rebuilt");
  });

  test("a leaving member that is away is still removed once other nodes have its replicas", async (t) => {
    const { cluster, leader, files, one: gone, other } = await start(t);
    await files.deposit("f", [gone.id, other.id], 2);
    await cluster.stop(gone.id);
    await cluster.until("the node is away", () => memberBy(leader, gone.id).away);
    for (const node of cluster.nodes) files.serveTasksOn(node);
    await leader.replicated.propose({ type: "remove-member", node: gone.id, acceptLoss: false });
    await files.forgetPendingDeletions(cluster, gone.id);
    await cluster.until("the node is forgotten", () => !leader.replicated.members().some(({ id }) => id === gone.id));
    assert.equal(files.record("f").holders.filter(({ state }) => state === "present").length, 2);
  });
});

describe("repair: nodes that are drained", () => {
  test("all replicas move to other nodes, and the empty node remains a voter", async (t) => {
    const { cluster, leader, files, one: drained, other } = await start(t);
    for (let file = 0; file < 150; file++) await files.deposit(`f${file}`, [drained.id, other.id], 2);
    for (const node of cluster.nodes) files.serveTasksOn(node);
    await drain(leader, drained.id);
    await cluster.until("all replicas are on other nodes", () => rowsOf(leader, drained.id) === 0);
    const { wanted, present, missing } = leader.replicated.totals();
    assert.deepEqual([present, missing], [wanted, 0]);
    assert.equal(memberBy(leader, drained.id).state, "draining");
    assert.ok(leader.replicated.configuration().voters.includes(drained.id));
  });

  test("cancelling a drain keeps the replicas that have not moved, and cancels their replacements", async (t) => {
    const { cluster, leader, files, one: drained, other } = await start(t);
    await files.deposit("f", [drained.id, other.id], 2);
    await drain(leader, drained.id);
    await cluster.until("the replica is reassigned", () => files.holders("f").includes("?"));
    await drain(leader, drained.id, true);
    await cluster.until("the replacement is cancelled", () => !files.holders("f").includes("?"));
    assert.equal(files.holders("f"), [drained.id, other.id].sort().join(" "));
  });

  test("a new leader continues the drain", async (t) => {
    const { cluster, leader: first, files, one: drained, other, third } = await start(t);
    await files.deposit("f", [drained.id, other.id], 2);
    for (const node of cluster.nodes) files.serveTasksOn(node);
    await first.supervisor.stop();
    await drain(first, drained.id);
    await cluster.stop(first.id);
    const second = await cluster.leader();
    await cluster.until("the replica is on another node", () => rowsOf(second, drained.id) === 0);
    assert.equal(rowsOf(second, third.id), 1);
  });
});
