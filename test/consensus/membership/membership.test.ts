import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { DepositoError, hasCode } from "../../../node/base/errors.ts";
import { seatOf } from "../../../node/catalog/placement/members.ts";
import { Applier } from "../../../node/consensus/log/applier.ts";
import type { Entry } from "../../../node/raft/types.ts";
import { SimulatedLevelDb } from "../../simulator/disk/simulated-leveldb.ts";
import { type ScriptedNode, type ScriptedWorld, simulate } from "../../simulator/scripted-world.ts";
import { register, registerMany } from "../support/clients.ts";

/** Resolves when `node` has `seat` in the configuration that `by` has applied, and no change is in flight. */
async function seated(world: ScriptedWorld, by: ScriptedNode, { id }: ScriptedNode, seat: string): Promise<void> {
  await world.until(`${id} is ${seat}`, () => seatOf(id, by.replicated.configuration()) === seat);
}

/** Has the node remove itself, and waits until it has exited and `by` has forgotten it. */
async function remove(world: ScriptedWorld, by: ScriptedNode, node: ScriptedNode): Promise<void> {
  const outcome = await node.replicated.propose({ type: "remove-member", node: node.id, acceptLoss: false });
  assert.deepEqual(outcome, { type: "done" });
  assert.ok(hasCode(await world.exitOf(node), "not-a-member"));
  await world.until("the node is forgotten", () => !by.replicated.members().some(({ id }) => id === node.id));
  await seated(world, by, node, "none");
}

describe("membership: nodes are added", () => {
  test("entries committed while a blank node pulls its first catalog are retained, so it needs no second snapshot", (t) =>
    simulate({}, async (world) => {
      const [leader, ...sources] = world.roles;
      // A snapshot source retains its log for nodes that pull. The leader must do so even when it is not the source.
      t.mock.method(leader.replicated.snapshots, "chunk", async () => {
        throw new DepositoError("node-busy", "not from the leader");
      });
      let pulls = 0;
      for (const { snapshots } of sources.map(({ replicated }) => replicated)) {
        const chunk = snapshots.chunk.bind(snapshots);
        t.mock.method(snapshots, "chunk", async (...args: Parameters<typeof chunk>) => {
          const taken = await chunk(...args);
          pulls += 1;
          await seated(world, leader, world.spare, "learner");
          await registerMany(leader, 60);
          return taken;
        });
      }
      await world.add(leader);
      await seated(world, leader, world.spare, "voter");
      await world.caughtUp(leader);
      assert.equal(pulls, 1);
    }));

  test("if the leader dies while adding a node, the next leader finishes the job", () =>
    simulate({}, async (world) => {
      const [leader, other] = world.roles;
      await world.add(leader);
      leader.machine.crash("kill");
      await seated(world, other, world.spare, "voter");
      await world.ready();
      await register(world.spare);
    }));
});

describe("membership: nodes are removed", () => {
  test("a removed follower is notified, exits, and causes no election", () =>
    simulate({}, async (world) => {
      const [leader, removed] = world.roles;
      const { term } = leader.replicated.raft();
      await remove(world, leader, removed);
      await register(leader);
      const after = leader.replicated.raft();
      assert.deepEqual([after.role, after.term, after.configuration.voters.length], ["leader", term, 2]);
    }));

  test("a removed leader hands over, and exits once it is forgotten", () =>
    simulate({}, async (world) => {
      const [leader, other] = world.roles;
      await remove(world, other, leader);
      await register(other);
    }));

  test("an id that is added again with an empty directory is a new node, which follows and votes", () =>
    simulate({}, async (world) => {
      const [leader, third, returning] = world.roles;
      const incarnation = () => leader.replicated.members().find(({ id }) => id === returning.id)?.incarnation;
      const previous = incarnation();
      await remove(world, leader, returning);
      returning.machine.replaceDisk();
      world.world.checks.forget(returning.id);
      await world.add(leader, returning);
      await seated(world, leader, returning, "voter");
      assert.notEqual(incarnation(), previous);
      await world.ready();
      await world.stop(third);
      await register(returning);
    }));

  test("a node whose catalog was rolled back by a power cut admits the new incarnation from its log, before applying it", (t) =>
    simulate({ tuning: { syncEveryEntries: 1 << 20, checkpointEntries: 1 << 20 } }, async (world) => {
      const [leader, back, returning] = world.roles;
      const incarnationAt = ({ replicated }: ScriptedNode) =>
        replicated.members().find(({ id }) => id === returning.id)?.incarnation ?? assert.fail();
      const previous = incarnationAt(leader);
      await remove(world, leader, returning);
      returning.machine.replaceDisk();
      world.world.checks.forget(returning.id);
      await world.add(leader, returning);
      await seated(world, back, returning, "voter");
      // A power cut loses a random part of the unsynced batches. This one must lose them all.
      const loseUnsynced = Reflect.get(SimulatedLevelDb.prototype, "loseUnsynced");
      t.mock.method(SimulatedLevelDb.prototype, "loseUnsynced", function (this: SimulatedLevelDb) {
        return loseUnsynced.call(this, () => 0, 1);
      });
      back.machine.crash("power-cut");
      world.disconnect(back);
      const { mock: replay } = t.mock.method(Applier.prototype, "enqueue", () => undefined);
      await world.start(back);
      assert.equal(incarnationAt(back), previous, "the catalog was rolled back");
      const { directory } = world.world.hosts.ports.get(back.id)?.options ?? assert.fail();
      const admits = [previous, incarnationAt(leader)].map((each) => directory.isMember(returning.id, each));
      assert.deepEqual(admits, [false, true]);
      replay.restore();
      for (const call of replay.calls) (call.this as Applier).enqueue(...(call.arguments as [Entry[]]));
      world.reconnect(back);
      await world.stop(leader);
      await world.ready();
      await register(returning);
    }));
});
