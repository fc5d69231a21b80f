/** Whole nodes, one of which is slow. Time is virtual, so these tests may assert durations. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { defaultTuning } from "../../../node/consensus/options.ts";
import { stall } from "../../simulator/faults/slow-nodes.ts";
import { type ScriptedNode, type ScriptedWorld, simulate } from "../../simulator/scripted-world.ts";
import { grantOf } from "../../support/grants.ts";
import { chunksOf, noPreconditions } from "../../support/in-process-cluster.ts";

const options = { hasOneZone: true, tuning: defaultTuning };

/** Returns a function that deposits files through `node`, one every 100 ms, and returns how long each took. */
async function writerAt({ world: { timeline } }: ScriptedWorld, { service, replicated }: ScriptedNode) {
  const { client } = await service.registerClient("tests");
  let written = 0;
  return async (count: number, sizeBytes = 100): Promise<number[]> => {
    const tookMs: number[] = [];
    for (const end = written + count; written < end; written += 1) {
      const startedMs = timeline.nowMs;
      const { record } = await service.deposit({
        grant: grantOf(replicated.catalog, client.clientId),
        name: parseFileName(`f${written}`),
        body: chunksOf(Buffer.alloc(sizeBytes, written)),
        declaredBytes: sizeBytes,
        declaredSha256: undefined,
        metadata: {},
        preconditions: noPreconditions,
        expectsContinue: false,
        sendContinue: () => undefined,
      });
      assert.equal(record.holders.filter(({ state }) => state === "present").length, 2);
      tookMs.push(timeline.nowMs - startedMs);
      await timeline.sleep(100);
    }
    return tookMs;
  };
}

const slowIn = async ({ service }: ScriptedNode) =>
  (await service.clusterStatus()).problems.flatMap(({ code, subject }) => (code === "node-slow" ? subject : []));
const replicasOn = ({ replicated }: ScriptedNode, { id }: ScriptedNode) =>
  replicated.totals().nodes.get(id)?.present ?? 0;

const slowdowns: Record<string, (world: ScriptedWorld, node: ScriptedNode) => () => void> = {
  "stands still most of the time": ({ world }, { machine }) => stall(world, machine, 1900, 2000),
  "has a slow disk": (_, { machine: { disk } }) => {
    disk.slowDown(500);
    return () => disk.slowDown(1);
  },
  "is behind a link of 1 Mbit/s": ({ world }, { id }) => {
    world.hosts.links.throttle(id, 125);
    return () => world.hosts.links.throttle(id, undefined);
  },
};

for (const [how, slowDown] of Object.entries(slowdowns))
  test(`Slow nodes: a follower that ${how} holds up no write, is a problem, and returns by itself`, () =>
    simulate(options, async (world) => {
      const [leader, , follower] = world.roles;
      const write = await writerAt(world, leader);
      const sizeBytes = how.includes("link") ? 150_000 : 100;
      await write(10, sizeBytes);
      const heal = slowDown(world, follower);
      const tookMs = await write(130, sizeBytes);
      assert.ok(Math.max(...tookMs) < 600, tookMs.map(Math.round).join());
      assert.deepEqual(await slowIn(leader), [follower.id]);
      heal();
      await world.until("the problem has ended", async () => {
        await world.world.timeline.sleep(1000);
        return (await slowIn(leader)).length === 0;
      });
      const before = replicasOn(leader, follower);
      await write(30, sizeBytes);
      assert.ok(replicasOn(leader, follower) > before);
    }));

test("Slow nodes: a leader whose pauses are too short for an election hands over", () =>
  simulate(options, async (world) => {
    const [leader, follower] = world.roles;
    const write = await writerAt(world, follower);
    const { electionTimeoutMs } = leader.machine.config.raft;
    const { term } = leader.replicated.raft();
    const pauseMs = 0.45 * electionTimeoutMs;
    stall(world.world, leader.machine, pauseMs, 0.47 * electionTimeoutMs);
    await write(100);
    assert.notEqual(follower.replicated.raft().leader, leader.id);
    assert.equal(follower.replicated.raft().term > term, true);
    // No write waits for a pause, and most are quick. The simulated disks alone make a few take over half a pause.
    const tookMs = await write(20);
    assert.ok(Math.max(...tookMs) < pauseMs, tookMs.map(Math.round).join());
    assert.ok(tookMs.filter((each) => each < pauseMs / 2).length >= 15, tookMs.map(Math.round).join());
  }));

test("Slow nodes: when all disks become slow alike, no node is a problem, and the leader stays", () =>
  simulate(options, async (world) => {
    const [leader] = world.roles;
    const { term } = leader.replicated.raft();
    const write = await writerAt(world, leader);
    await write(10);
    for (const { machine } of world.nodes) machine.disk.slowDown(60);
    for (let round = 0; round < 10; round += 1) {
      await write(10);
      assert.deepEqual(await slowIn(leader), []);
    }
    assert.equal(leader.replicated.raft().term, term);
    assert.ok(world.nodes.every((node) => replicasOn(leader, node) > 30));
  }));
