import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { DepositoError } from "../../node/base/errors.ts";
import { type NodeId, newIncarnation, type Sha256 } from "../../node/base/ids.ts";
import type { MemberInfo } from "../../node/catalog/model/types.ts";
import { clientKey } from "../../node/catalog/tables/keys.ts";
import { readClient } from "../../node/catalog/tables/read-rows.ts";
import { layoutOf } from "../../node/storage/disk/layout.ts";
import { LogStoreOnDisk } from "../../node/storage/log/log-store.ts";
import type { CatalogStore } from "../../node/storage/types.ts";
import { ifMatch, remove } from "../catalog/support/fixture.ts";
import type { Violation } from "../simulator/checkers/violation.ts";
import { simulate } from "../simulator/scripted-world.ts";
import { hasSpareCatalog } from "../simulator/spares/metadata-files.ts";
import { register, registerMany } from "./support/clients.ts";
import { registerClient } from "./support/node-disk.ts";

/** Longer than any script may take, so code that waits for this timeout fails the test. */
const hourMs = 3_600_000;
const noQuorum = { code: "no-quorum" };

describe("replicated catalog: requests", () => {
  test("a command that no node could decode is refused by its proposer, and dropped by a leader that receives it", () =>
    simulate({}, async (world) => {
      const [leader, follower] = world.roles;
      const clientId = await register(leader);
      for (const { replicated } of [leader, follower])
        for (const tags of [["x".repeat(20_000)], Array(1200).fill("x".repeat(1000))]) {
          const removal = remove({ clientId, preconditions: ifMatch(...tags) });
          await assert.rejects(replicated.propose(removal), { code: "invalid-request" });
          assert.ok((await replicated.proposeAll([removal]))[0] instanceof DepositoError);
        }
      leader.replicated.receive(follower.id, { type: "proposals", proposals: [Buffer.from("nonsense")] });
      for (const node of world.nodes) await register(node);
    }));

  test("a proposal whose frame is lost is submitted again as soon as the leader reconnects", (t) =>
    simulate({}, async (world) => {
      const [leader, follower] = world.roles;
      const { timeline } = world.world;
      // Meanwhile the nodes report their start, which is a proposal too.
      for (const node of world.nodes) await register(node);
      const receive = leader.replicated.receive.bind(leader.replicated);
      let sent = 0;
      t.mock.method(leader.replicated, "receive", (...[from, frame]: Parameters<typeof receive>) => {
        if (frame.type !== "proposals" || sent++ > 0) receive(from, frame);
      });
      const registering = register(follower);
      await world.until("the frame is lost", () => sent === 1);
      const lostAtMs = timeline.nowMs;
      follower.replicated.peerConnected(leader.id);
      await registering;
      assert.ok(timeline.nowMs - lostAtMs < 500, "the proposal did not wait for its own retry");
    }));

  test("a sole voter lets a change wait 30 s for its disk", (t) =>
    simulate({ nodes: 1 }, async ({ roles: [node], world: { timeline } }) => {
      const persist = Reflect.get(LogStoreOnDisk.prototype, "persist");
      let stall = timeline.sleep(29_000);
      t.mock.method(
        LogStoreOnDisk.prototype,
        "persist",
        function (this: LogStoreOnDisk, ...args: Parameters<typeof persist>) {
          return stall.then(() => persist.apply(this, args));
        },
      );
      await node.replicated.propose(registerClient());
      stall = timeline.sleep(31_000);
      await assert.rejects(node.replicated.propose(registerClient()), /timed out after 30000 ms/);
    }));

  test("when the leader is partitioned the others continue, and it serves no read until it reconnects", () =>
    simulate({}, async (world) => {
      const [old, other] = world.roles;
      world.disconnect(old);
      const stale = assert.rejects(old.replicated.barrier(), noQuorum);
      const clientId = await register(other);
      await stale;
      world.reconnect(old);
      await world.ready();
      await old.replicated.barrier();
      assert.ok(readClient(old.replicated.catalog, clientId));
    }));
});

describe("replicated catalog: readiness", () => {
  test("a node that was added but never started does not keep other nodes from being ready", () =>
    simulate({ nodes: 1 }, async (world) => {
      const [node] = world.roles;
      const [self] = node.replicated.roster().members;
      const absent = { ...self, id: "n2" as NodeId, incarnation: newIncarnation(), peer: { host: "n2", port: 2 } };
      const outcome = await node.replicated.propose({ type: "add-member", member: absent as MemberInfo });
      assert.deepEqual(outcome, { type: "done" });
      await world.stop(node);
      await world.start(node);
      await world.ready();
    }));
});

describe("replicated catalog: stopping", () => {
  test("a leader hands over without an election timeout, also if one peer has stopped and another has reconnected", () =>
    simulate({}, async (world) => {
      const [leader, one, two] = world.roles;
      const { timeline, plan } = world.world;
      leader.replicated.peerRefused(one.id);
      leader.replicated.peerConnected(one.id);
      leader.replicated.peerRefused(two.id);
      const clientId = await register(leader);
      const startMs = timeline.nowMs;
      await leader.replicated.handOverLeadership(hourMs);
      assert.ok(timeline.nowMs - startMs < plan.raft.electionTimeoutMs);
      assert.notEqual(leader.replicated.raft().role, "leader");
      await leader.replicated.barrier();
      assert.ok(readClient(leader.replicated.catalog, clientId), "the node still serves reads");
    }));

  test("a leader whose majority has stopped skips the handover, and at once fails requests that need a majority", () =>
    simulate({ tuning: { quorumTimeoutMs: hourMs } }, async (world) => {
      const [{ replicated }, ...gone] = world.roles;
      for (const node of gone) world.disconnect(node);
      const waiting = [replicated.propose(registerClient()), replicated.barrier()];
      const rejections = waiting.map((each) => assert.rejects(each, noQuorum));
      const handedOver = replicated.handOverLeadership(hourMs);
      for (const { id } of gone) replicated.peerRefused(id);
      await Promise.all([handedOver, ...rejections]);
      await replicated.handOverLeadership(hourMs);
    }));

  test("stopping fails every pending request instead of leaving it to time out", () =>
    simulate({ tuning: { quorumTimeoutMs: hourMs } }, async (world) => {
      const [leader] = world.roles;
      world.disconnect(leader);
      const waiting = [leader.replicated.propose(registerClient()), leader.replicated.barrier()];
      await Promise.all([...waiting.map((each) => assert.rejects(each, noQuorum)), world.stop(leader)]);
    }));

  test("a lone node attempts no handover", () =>
    simulate({ nodes: 1 }, async ({ roles: [{ replicated }] }) => {
      await replicated.handOverLeadership(hourMs);
      assert.equal(replicated.raft().role, "leader");
    }));
});

test("replicated catalog: one that differs from the majority is detected by its digest and replaced only from a peer", (t) =>
  // With a short log the node would renew its spare, and find the damage by itself.
  simulate({ tuning: { keepEntries: 1024 } }, async (world) => {
    // The simulator would notice the difference before the nodes do.
    const fail = world.world.fail.bind(world.world);
    t.mock.method(
      world.world,
      "fail",
      (violation: Violation) => violation.check === "EqualCatalogs" || fail(violation),
    );
    const [leader, damaged, good] = world.roles;
    const clientId = await register(leader);
    await world.caughtUp(leader);
    const { disk } = damaged.machine;
    const hasSpare = () => disk.visibleFile(layoutOf(`/${damaged.id}`).spareCatalog) !== undefined;
    await world.until("the node has a spare", hasSpare);
    const before = [leader, damaged, good].map(({ replicated }) => replicated);
    const store = damaged.replicated.catalog as CatalogStore;
    const key = clientKey(clientId);
    // Change the label in one node's row, with a valid checksum, so that only the digest can detect it.
    const row = Buffer.from(store.get(key) ?? []).toString("latin1");
    await store.write([{ key, value: Buffer.from(row.replace("a client", "b client"), "latin1") }], { sync: true });
    // The digest is incremental: updating the row subtracts the old value as each node has it on disk.
    await leader.replicated.propose({ type: "rotate-secret", clientId, secretHash: "1".repeat(64) as Sha256, at: 2 });
    const registering = registerMany(leader, 20);
    // Poll often, so that the node cannot fetch a catalog first.
    while (damaged.isServing) await world.world.timeline.sleep(0.5);
    await world.abandon(damaged);
    await registering;
    assert.deepEqual([damaged.isServing, hasSpare()], [false, false], "its own spare is not trusted");
    world.reconnect(damaged);
    await world.until("the node has restarted", () => damaged.replicated !== before[1]);
    await world.ready();
    assert.equal(readClient(damaged.replicated.catalog, clientId)?.label, "a client");
    assert.ok(leader.replicated === before[0] && good.replicated === before[2], "one node does not outvote two");
  }));

test("replicated catalog: if that of every node is damaged, the cluster heals from the spares", () =>
  simulate({}, async (world) => {
    const [leader] = world.roles;
    const early = await register(leader);
    await registerMany(leader, 60);
    for (const { machine } of world.nodes) await world.until("there is a spare", () => hasSpareCatalog(machine));
    const late = await register(leader);
    for (const { id, machine } of world.nodes) {
      machine.crash("power-cut");
      const [catalog = ""] = machine.disk.levelDbsIn(`/${id}`, "catalog-");
      for (let row = 0; machine.disk.flip(catalog, row, row);) row += 1;
    }
    await world.start(...world.nodes);
    await world.ready();
    const fresh = await register(leader);
    for (const { id, machine, replicated } of world.nodes) {
      await replicated.barrier();
      assert.ok(!machine.disk.levelDbsIn(`/${id}`, "catalog-").includes(`/${id}/catalog-1`), "it was replaced");
      for (const clientId of [early, late, fresh]) assert.ok(readClient(replicated.catalog, clientId));
    }
  }));
