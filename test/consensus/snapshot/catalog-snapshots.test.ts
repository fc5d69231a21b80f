import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { DepositoError, hasCode } from "../../../node/base/errors.ts";
import type { LogIndex, NodeId } from "../../../node/base/ids.ts";
import { readMeta } from "../../../node/catalog/apply/apply.ts";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import { metricValue } from "../../support/metric-value.ts";
import { leaveOneBehind, others, register, registerMany, snapshotsInstalled } from "../support/clients.ts";
import { ReplicationGroup, slowTimings } from "../support/replication-group.ts";

/** A short log and small chunks, so that a few hundred clients require a snapshot of several chunks. */
const short = { syncEveryEntries: 16, keepEntries: 8, snapshots: { chunkBytes: 64 << 10, pageRows: 32 } };

describe("replicated catalog: snapshots", () => {
  test("a node behind the trimmed log pulls a snapshot next to its catalog, and restarts on it", async (t) => {
    const group = await ReplicationGroup.start(t, 3, short);
    const leader = await group.leader();
    const [behind, coordinator] = others(group, leader.id);
    assert.ok(behind && coordinator);
    group.disconnect(behind.id);
    await registerMany(coordinator, 200);
    for (let count = 0; count < 40; count++) await register(coordinator);
    const { replicated: previous } = behind;
    const before = previous.applied;
    const waiting = previous.barrier();
    waiting.catch(() => undefined);
    const switches: LogIndex[] = [];
    group.onSwitch = () => void switches.push(previous.applied);
    group.reconnect(behind.id);
    await group.until("the node has caught up", () => behind.replicated.applied >= coordinator.replicated.applied);
    assert.deepEqual(switches, [before], "the old catalog was in use until the node stopped");
    await assert.rejects(waiting, (error) => hasCode(error, "no-quorum"));
    assert.equal(behind.replicated.isInstalling, false);
    const clientId = await register(behind);
    await coordinator.replicated.barrier();
    assert.ok(readClient(coordinator.replicated.catalog, clientId));
    assert.match(await behind.metrics.metrics(), /deposito_snapshots_installed_total 1\n/);
    // The node restarts from the installed snapshot and the entries logged since.
    await group.stop(behind.id);
    const back = await group.startNode(behind.id);
    assert.ok(back.replicated.applied > 200);
    await back.replicated.barrier();
    assert.ok(readClient(back.replicated.catalog, clientId));
  });

  test("the snapshot comes from a follower, and stays usable while the leader's log grows", async (t) => {
    const group = await ReplicationGroup.start(t, 3, short, slowTimings);
    const { leader, behind } = await leaveOneBehind(group, 400);
    const requested = new Set<NodeId>();
    const shown = new Set<string>();
    group.onChunk = async (from, at) => {
      requested.add(from);
      const { metrics } = group.node(from);
      const serving = metricValue(await metrics.metrics(), "deposito_snapshots_serving");
      const installing = metricValue(await behind.metrics.metrics(), "deposito_snapshot_installing");
      shown.add(`${at === undefined ? "first" : "next"}: ${serving} served, ${installing} installed`);
      if (at !== undefined) await registerMany(leader, 200);
    };
    group.reconnect(behind.id);
    await group.until("the node has caught up", () => behind.replicated.applied >= leader.replicated.applied);
    assert.deepEqual([...requested], [others(group, leader.id).find(({ id }) => id !== behind.id)?.id]);
    assert.equal(await snapshotsInstalled(behind), 1);
    assert.deepEqual([...shown], ["first: 0 served, 1 installed", "next: 1 served, 1 installed"]);
  });

  test("log retention is bounded: a node that pulls too slowly starts over, and then catches up", async (t) => {
    const group = await ReplicationGroup.start(
      t,
      3,
      { ...short, activePeerBytes: 4096, activePeerCatalogRatio: 0 },
      slowTimings,
    );
    const { leader, behind } = await leaveOneBehind(group, 400);
    let started = 0;
    group.onChunk = async (_from, at) => {
      if (at === undefined) started += 1;
      else if (started === 1) await registerMany(leader, 200);
    };
    group.reconnect(behind.id);
    await group.until("the node has caught up", () => behind.replicated.applied >= leader.replicated.applied);
    assert.equal(started, 2);
    await register(behind);
  });

  test("a leader change does not restart a transfer, because every node has retained its log for it", async (t) => {
    const group = await ReplicationGroup.start(t, 5, short, slowTimings);
    const { leader, behind } = await leaveOneBehind(group, 400);
    let started = 0;
    group.onChunk = async (from, at) => {
      if (at === undefined) started += 1;
      if (at === undefined || started > 1 || group.node(from).replicated.raft().leader !== leader.id) return;
      await registerMany(leader, 200);
      const next = group.nodes.find(({ id }) => ![from, leader.id, behind.id].includes(id));
      assert.ok(next);
      leader.replicated.transferLeadership(next.id);
      await group.until("another node leads", () => next.replicated.raft().role === "leader");
    };
    group.reconnect(behind.id);
    await group.until("the node has caught up", () => behind.replicated.applied >= leader.replicated.applied);
    assert.deepEqual([started, await snapshotsInstalled(behind)], [1, 1]);
  });

  test("without space for two catalogs the outdated one is discarded first, but only once a majority of others has its data", async (t) => {
    const group = await ReplicationGroup.start(t, 3, short, slowTimings);
    const { leader, behind } = await leaveOneBehind(group, 40);
    const third = others(group, leader.id).find(({ id }) => id !== behind.id);
    assert.ok(third);
    const [before, previous] = [behind.replicated.applied, behind.replicated];
    group.hasSpaceForSnapshot = () => false;
    let started = 0;
    group.onChunk = (_from, at) => void (at === undefined && (started += 1));
    await group.stop(third.id);
    group.reconnect(behind.id);
    await group.until("the node has tried three times", () => started >= 3);
    assert.equal(behind.replicated, previous, "it may hold the only other copy of the leader's data");
    assert.equal(readMeta(behind.replicated.catalog).applied.index, before);
    group.isAtConfiguredAddress = () => false;
    await group.startNode(third.id);
    await group.until(
      "the other nodes have caught up",
      () => group.node(third.id).replicated.applied >= leader.replicated.applied,
    );
    const tried = started;
    let ended = 0;
    group.onSwitch = () => void (ended += 1);
    await group.until("the node has tried again", () => started >= tried + 2);
    assert.equal(ended, 0, "without a catalog it could not find its peers");
    group.isAtConfiguredAddress = () => true;
    await group.until("the node has caught up", () => behind.replicated.applied >= leader.replicated.applied);
    assert.notEqual(behind.replicated, previous);
    await register(behind);
  });

  test("a transient failure to read the free space is not fatal", async (t) => {
    const group = await ReplicationGroup.start(t, 3, short, slowTimings);
    const { leader, behind } = await leaveOneBehind(group, 40);
    const { fatal } = behind;
    let requested = 0;
    group.hasSpaceForSnapshot = () => {
      if (requested++ === 0) throw new DepositoError("storage-unreadable", "the room cannot be read now");
      return true;
    };
    group.reconnect(behind.id);
    await group.until("the node has caught up", () => behind.replicated.applied >= leader.replicated.applied);
    assert.deepEqual([requested, fatal], [2, []]);
  });

  test("two lagging nodes both catch up under load", async (t) => {
    const group = await ReplicationGroup.start(t, 5, short, slowTimings);
    const leader = await group.leader();
    const [one, two] = others(group, leader.id);
    assert.ok(one && two);
    for (const { id } of [one, two]) group.disconnect(id);
    for (let count = 0; count < 60; count++) await register(leader);
    group.onChunk = () => registerMany(leader, 50);
    for (const { id } of [one, two]) group.reconnect(id);
    await group.until("both have caught up", () =>
      [one, two].every(({ replicated }) => replicated.applied >= leader.replicated.applied),
    );
    for (const node of [one, two]) assert.ok((await snapshotsInstalled(node)) >= 1);
  });

  test("a source that stops mid-transfer is replaced by another, and a receiver that stops starts over", async (t) => {
    const group = await ReplicationGroup.start(t, 5, short, slowTimings);
    const { leader, behind } = await leaveOneBehind(group, 400);
    const sources: NodeId[] = [];
    const stopped = Promise.withResolvers<void>();
    group.onChunk = async (from, at) => {
      if (at === undefined) sources.push(from);
      if (sources.length === 1 && at !== undefined && group.nodes.some(({ id }) => id === from)) await group.stop(from);
      if (sources.length === 2 && at !== undefined) {
        stopped.resolve();
        await new Promise(() => undefined);
      }
    };
    group.reconnect(behind.id);
    await stopped.promise;
    assert.equal(sources.length, 2);
    await group.stop(behind.id);
    group.onChunk = () => undefined;
    const back = await group.startNode(behind.id);
    await group.until("the node has caught up", () => back.replicated.applied >= leader.replicated.applied);
    await register(back);
  });

  test("the log is retained for a node that is pulling a snapshot, so that it can continue from there", async (t) => {
    const group = await ReplicationGroup.start(t, 3, short);
    const leader = await group.leader();
    const first = await leader.replicated.snapshots.chunk("n9" as NodeId, undefined);
    assert.ok(first.last);
    const at = leader.replicated.applied;
    for (let count = 0; count < 60; count++) await register(leader);
    assert.equal((await leader.stores.log.read((at + 1) as LogIndex, 1))[0]?.index, at + 1);
  });

  test("a node that stops while it pulls a snapshot does not wait for the source", async (t) => {
    const group = await ReplicationGroup.start(t, 3, short);
    const leader = await group.leader();
    const [behind, coordinator] = others(group, leader.id);
    assert.ok(behind && coordinator);
    group.disconnect(behind.id);
    for (let count = 0; count < 60; count++) await register(coordinator);
    const requested = Promise.withResolvers<void>();
    group.onChunk = () => {
      requested.resolve();
      return new Promise(() => undefined);
    };
    group.reconnect(behind.id);
    await requested.promise;
    assert.equal(behind.replicated.isInstalling, true);
    assert.match(behind.replicated.readiness().reasons.join(), /being installed/);
    await group.stop(behind.id);
    assert.deepEqual(behind.fatal, []);
  });
});
