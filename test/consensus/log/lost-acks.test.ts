import assert from "node:assert/strict";
import { cpSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { type NodeId, newClientId } from "../../../node/base/ids.ts";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import { damage, levelDbFolder } from "../../support/disk-faults.ts";
import { registerClient, temporaryFolder } from "../support/node-disk.ts";
import { ReplicationGroup, type RunningNode } from "../support/replication-group.ts";

const [n1, n2, n3] = ["n1", "n2", "n3"] as [NodeId, NodeId, NodeId];

/**
 * Stops the nodes, copies their catalogs, and restarts them. Call the returned function once they are stopped again: it
 * rolls the catalogs back to the copies, as a power cut would, and destroys the logs that hold the later changes.
 */
async function prepareDataLoss(t: TestContext, group: ReplicationGroup, ids: readonly NodeId[]): Promise<() => void> {
  const earlier = temporaryFolder(t);
  const catalogOf = (id: NodeId) => levelDbFolder(group.folderOf(id), "catalog");
  for (const id of ids) {
    await group.stop(id);
    cpSync(catalogOf(id), join(earlier, id), { recursive: true });
    await group.startNode(id);
  }
  return () => {
    for (const id of ids) {
      const catalog = catalogOf(id);
      rmSync(catalog, { recursive: true });
      cpSync(join(earlier, id), catalog, { recursive: true });
      writeFileSync(join(levelDbFolder(group.folderOf(id), "log"), "CURRENT"), "");
    }
  };
}

/** A stopped group whose `lost` nodes have lost all acknowledged entries, including the one that adds `clientId`. */
async function stoppedGroup(t: TestContext, lost: readonly NodeId[]) {
  const group = await ReplicationGroup.start(t, 3);
  const loseData = await prepareDataLoss(t, group, lost);
  const leader = await group.leader();
  const clientId = newClientId();
  for (let count = 0; count < 30; count++) await leader.replicated.propose(registerClient());
  await leader.replicated.propose(registerClient(clientId));
  await group.caughtUp(leader.id);
  for (const id of group.ids) await group.stop(id);
  loseData();
  return { group, clientId };
}

/** Resolves when `voter` has refused `count` pre-votes. */
function refusals(group: ReplicationGroup, voter: NodeId, count: number): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  let seen = 0;
  group.deliveryDelays = (from, _to, frame) => {
    if (frame.type === "raft" && frame.message.type === "pre-vote-response" && from === voter) {
      assert.equal(frame.message.granted, false);
      if (++seen === count) resolve();
    }
    return [0];
  };
  return promise;
}

async function assertWritable(node: RunningNode): Promise<void> {
  assert.equal((await node.replicated.propose(registerClient())).type, "done");
}

describe("a voter whose log lost acknowledged entries, on real stores", () => {
  test("it votes for no node that lacks one of the entries, recovers them from a node that has all, and rejoins the quorum", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const leader = await group.leader();
    const [damagedId, lackingId] = group.ids.filter((id) => id !== leader.id) as [NodeId, NodeId];
    const loseData = await prepareDataLoss(t, group, [damagedId]);
    await group.caughtUp(leader.id);
    await group.stop(lackingId);
    const clientId = newClientId();
    await leader.replicated.propose(registerClient(clientId));
    await group.caughtUp(leader.id);
    for (const id of [leader.id, damagedId]) await group.stop(id);
    loseData();

    const refused = refusals(group, damagedId, 5);
    const lacking = await group.startNode(lackingId);
    const damaged = await group.startNode(damagedId);
    assert.equal(damaged.replicated.raft().lostAcks, true);
    await refused;
    group.deliveryDelays = () => [0];
    assert.equal(lacking.replicated.raft().leader, undefined);

    await group.startNode(leader.id);
    await group.until("the lost entries are recovered", () => !damaged.replicated.raft().lostAcks);
    await damaged.replicated.barrier();
    assert.ok(readClient(damaged.replicated.catalog, clientId));
    await group.stop((await group.leader()).id);
    await assertWritable(await group.leader());
  });

  test("with two such voters, the intact third is elected with their votes and restores both logs", async (t) => {
    const { group, clientId } = await stoppedGroup(t, [n2, n3]);
    for (const id of group.ids) await group.startNode(id);
    assert.equal((await group.leader()).id, n1);
    await group.until("both logs are recovered", () => group.nodes.every((each) => !each.replicated.raft().lostAcks));
    await group.stop(n1);
    const next = await group.leader();
    await assertWritable(next);
    assert.ok(readClient(next.replicated.catalog, clientId));
  });

  test("in an idle group, losing entries that no other node had is harmless once an entry of a later term arrives", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const oldLeader = await group.leader();
    await assertWritable(oldLeader);
    await group.caughtUp(oldLeader.id);
    const others = group.nodes.filter(({ id }) => id !== oldLeader.id);
    group.deliveryDelays = (from, to) => (from === oldLeader.id || to === oldLeader.id ? [] : [0]);
    const before = oldLeader.replicated.raft().last.index;
    for (let count = 0; count < 40; count++) oldLeader.replicated.propose(registerClient()).catch(() => undefined);
    await group.until(
      "the old leader has entries that no other node has",
      () => oldLeader.stores.log.size.entries > before + 20,
    );
    const leads = ({ replicated }: RunningNode) => replicated.raft().role === "leader";
    await group.until("another node leads", () => others.some(leads));
    const leader = others.find(leads) ?? assert.fail();
    await group.stop(oldLeader.id);
    writeFileSync(join(levelDbFolder(group.folderOf(oldLeader.id), "log"), "CURRENT"), "");

    // The node learns of the new term, and is restarted before an entry of that term arrives.
    group.deliveryDelays = (_from, to, frame) =>
      to === oldLeader.id && frame.type === "raft" && frame.message.type === "append-request" ? [] : [0];
    const first = await group.startNode(oldLeader.id);
    const { term } = leader.replicated.raft();
    await group.until("the node knows the new leader", () => first.replicated.raft().leader === leader.id);
    assert.equal(first.replicated.raft().lostAcks, true);
    await group.stop(oldLeader.id);
    group.deliveryDelays = () => [0];
    const second = await group.startNode(oldLeader.id);
    await group.until("the lost entries are recovered", () => !second.replicated.raft().lostAcks);
    assert.equal(leader.replicated.raft().term, term, "the recovery deposed no leader");
    await group.stop(leader.id);
    await assertWritable(await group.leader());
  });

  test("with a damaged hard-state slot, the leader stays in office and reports how much the voter may have acknowledged", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const leader = await group.leader();
    await assertWritable(leader);
    const id = leader.id === n3 ? n2 : n3;
    await group.stop(id);
    const { term } = leader.replicated.raft();
    damage(join(group.folderOf(id), "hard-state"), 100);
    const damaged = await group.startNode(id);
    await group.until("the voter has recovered", () => !damaged.replicated.raft().lostAcks);
    assert.deepEqual([leader.replicated.raft().role, leader.replicated.raft().term], ["leader", term]);
    await group.stop(id);
    assert.equal((await group.startNode(id)).replicated.raft().lostAcks, false, "the recovery survives a restart");
  });

  test("the loss is remembered across a restart until all entries are recovered, and not after that", async (t) => {
    const group = await ReplicationGroup.start(t, 3);
    const leader = await group.leader();
    const id = n3 === leader.id ? n2 : n3;
    const loseData = await prepareDataLoss(t, group, [id]);
    for (let count = 0; count < 30; count++) await assertWritable(leader);
    await group.caughtUp(leader.id);
    await group.stop(id);
    loseData();

    // Only the first of the missing entries arrives.
    const refilling = Promise.withResolvers<void>();
    let from = 0;
    group.onArrival = (to, frame) => {
      if (to !== id || frame.type !== "raft" || frame.message.type !== "append-request") return frame;
      const { entries } = frame.message;
      from ||= entries[0]?.index ?? 0;
      if (entries.length > 0) refilling.resolve();
      return { ...frame, message: { ...frame.message, entries: entries.filter(({ index }) => index === from) } };
    };
    const before = await group.startNode(id);
    await refilling.promise;
    assert.equal(before.replicated.raft().lostAcks, true);
    await group.stop(id);
    const after = await group.startNode(id);
    assert.equal(after.replicated.raft().lostAcks, true, "the loss survives a restart");
    group.onArrival = (_to, frame) => frame;
    await group.until("the lost entries are recovered", () => !after.replicated.raft().lostAcks);
    const clientId = newClientId();
    await leader.replicated.propose(registerClient(clientId));
    await after.replicated.barrier();
    assert.ok(readClient(after.replicated.catalog, clientId));
    await group.stop(id);
    assert.equal((await group.startNode(id)).replicated.raft().lostAcks, false);
  });

  test("if a majority lost entries and the intact node is down, no leader is elected, and both voters report what to do", async (t) => {
    const { group } = await stoppedGroup(t, [n2, n3]);
    for (const id of [n2, n3]) await group.startNode(id);
    const reasonsOf = ({ replicated }: RunningNode) => replicated.readiness().reasons.join();
    await group.until("both nodes report the problem", () =>
      group.nodes.every((node) =>
        /no node can be elected: n2, n3 lost log entries.*docs\/recovery\.md/.test(reasonsOf(node)),
      ),
    );
    for (const { replicated } of group.nodes) {
      assert.equal(replicated.operatorAlert(), replicated.readiness().reasons[0]);
      assert.equal(replicated.raft().leader, undefined);
    }
  });
});
