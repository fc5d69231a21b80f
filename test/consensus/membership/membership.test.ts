import assert from "node:assert/strict";
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { DepositoError, hasCode } from "../../../node/base/errors.ts";
import { type ClientId, type Incarnation, type NodeId, writeSequence } from "../../../node/base/ids.ts";
import type { Outcome } from "../../../node/catalog/model/types.ts";
import { seatOf } from "../../../node/catalog/placement/members.ts";
import { readClient, readReplica } from "../../../node/catalog/tables/read-rows.ts";
import { MemberDirectory } from "../../../node/consensus/membership/member-directory.ts";
import type { NodeIdentity } from "../../../node/storage/types.ts";
import { nextPosition } from "../../support/report-positions.ts";
import { register } from "../support/clients.ts";
import { FakeFiles } from "../support/fake-files.ts";
import { ReplicationGroup, type RunningNode } from "../support/replication-group.ts";

const [n1, n2, n3, n4] = ["n1", "n2", "n3", "n4"] as NodeId[] as [NodeId, NodeId, NodeId, NodeId];

/** How long a node must be silent to count as away. */
const graceMs = 500;

function leave(coordinator: RunningNode, node: NodeId, acceptLoss = false): Promise<Outcome> {
  return coordinator.replicated.propose({ type: "remove-member", node, acceptLoss });
}

function refusal(outcome: Outcome): string {
  return outcome.type === "refused" ? outcome.code : outcome.type;
}

/** Resolves when `node` has `seat` in the configuration that `by` has applied, and no change is in flight. */
async function seated(group: ReplicationGroup, by: RunningNode, node: NodeId, seat: string): Promise<void> {
  await group.until(`${node} is ${seat}`, () => seatOf(node, by.replicated.configuration()) === seat);
}

async function forgotten(group: ReplicationGroup, by: RunningNode, node: NodeId): Promise<void> {
  await group.until(`${node} is forgotten`, () => !by.replicated.members().some(({ id }) => id === node));
  await seated(group, by, node, "none");
}

describe("membership: nodes are added", () => {
  test("a cluster grows from three to five nodes under load; afterwards any three are a majority", async (t) => {
    const group = await ReplicationGroup.start(t, 3, { syncEveryEntries: 16, keepEntries: 8 });
    const leader = await group.leader();
    const clients: ClientId[] = [];
    let isRunning = true;
    const load = (async () => {
      while (isRunning) clients.push(await register(leader));
    })();
    await group.until("the log is long enough for a new node to lag", () => leader.replicated.applied > 100);
    for (const name of ["n4", "n5"]) {
      const added = await group.addNode(leader, name);
      await seated(group, leader, added.id, "voter");
    }
    isRunning = false;
    await load;
    await group.caughtUp(leader.id);
    for (const { replicated } of group.nodes)
      for (const clientId of clients) assert.ok(readClient(replicated.catalog, clientId));

    for (const id of [n1, n2]) await group.stop(id);
    const next = await group.leader();
    await register(next);
    assert.equal(next.replicated.configuration().voters.length, 5);
  });

  test("entries committed while a blank node pulls its first catalog are retained, so it needs no second snapshot", async (t) => {
    const group = await ReplicationGroup.start(t, 3, { syncEveryEntries: 16, keepEntries: 8 });
    const leader = await group.leader();
    // A snapshot source retains its log for nodes that pull. The leader must do so even when it is not the source.
    group.onChunk = (from) => {
      if (from === leader.id) throw new DepositoError("peer-unreachable", "not from the leader");
    };
    let switches = 0;
    group.onSwitch = async () => {
      if (++switches > 1) return;
      await seated(group, leader, n4, "learner");
      for (let count = 0; count < 200; count++) await register(leader);
    };
    const added = await group.addNode(leader, "n4");
    await seated(group, leader, n4, "voter");
    assert.equal(switches, 1);
    await group.until("the new node has caught up", () => added.replicated.applied >= leader.replicated.applied);
  });

  test("a storage node follows as a learner and never votes", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const leader = await group.leader();
    const added = await group.addNode(leader, "n4", "storage");
    await seated(group, leader, n4, "learner");
    const clientId = await register(added);
    assert.ok(readClient(added.replicated.catalog, clientId));
    assert.deepEqual(await leave(leader, n3), { type: "done" }, "adding n4 has finished");
    await forgotten(group, leader, n3);
    assert.equal(seatOf(n4, leader.replicated.configuration()), "learner");
  });

  test("if the leader dies while adding a node, the next leader finishes the job", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const leader = await group.leader();
    const added = await group.addNode(leader, "n4");
    await group.stop(leader.id);
    await group.leader();
    await seated(group, added, n4, "voter");
    await register(added);
  });

  test("one change at a time: others are refused as busy, but the pending addition can be cancelled", async (t) => {
    const group = await ReplicationGroup.start(t, 3, {}, undefined, graceMs);
    const leader = await group.leader();
    // The new node is not promoted while it is unreachable.
    group.disconnect(n4);
    const adding = leader.replicated.propose({
      type: "add-member",
      member: { ...group.founding.members[0], id: n4, incarnation: crypto.randomUUID() } as never,
    });
    assert.deepEqual(await adding, { type: "done" });
    await seated(group, leader, n4, "learner");
    assert.equal(refusal(await leave(leader, n3)), "node-busy");
    assert.deepEqual(await leave(leader, n4), { type: "done" });
    await forgotten(group, leader, n4);
    assert.deepEqual(leader.replicated.configuration().voters.length, 3);
    assert.deepEqual(await leave(leader, n3), { type: "done" });
  });
});

describe("membership: nodes are removed", () => {
  test("a removed follower is notified, exits, and causes no election", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const leader = await group.leader();
    const { term } = leader.replicated.raft();
    const removed = group.nodes.find(({ id }) => id !== leader.id) as RunningNode;
    assert.deepEqual(await leave(removed, removed.id), { type: "done" });
    await forgotten(group, leader, removed.id);
    assert.ok(hasCode(await removed.died, "not-a-member"));
    await assert.rejects(removed.replicated.barrier(), (error) => hasCode(error, "no-quorum"));
    await register(leader);
    assert.equal(leader.replicated.raft().role, "leader");
    assert.equal(leader.replicated.raft().term, term);
    assert.equal(leader.replicated.configuration().voters.length, 2);
  });

  test("a removed leader hands over, and exits once it is forgotten", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const leader = await group.leader();
    const other = group.nodes.find(({ id }) => id !== leader.id) as RunningNode;
    assert.deepEqual(await leave(leader, leader.id), { type: "done" });
    assert.ok(hasCode(await leader.died, "not-a-member"));
    await forgotten(group, other, leader.id);
    await group.stop(leader.id);
    await register(await group.leader());
  });

  test("a dead node is removed only after its replicas are re-created on other nodes", async (t) => {
    const group = await ReplicationGroup.start(t, 4, {}, undefined, graceMs);
    const leader = await group.leader();
    const [dead, ...alive] = group.nodes.filter(({ id }) => id !== leader.id) as [RunningNode, ...RunningNode[]];
    const files = await FakeFiles.open(leader);
    const blobId = await files.deposit("f", [dead.id, leader.id], 2);
    await group.stop(dead.id);
    assert.deepEqual(await leave(leader, dead.id), { type: "done" });
    await seated(group, leader, dead.id, "learner");
    await group.until("the replica is assigned to another node", () => files.record("f").holders.length === 3);
    assert.equal(readReplica(leader.replicated.catalog, dead.id, blobId)?.state, "present");
    const missing = files.record("f").holders.find(({ state }) => state === "missing");
    const newHolder = alive.find(({ id }) => id === missing?.node);
    assert.ok(newHolder, "the replica is assigned to a live node");
    const report = { type: "made", blobId, writeSequence: writeSequence(99) } as const;
    const { epoch } = newHolder.replicated;
    await newHolder.replicated.propose({
      type: "report-replicas",
      node: newHolder.id,
      membershipEpoch: epoch,
      position: nextPosition(),
      reports: [report],
    });
    await files.forgetPendingDeletions(group, dead.id);
    await forgotten(group, leader, dead.id);
    assert.equal(files.holders("f"), [leader.id, newHolder.id].sort().join(" "));
  });

  test("a dead node with the only replica of a file is forgotten only when the operator accepts its loss", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const leader = await group.leader();
    const [dead, other] = group.nodes.filter(({ id }) => id !== leader.id) as [RunningNode, RunningNode];
    const files = await FakeFiles.open(leader);
    await files.deposit("only there", [dead.id], 1);
    await files.deposit("here too", [dead.id, leader.id], 2);
    for (const node of [leader, other]) files.serveTasksOn(node);
    // No running node has the bytes of "only there".
    await group.stop(dead.id);
    assert.deepEqual(await leave(leader, dead.id), { type: "done" });
    await group.until("the other file has moved", () => !files.holders("here too").includes(dead.id));
    assert.ok(leader.replicated.members().some(({ id }) => id === dead.id));
    assert.deepEqual(await leave(leader, dead.id, true), { type: "done" });
    await forgotten(group, leader, dead.id);
    assert.ok(!files.holders("only there").includes(dead.id));
  });

  test("a replica is reassigned if its new holder dies before creating it", async (t) => {
    const group = await ReplicationGroup.start(t, 5);
    const leader = await group.leader();
    const [leaving] = group.nodes.filter(({ id }) => id !== leader.id) as [RunningNode];
    const files = await FakeFiles.open(leader);
    await files.deposit("f", [leaving.id], 1);
    group.hasSpace = (node) => node !== leader.id;
    assert.deepEqual(await leave(leader, leaving.id), { type: "done" });
    const newHolder = () => files.record("f").holders.find(({ state }) => state === "missing")?.node;
    await group.until("the replica is assigned to a node", () => newHolder() !== undefined);
    const dead = newHolder() as NodeId;
    await group.stop(dead);
    await group.until("the replica is assigned to another node", () => newHolder() !== dead);
    assert.equal(
      files.holders("f"),
      [leaving.id, `${newHolder()}?`].sort().join(" "),
      "the old replica stays until the new one exists",
    );
    const { id, replicated } = group.node(newHolder() as NodeId);
    const [blobId, membershipEpoch] = [files.record("f").blob.blobId, replicated.epoch];
    const report = { type: "made", blobId, writeSequence: writeSequence(99) } as const;
    await replicated.propose({
      type: "report-replicas",
      node: id,
      membershipEpoch,
      position: nextPosition(),
      reports: [report],
    });
    await files.forgetPendingDeletions(group, leaving.id);
    await forgotten(group, leader, leaving.id);
    assert.equal(files.holders("f"), id);
  });

  test("a voter is not removed until enough of the other voters respond", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const leader = await group.leader();
    const [away, leaving] = group.nodes.filter(({ id }) => id !== leader.id) as [RunningNode, RunningNode];
    group.disconnect(away.id);
    await group.until(
      "the leader sees the follower as inactive",
      () => leader.replicated.raft().progress.get(away.id)?.isActive === false,
    );
    assert.deepEqual(await leave(leader, leaving.id), { type: "done" });
    for (let count = 0; count < 20; count++) await register(leader);
    assert.equal(seatOf(leaving.id, leader.replicated.configuration()), "voter");
    group.reconnect(away.id);
    await forgotten(group, leader, leaving.id);
  });

  test("unplaced replicas are assigned to a node that is added later", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const leader = await group.leader();
    const files = await FakeFiles.open(leader);
    await files.deposit("f", [n1, n2, n3], 3);
    const leaving = group.nodes.find(({ id }) => id !== leader.id) as RunningNode;
    await leave(leader, leaving.id);
    await files.forgetPendingDeletions(group, leaving.id);
    await forgotten(group, leader, leaving.id);
    assert.equal(leader.replicated.totals().unplaced, 1);
    await group.addNode(leader, "n4");
    await group.until("the replica is assigned to the new node", () => files.holders("f").includes("n4?"));
    assert.equal(leader.replicated.totals().unplaced, 0);
  });
});

describe("membership: a node id is reused", () => {
  test("a node added again with an empty directory is a new node: it follows and votes, and its old incarnation is refused", async (t) => {
    const group = await ReplicationGroup.start(t, 3, { syncEveryEntries: 16, keepEntries: 8 });
    const leader = await group.leader();
    const { id } = group.nodes.find((node) => node.id !== leader.id) as RunningNode;
    const previousIncarnation = group.node(id).directory.identity?.incarnation;
    await leave(leader, id);
    assert.equal(
      refusal(await leader.replicated.propose({ type: "forget-member", node: id, membershipEpoch: 9 as never })),
      "done",
    );
    await forgotten(group, leader, id);
    await group.stop(id);
    for (let count = 0; count < 60; count++) await register(leader);
    const readded = await group.addNode(leader, id);
    await seated(group, leader, id, "voter");
    assert.notEqual(readded.directory.identity?.incarnation, previousIncarnation);
    assert.ok(readded.replicated.epoch > 60);
    const third = group.nodes.find((node) => node.id !== id && node.id !== leader.id) as RunningNode;
    await group.stop(third.id);
    await register(readded);
  });

  test("a node whose catalog was rolled back by a power cut admits the new incarnation from its log, before applying it", async (t) => {
    const group = await ReplicationGroup.start(t, 3, { syncEveryEntries: 1 << 20 });
    const leader = await group.leader();
    const [back, returning] = group.nodes.filter(({ id }) => id !== leader.id).map(({ id }) => id) as [NodeId, NodeId];
    const previousIncarnation = group.node(returning).directory.identity?.incarnation as Incarnation;
    await group.stop(back);
    const catalog = join(group.folderOf(back), "catalog-1");
    cpSync(catalog, `${group.folderOf(back)}.saved`, { recursive: true });
    await group.startNode(back);
    await leave(leader, returning);
    await forgotten(group, leader, returning);
    await group.stop(returning);
    const readded = await group.addNode(leader, returning);
    await seated(group, group.node(back), returning, "voter");
    await group.stop(back);
    rmSync(catalog, { recursive: true });
    cpSync(`${group.folderOf(back)}.saved`, catalog, { recursive: true });

    group.disconnect(back);
    const { replicated } = await group.startNode(back);
    assert.equal(replicated.members().find(({ id }) => id === returning)?.incarnation, previousIncarnation);
    assert.ok(replicated.raft().configuration.voters.includes(returning), "the node is a voter according to the log");
    const directory = new MemberDirectory({
      self: () => ({ ...readded.directory.identity, nodeId: back }) as NodeIdentity,
      configured: [],
      members: () => replicated.membersByLog(replicated.roster()),
    });
    assert.equal(directory.isMember(returning, previousIncarnation), false);
    assert.equal(directory.isMember(returning, readded.directory.identity?.incarnation as Incarnation), true);
    group.reconnect(back);
    await group.caughtUp(leader.id);
    assert.equal(replicated.membersByLog(replicated.roster()), replicated.members());
  });
});
