import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import type { LogIndex } from "../../../node/base/ids.ts";
import type { ObjectId } from "../../../node/catalog/model/remote-types.ts";
import { readRemoteByName } from "../../../node/catalog/remotes/read-remotes.ts";
import { prefixRange, table } from "../../../node/catalog/tables/key-space.ts";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import type { SnapshotCursor } from "../../../node/peers/types.ts";
import { deposit, id } from "../../catalog/support/fixture.ts";
import { addRemote, beginObject, finishObject } from "../../catalog/support/remote-fixture.ts";
import { SimulatedPeerClient } from "../../simulator/network/peer-client.ts";
import { type ScriptedNode, type ScriptedWorld, simulate } from "../../simulator/scripted-world.ts";
import { metricOf, register, registerMany } from "../support/clients.ts";

/** Small chunks, so that a few dozen clients make a snapshot of several. */
const tuning = { snapshots: { chunkBytes: 4096, pageRows: 8 } };

/** Disconnects a follower until it needs a snapshot, and returns it. */
async function leaveOneBehind(world: ScriptedWorld): Promise<ScriptedNode> {
  const [leader, behind] = world.roles;
  await world.abandon(behind);
  await registerMany(leader, 60);
  await world.caughtUp(leader);
  return behind;
}

/** Calls `hook` before a connected node serves a chunk. */
function onChunk(
  t: TestContext,
  world: ScriptedWorld,
  hook: (source: ScriptedNode, at: SnapshotCursor | undefined) => void | Promise<void>,
): void {
  for (const source of world.roles) {
    const { snapshots } = source.replicated;
    const chunk = snapshots.chunk.bind(snapshots);
    t.mock.method(snapshots, "chunk", async (...[to, at]: Parameters<typeof chunk>) => {
      await hook(source, at);
      return await chunk(to, at);
    });
  }
}

describe("replicated catalog: snapshots", () => {
  test("a node behind the trimmed log pulls a snapshot from a follower while the log grows, and restarts on it", (t) =>
    simulate({ tuning }, async (world) => {
      const behind = await leaveOneBehind(world);
      const [leader, follower] = world.roles;
      const { replicated: previous } = behind;
      const before = previous.applied;
      const seen = new Set<string>();
      const applied = new Set<LogIndex>();
      onChunk(t, world, async (source, at) => {
        const serving = await metricOf(source, "deposito_snapshots_serving");
        const installing = await metricOf(behind, "deposito_snapshot_installing");
        seen.add(`${serving} served by ${source.id}, ${installing} installed`);
        applied.add(behind.replicated.applied);
        assert.match(behind.replicated.readiness().reasons.join(), /being installed/);
        if (at !== undefined) await registerMany(leader, 10);
      });
      // A follower is preferred only once its status is known.
      world.world.hosts.links.heal(behind.id, follower.id);
      world.world.hosts.links.heal(follower.id, behind.id);
      await world.world.timeline.sleep(10_000);
      world.reconnect(behind);
      await world.caughtUp(leader);
      assert.deepEqual(
        [...seen],
        [0, 1].map((serving) => `${serving} served by ${follower.id}, 1 installed`),
      );
      assert.deepEqual([...applied], [before], "the old catalog was in use until the node restarted");
      assert.equal(await metricOf(behind, "deposito_snapshots_installed_total"), 1);
      const clientId = await register(behind);
      await world.stop(behind);
      await world.start(behind);
      assert.ok(behind.replicated.applied > before + 60);
      await behind.replicated.barrier();
      assert.ok(readClient(behind.replicated.catalog, clientId));
    }));

  test("a snapshot carries the rows about remotes, and the node goes on from them", (t) =>
    simulate({ tuning }, async (world) => {
      const tables = [table.remotes, table.remoteTotals, table.remoteTask, table.remoteObject, table.objectEntry];
      const remoteRows = ({ replicated: { catalog } }: ScriptedNode) =>
        Promise.all(tables.map((byte) => catalog.range({ ...prefixRange(Buffer.of(byte)), limit: 10 })));
      const behind = await leaveOneBehind(world);
      const [leader] = world.roles;
      const { replicated, machine } = leader;
      t.mock.method(machine, "hasDurably", () => true); // these files have rows, but no bytes
      const clientId = await register(leader);
      await replicated.propose(addRemote("far"));
      const remote = readRemoteByName(replicated.catalog, "far")?.id ?? assert.fail();
      await replicated.propose({ type: "set-rules", clientId, folder: "", remote });
      for (const blob of [1, 2])
        await replicated.propose(deposit("x", blob, [leader.id], { clientId, name: `${blob}` }));
      await replicated.propose(beginObject(remote, id<ObjectId>(1)));
      await replicated.propose(finishObject(remote, id<ObjectId>(1), [id(1)]));
      await registerMany(leader, 60);
      world.reconnect(behind);
      await world.caughtUp(leader);
      assert.equal(await metricOf(behind, "deposito_snapshots_installed_total"), 1);
      const rows = await remoteRows(behind);
      assert.ok(rows.every(({ length }) => length > 0));
      assert.deepEqual(rows, await remoteRows(leader));
      await behind.replicated.propose(deposit("y", 3, [leader.id], { clientId, name: "1" }));
      await world.caughtUp(behind);
      assert.deepEqual(await remoteRows(behind), await remoteRows(leader));
    }));

  test("log retention is bounded: a node that pulls too slowly starts over, and then catches up", (t) =>
    simulate({ tuning: { ...tuning, activePeerBytes: 2048, activePeerCatalogRatio: 0 } }, async (world) => {
      const behind = await leaveOneBehind(world);
      const [leader] = world.roles;
      let started = 0;
      onChunk(t, world, async (_source, at) => {
        if (at === undefined) started += 1;
        else if (started === 1) await registerMany(leader, 40);
      });
      world.reconnect(behind);
      await world.until("the node has caught up", () => behind.replicated.applied >= leader.replicated.applied);
      assert.equal(started, 2);
    }));

  test("a leader change does not restart a transfer, because every node has retained its log for it", (t) =>
    simulate({ nodes: 4, tuning }, async (world) => {
      const behind = await leaveOneBehind(world);
      const [leader, ...followers] = world.roles;
      let started = 0;
      onChunk(t, world, async (source, at) => {
        if (at === undefined) started += 1;
        if (at === undefined || world.roles[0] !== leader) return;
        await registerMany(leader, 40);
        const next = followers.find((node) => node !== source) ?? assert.fail();
        leader.replicated.transferLeadership(next.id);
        await world.until("another node leads", () => next.replicated.raft().role === "leader");
      });
      world.reconnect(behind);
      await world.until("the node has caught up", () => behind.replicated.applied >= leader.replicated.applied);
      assert.deepEqual([started, world.roles[0] === leader], [1, false]);
    }));

  test("without space for two catalogs the outdated one is discarded first, but only once a majority of others has its data", (t) =>
    simulate({ tuning }, async (world) => {
      const behind = await leaveOneBehind(world);
      const [leader, third] = world.roles;
      const { replicated: previous } = behind;
      // The pull treats these errors alike, whether a chunk or the disk causes them.
      const { mock } = t.mock.method(SimulatedPeerClient.prototype, "snapshotChunk", async () => {
        throw new DepositoError("not-enough-space", "no space for two catalogs");
      });
      mock.mockImplementationOnce(async () => {
        throw new DepositoError("storage-unreadable", "the free space cannot be read now, which is not fatal");
      });
      third.machine.crash("kill");
      world.reconnect(behind);
      await world.until("the node has tried several times", () => mock.callCount() >= 6 || !behind.isServing);
      assert.ok(behind.isServing, "it may hold the only other copy of the leader's data");
      await world.start(third);
      await world.until("the node has discarded its catalog", () => !behind.isServing);
      mock.restore();
      await world.caughtUp(leader);
      assert.notEqual(behind.replicated, previous);
    }));

  test("a node that stops while it pulls a snapshot does not wait for the source, and starts over", (t) =>
    simulate({ tuning }, async (world) => {
      const behind = await leaveOneBehind(world);
      const { timeline } = world.world;
      let isStuck = false;
      onChunk(t, world, async (_source, at) => {
        if (at === undefined || isStuck) return;
        isStuck = true;
        await new Promise(() => undefined);
      });
      world.reconnect(behind);
      await world.until("the transfer hangs", () => isStuck);
      const startMs = timeline.nowMs;
      await world.stop(behind);
      assert.ok(timeline.nowMs - startMs < 1000);
      await world.start(behind);
      await world.caughtUp(world.roles[0]);
    }));
});
