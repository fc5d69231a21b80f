import assert from "node:assert/strict";
import { describe, test } from "node:test";
import type { NodeId } from "../../../node/base/ids.ts";
import type { MemberRecord } from "../../../node/catalog/model/types.ts";
import { FakeFiles } from "../../consensus/support/fake-files.ts";
import { fastTimings, ReplicationGroup, type RunningNode } from "../../consensus/support/replication-group.ts";

const graceMs = 1500;

/** Starts a cluster, and returns its leader, three other nodes, and a client's files. */
async function start(t: Parameters<typeof ReplicationGroup.start>[0], count = 4, grace = graceMs) {
  const group = await ReplicationGroup.start(t, count, {}, fastTimings, grace);
  const leader = await group.leader();
  const files = await FakeFiles.open(leader);
  const [one, other, third] = group.nodes.filter(({ id }) => id !== leader.id);
  assert.ok(one && other && third);
  return { group, leader, files, one, other, third };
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
  const { life } = memberBy(coordinator, node);
  const outcome = await coordinator.replicated.propose({ type: "drain-member", node, life, cancel });
  assert.deepEqual(outcome, { type: "done" });
}

describe("repair: nodes that are away", () => {
  test("an unreachable node's replicas are rebuilt on other nodes, until all files are fully replicated", async (t) => {
    const { group, leader, files, one: gone, other } = await start(t);
    for (let file = 0; file < 150; file++) await files.deposit(`f${file}`, [gone.id, other.id], 2);
    for (const node of group.nodes) if (node !== gone) files.serveTasksOn(node);
    await group.stop(gone.id);
    await group.until("the node is away", () => memberBy(leader, gone.id).away);
    await group.until("all replicas are on other nodes", () => rowsOf(leader, gone.id) === 0);
    const { wanted, present, missing, short, nodes } = leader.replicated.totals();
    assert.deepEqual({ present, missing, short }, { present: wanted, missing: 0, short: 0 });
    assert.equal(nodes.get(gone.id)?.doomed, 150, "its replicas are surplus when it returns");
    assert.equal(memberBy(leader, gone.id).state, "member");
  });

  test("a restart within the grace period moves nothing", async (t) => {
    const { group, leader, files, one: restarted, other } = await start(t, 4, 3_600_000);
    await files.deposit("f", [restarted.id, other.id], 2);
    const proposed: string[] = [];
    const propose = leader.replicated.propose.bind(leader.replicated);
    leader.replicated.propose = (command) => {
      proposed.push(command.type);
      return propose(command);
    };
    await group.stop(restarted.id);
    const isActive = () => leader.replicated.raft().progress.get(restarted.id)?.isActive === true;
    await group.until("the leader marks the node inactive", () => !isActive());
    await group.startNode(restarted.id);
    await group.until("the leader marks the node active", isActive);
    assert.deepEqual(proposed, []);
    assert.equal(files.holders("f"), [restarted.id, other.id].sort().join(" "));
  });

  test("a node that returns before its replicas are rebuilt keeps them, and the replacements are cancelled", async (t) => {
    const { group, leader, files, one: back, other } = await start(t);
    await files.deposit("f", [back.id, other.id], 2);
    await group.stop(back.id);
    await group.until("the replica is reassigned", () => files.holders("f").includes("?"));
    await group.startNode(back.id);
    await group.until("the node is back", () => !memberBy(leader, back.id).away);
    await group.until("the replacement is cancelled", () => !files.holders("f").includes("?"));
    assert.equal(files.holders("f"), [back.id, other.id].sort().join(" "));
  });

  test("a new leader waits for the grace period itself, and then continues the repair", async (t) => {
    const { group, leader: first, files, one: gone, other } = await start(t, 5);
    await files.deposit("f", [gone.id, other.id], 2);
    group.hasSpace = (node) => node === first.id;
    await group.stop(gone.id);
    await group.until("the replica is reassigned to the leader", () => rowsOf(first, first.id) === 1);
    await group.stop(first.id);
    const second = await group.leader();
    await group.until("the previous leader is away", () => memberBy(second, first.id).away);
    await group.until("the previous leader's assignment is cancelled", () => rowsOf(second, first.id) === 0);
    assert.equal(rowsOf(second, gone.id), 1, "the away node stays a holder until its replica is rebuilt");
  });

  test("a leaving member that is away is still removed once other nodes have its replicas", async (t) => {
    const { group, leader, files, one: gone, other } = await start(t);
    await files.deposit("f", [gone.id, other.id], 2);
    await group.stop(gone.id);
    await group.until("the node is away", () => memberBy(leader, gone.id).away);
    for (const node of group.nodes) files.serveTasksOn(node);
    await leader.replicated.propose({ type: "remove-member", node: gone.id, acceptLoss: false });
    await files.forgetDoomed(group, gone.id);
    await group.until("the node is forgotten", () => !leader.replicated.members().some(({ id }) => id === gone.id));
    assert.equal(files.record("f").holders.filter(({ state }) => state === "present").length, 2);
  });
});

describe("repair: nodes that are drained", () => {
  test("all replicas move to other nodes, and the empty node remains a voter", async (t) => {
    const { group, leader, files, one: drained, other } = await start(t);
    for (let file = 0; file < 150; file++) await files.deposit(`f${file}`, [drained.id, other.id], 2);
    for (const node of group.nodes) files.serveTasksOn(node);
    await drain(leader, drained.id);
    await group.until("all replicas are on other nodes", () => rowsOf(leader, drained.id) === 0);
    const { wanted, present, missing } = leader.replicated.totals();
    assert.deepEqual([present, missing], [wanted, 0]);
    assert.equal(memberBy(leader, drained.id).state, "draining");
    assert.ok(leader.replicated.configuration().voters.includes(drained.id));
  });

  test("cancelling a drain keeps the replicas that have not moved, and cancels their replacements", async (t) => {
    const { group, leader, files, one: drained, other } = await start(t);
    await files.deposit("f", [drained.id, other.id], 2);
    await drain(leader, drained.id);
    await group.until("the replica is reassigned", () => files.holders("f").includes("?"));
    await drain(leader, drained.id, true);
    await group.until("the replacement is cancelled", () => !files.holders("f").includes("?"));
    assert.equal(files.holders("f"), [drained.id, other.id].sort().join(" "));
  });

  test("a new leader continues the drain", async (t) => {
    const { group, leader: first, files, one: drained, other, third } = await start(t);
    await files.deposit("f", [drained.id, other.id], 2);
    for (const node of group.nodes) files.serveTasksOn(node);
    await first.supervisor.stop();
    await drain(first, drained.id);
    await group.stop(first.id);
    const second = await group.leader();
    await group.until("the replica is on another node", () => rowsOf(second, drained.id) === 0);
    assert.equal(rowsOf(second, third.id), 1);
  });
});
