import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import type { NodeId } from "../../../node/base/ids.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { InProcessCluster, type InProcessClusterOptions, someBytes } from "../../support/in-process-cluster.ts";
import type { HolderCall } from "../../support/in-process-peers.ts";
import { until } from "../../support/until.ts";

const [small, large] = [someBytes(1000), someBytes(3_000_000)];
const holdersOf = ({ holders }: FileRecord) => holders.map(({ node, state }) => `${node} ${state}`).sort();

/** The first peer that gets a call which `isHeld` matches hangs in it, until `release`. */
async function withLatePeer(isHeld: (call: HolderCall) => boolean, options: Partial<InProcessClusterOptions> = {}) {
  const cluster = await InProcessCluster.start({ nodes: 3, noticesDelays: true, ...options });
  const released = Promise.withResolvers<void>();
  const reached = Promise.withResolvers<void>();
  const held: { late?: NodeId; others: NodeId[] } = { others: [] };
  cluster.onCall = (call) => {
    if (call.from === call.to || !isHeld(call) || (held.late ??= call.to) !== call.to) return undefined;
    held.others = cluster.ids.filter((id) => id !== call.to);
    reached.resolve();
    return released.promise;
  };
  /** Lets just enough time pass for the held call to be late, and returns the result of `request`. */
  const whileLate = async <Result>(request: Promise<Result>) => {
    await reached.promise;
    await cluster.settle();
    cluster.clock.advance(300);
    await cluster.settle();
    assert.ok(cluster.node(0).delays.lateness(held.late as NodeId) > 0);
    return await request;
  };
  return { cluster, held, whileLate, release: released.resolve };
}

const stages: readonly (readonly [string, Buffer, (call: HolderCall) => boolean])[] = [
  ["stores a small file", small, ({ type }) => type === "store"],
  ["opens a large file", large, ({ type }) => type === "open"],
  ["takes the bytes of a large file", large, ({ type, bytes }) => type === "write" && bytes > 0],
  ["syncs a large file", large, ({ type }) => type === "commit"],
];

for (const [stage, bytes, isHeld] of stages) {
  test(`Late nodes: a spare takes the place of a node that hangs while it ${stage}`, async () => {
    const { cluster, held, whileLate, release } = await withLatePeer(isHeld);
    const { record } = await whileLate(cluster.deposit(0, "file", bytes));
    assert.deepEqual(
      holdersOf(record),
      held.others.map((node) => `${node} present`),
    );
    const spare = held.others[1] as NodeId;
    assert.ok((await cluster.retrieve(cluster.ids.indexOf(spare), "file")).equals(bytes));
    cluster.calls.length = 0;
    for (let count = 0; count < 10; count += 1) await cluster.deposit(0, `next-${count}`, someBytes(10));
    assert.ok(
      cluster.calls.every(({ to }) => to !== held.late),
      "the next deposits avoid that node",
    );
    release();
    await cluster.settle();
  });

  for (const [why, options] of [
    ["every node must have a replica", { defaultReplicas: 3 }],
    ["no spare is in another zone", { zones: ["a", "a", "b"] }],
    ["no spare is on another machine", { nodes: 4, zones: ["a", "a", "a", "a"], hosts: ["one", "one", "two", "two"] }],
  ] as const) {
    test(`Late nodes: a deposit waits for a node that ${stage}, if ${why}`, async () => {
      const { cluster, held, whileLate, release } = await withLatePeer(isHeld, options);
      // The fourth node is full. It is only there to be compared with the late one.
      if ("nodes" in options) cluster.freeBytes.set(cluster.node(3).id, 0);
      let isDone = false;
      const deposit = cluster.deposit(0, "file", bytes).finally(() => (isDone = true));
      await whileLate(Promise.resolve());
      assert.equal(isDone, false);
      release();
      const holders = holdersOf((await deposit).record);
      assert.ok(holders.includes(`${held.late} present`) && holders.every((each) => each.endsWith("present")));
    });
  }

  test(`Late nodes: if the spare fails, a deposit gets its copy from the late node that ${stage}`, async () => {
    const { cluster, held, whileLate, release } = await withLatePeer(isHeld);
    const hold = cluster.onCall;
    cluster.onCall = (call) => {
      if (held.late === undefined || call.to !== held.others[1]) return hold(call);
      void cluster.settle().then(() => release());
      throw new DepositoError("peer-unreachable", "the spare is down");
    };
    const { record } = await whileLate(cluster.deposit(0, "file", bytes));
    assert.deepEqual(holdersOf(record), ["n1 present", `${held.late} present`]);
  });
}

test("Late nodes: a node that was late to open a file is used after all if another node refuses it", async () => {
  const setUp = await withLatePeer(({ type }) => type === "open", { nodes: 4, defaultReplicas: 3 });
  const { cluster, whileLate, release } = setUp;
  const hold = cluster.onCall;
  let full: NodeId | undefined;
  cluster.onCall = (call) => {
    if (call.from === call.to || (full ??= call.to) !== call.to) return hold(call);
    throw new DepositoError("not-enough-space", "the disk is full");
  };
  const deposit = cluster.deposit(0, "file", large);
  await whileLate(Promise.resolve());
  await until("the late node is asked again", () => cluster.calls.filter(({ type }) => type === "open").length > 4);
  release();
  const others = cluster.ids.filter((id) => id !== full);
  assert.deepEqual(
    holdersOf((await deposit).record),
    others.map((id) => `${id} present`),
  );
});

test("Late nodes: a deposit of the bytes that a file has already asks the other holder for them", async () => {
  const { cluster, whileLate, release } = await withLatePeer(({ type }) => type === "read");
  cluster.freeBytes.set(cluster.node(0).id, 0);
  await cluster.deposit(1, "file", small);
  assert.equal((await whileLate(cluster.deposit(0, "file", small))).outcome, "unchanged");
  release();
  await cluster.settle();
});

async function leavePingUnanswered(cluster: InProcessCluster, at: number) {
  void cluster.node(0).delays.time(cluster.node(at).id, "ping", new Promise(() => undefined));
  await cluster.pass(200);
}

test("Late nodes: a file with two replicas does not wait for one with three in the same batch", async () => {
  const { cluster, release } = await withLatePeer(({ type, to }) => type === "store" && to === "n3");
  await leavePingUnanswered(cluster, 2);
  const [three, two] = [cluster.deposit(0, "three", small, { replicas: 3 }), cluster.deposit(0, "two", small)];
  assert.deepEqual(holdersOf((await two).record), ["n1 present", "n2 present"]);
  release();
  assert.equal((await three).record.holders.length, 3);
});

test("Late nodes: a copy of a large file leaves out a holder that has just been late", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3, noticesDelays: true });
  cluster.freeBytes.set(cluster.node(1).id, 0);
  const { record: copySource } = await cluster.deposit(0, "source", large);
  cluster.freeBytes.clear();
  await leavePingUnanswered(cluster, 2);
  const { record } = await cluster.deposit(0, "copy", large, { reusable: { copySource } });
  assert.deepEqual(holdersOf(record), ["n1 present", "n2 present"]);
});

for (const [stage, bytes, isHeld] of [
  ["a small file", small, ({ type }: HolderCall) => type === "read"],
  ["the middle of a large file", large, ({ type }: HolderCall) => type === "read-more"],
] as const) {
  const storedOnPeers = async () => {
    const setUp = await withLatePeer(isHeld);
    setUp.cluster.freeBytes.set(setUp.cluster.node(0).id, 0);
    await setUp.cluster.deposit(1, "file", bytes);
    return setUp;
  };

  test(`Late nodes: another holder serves ${stage}, and is asked first from then on`, async () => {
    const { cluster, held, whileLate, release } = await storedOnPeers();
    assert.ok((await whileLate(cluster.retrieve(0, "file"))).equals(bytes));
    assert.ok(held.late);
    cluster.calls.length = 0;
    await cluster.retrieve(0, "file");
    assert.ok(cluster.calls.every(({ to }) => to !== held.late));
    release();
    await cluster.settle();
  });

  test(`Late nodes: a read of ${stage} returns to the late holder if the other fails`, async () => {
    const { cluster, held, whileLate, release } = await storedOnPeers();
    const hold = cluster.onCall;
    cluster.onCall = (call) => {
      if (held.late === undefined || call.to === held.late) return hold(call);
      release();
      throw new DepositoError("blob-damaged", "the other replica is damaged");
    };
    assert.ok((await whileLate(cluster.retrieve(0, "file"))).equals(bytes));
  });
}
