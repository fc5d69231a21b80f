import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../node/base/ids.ts";
import type { FileCommand } from "../../node/catalog/commands/command-types.ts";
import { parseFileName } from "../../node/catalog/model/names.ts";
import { readFile } from "../../node/catalog/tables/read-rows.ts";
import { clusterClock, withLaterTimestamps } from "../../node/consensus/cluster-clock.ts";
import { ann, deposit, edit, n1, n2, n3, nodes, refusal, remove, TestCatalog } from "../catalog/support/fixture.ts";
import { simulate } from "../simulator/scripted-world.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { nodeStatus } from "../support/node-status.ts";
import { register } from "./support/clients.ts";

const yearMs = 365 * 86_400_000;

/** The offset of the cluster clock from the clock of n1, given the other nodes' offsets from n1. */
function clusterClockOffset(others: ReadonlyMap<NodeId, number | undefined>): number {
  const clock = new ManualClock();
  const gossipOf = (node: NodeId) => {
    const ahead = node === n1 ? 0 : others.get(node);
    const wallMs = ahead === undefined ? undefined : clock.wallMs() + ahead;
    return {
      status: nodeStatus(node, { wallMs }),
      lastSeenWallMs: clock.wallMs(),
      alive: others.has(node) || node === n1,
    };
  };
  const members = nodes(others.size + 1).map((id) => ({ id })) as never;
  return clusterClock({ self: n1, cluster: { members: () => members }, gossipOf, clock }).wallMs() - clock.wallMs();
}

test("Rules: a leader whose clock is years ahead expires no file before the other nodes would", () => {
  assert.equal(
    clusterClockOffset(
      new Map([
        [n2, -yearMs],
        [n3, -yearMs + 5],
      ]),
    ),
    -yearMs + 5,
  );
  assert.equal(clusterClockOffset(new Map([[n2, -yearMs]])), -yearMs);
});

test("Rules: the leader's clock is used if one other clock is wrong, or the others are close or unreported", () => {
  assert.equal(
    clusterClockOffset(
      new Map([
        [n2, -yearMs],
        [n3, yearMs],
      ]),
    ),
    0,
  );
  assert.equal(
    clusterClockOffset(
      new Map([
        [n2, -900],
        [n3, -1000],
      ]),
    ),
    0,
  );
  assert.equal(
    clusterClockOffset(
      new Map([
        [n2, undefined],
        [n3, undefined],
      ]),
    ),
    0,
  );
  assert.equal(clusterClockOffset(new Map()), 0);
});

test("Rules: a clock that jumps years ahead is never used, not even before the next frame from a peer", () => {
  const clock = new ManualClock();
  const correctMs = clock.wallMs();
  const gossipOf = (node: NodeId) => {
    const wallMs = node === n1 ? clock.wallMs() : correctMs;
    return { status: nodeStatus(node, { wallMs }), lastSeenWallMs: wallMs, alive: true };
  };
  const agreed = clusterClock({
    self: n1,
    cluster: { members: () => nodes(3).map((id) => ({ id })) as never },
    gossipOf,
    clock,
  });
  assert.equal(agreed.wallMs(), correctMs);
  clock.wallMs = () => correctMs + yearMs;
  assert.equal(agreed.wallMs(), correctMs);
  clock.advance(1000);
  assert.equal(agreed.wallMs(), correctMs);
});

test("Clocks: a file that a node with a slow clock stamps gets the time of the other nodes, also in a batch", () =>
  simulate({}, async (world) => {
    const [node] = world.roles;
    const clientId = await register(node);
    const startMs = Math.min(...world.nodes.map(({ machine }) => machine.process?.clock.wallMs() ?? 0)) - 5000;
    const at = startMs - 40 * 86_400_000;
    // The files have no bytes, which the simulator would object to.
    node.machine.isDamaged = true;
    const inBatch = deposit("b", 2, [node.id], { clientId, name: "b", at }) as FileCommand;
    await node.replicated.propose(deposit("a", 1, [node.id], { clientId, name: "a", at }));
    await node.replicated.propose({ type: "batch", commands: [inBatch] });
    for (const name of ["a", "b"].map(parseFileName)) {
      const { createdAt = 0 } = readFile(node.replicated.catalog, clientId, name) ?? {};
      assert.ok(createdAt >= startMs, `${name} is ${startMs - createdAt} ms old`);
    }
  }));

test("Clocks: moving a timestamp forward expires neither a lock nor a file", () => {
  const catalog = new TestCatalog();
  const nowMs = 5000;
  const apply = (command: Parameters<TestCatalog["apply"]>[0]) => catalog.apply(withLaterTimestamps(command, yearMs));
  const locked = { retention: { mode: "compliance", until: nowMs + 1 } } as const;
  const shorter = { retention: { mode: "compliance", until: nowMs } } as const;
  catalog.deposited(deposit("one", 1, [n1], { attributes: locked }));
  for (const command of [
    remove({ at: nowMs, isPermanent: true }),
    edit({ at: nowMs, newName: parseFileName("moved") }),
    edit({ at: nowMs, attributes: shorter }),
  ])
    assert.equal(refusal(apply(command)), "forbidden");

  apply(deposit("one", 2, [n1], { at: nowMs, attributes: shorter }));
  apply(deposit("two", 3, [n1], { at: nowMs }));
  assert.deepEqual([catalog.holder(n1, 1), catalog.file()?.updatedAt], ["present", yearMs]);

  catalog.deposited(deposit("young", 4, [n1], { name: "young" }));
  catalog.apply({ type: "set-rules", clientId: ann, folder: "", removeAfterMs: 60_000 });
  assert.equal(refusal(apply(remove({ name: "young", at: nowMs, agesFrom: nowMs }))), "precondition-failed");
});
