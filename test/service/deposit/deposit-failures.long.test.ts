import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import type { NodeId } from "../../../node/base/ids.ts";
import { chunksOf, InProcessCluster, minFreeBytes, someBytes } from "../../support/in-process-cluster.ts";
import { type HolderCall, unreachable } from "../../support/in-process-peers.ts";
import { examples } from "../../support/long-form.ts";
import { retainedBytes } from "../../support/retained-bytes.ts";
import { until } from "../../support/until.ts";

const megabyte = 1024 * 1024;
const cluster = await InProcessCluster.start({ nodes: 5 });
afterEach(() => {
  cluster.onCall = () => undefined;
  cluster.freeBytes.clear();
  for (const at of [0, 1, 2, 3, 4]) cluster.bringUp(at);
  for (const { replication } of cluster.nodes) replication.intercept = (_, propose) => propose();
});

/**
 * Fails the first remote call that matches `first`, and all later calls to its node. Returns a getter for that node.
 */
function dieAt(first: (call: HolderCall) => boolean): () => NodeId | undefined {
  let dead: NodeId | undefined;
  cluster.onCall = (call) => {
    if (dead === undefined && call.to !== call.from && first(call)) dead = call.to;
    if (call.to === dead) throw unreachable(call.to);
  };
  return () => dead;
}

for (let tenth = 0; tenth < 10; tenth += examples(9, 1)) {
  test(`Deposit: a holder that dies after ${tenth}/10 of the body costs one replica, not the deposit`, async () => {
    const bytes = someBytes(5 * megabyte);
    const name = `tenths/${tenth}`;
    const dead = dieAt(({ type, bytes: sent }) => type === "write" && sent >= (tenth * (bytes.length - megabyte)) / 10);
    const { record } = await cluster.deposit(0, name, bytes, { replicas: 3 });
    const died = dead();
    assert.ok(died);
    assert.equal(record.holders.filter(({ state }) => state === "present").length, 2);
    const missing = record.holders.filter(({ state }) => state === "missing").map(({ node }) => node);
    assert.equal(missing.length, 1);
    assert.ok(!missing.includes(died), "the missing replica is assigned to a live spare, not to the dead node");
    cluster.onCall = () => undefined;
    for (const at of [0, 1, 2]) assert.ok((await cluster.retrieve(at, name)).equals(bytes));
  });
}

for (const sizeBytes of [1000, megabyte]) {
  const step = sizeBytes > 65_536 ? "commit" : "store";
  test(`Deposit: ${sizeBytes} bytes are stored on two nodes if one of three copies fails at ${step}`, async () => {
    dieAt(({ type }) => type === step);
    const { record } = await cluster.deposit(0, `commit/${sizeBytes}`, someBytes(sizeBytes), { replicas: 3 });
    const states = record.holders.map(({ state }) => state).sort();
    assert.deepEqual(states, ["missing", "present", "present"]);
  });

  test(`Deposit: ${sizeBytes} bytes with too few durable copies after ${step} get another copy on a spare node`, async () => {
    const failed = new Set<NodeId>();
    cluster.onCall = ({ type, to }) => {
      if (type !== step || (!failed.has(to) && failed.size >= 2)) return;
      failed.add(to);
      throw unreachable(to);
    };
    const { record } = await cluster.deposit(0, `spare/${sizeBytes}`, someBytes(sizeBytes), { replicas: 3 });
    const present = record.holders.filter(({ state }) => state === "present").map(({ node }) => node);
    assert.equal(present.length, 2);
    assert.ok(present.every((node) => !failed.has(node)));
  });

  test(`Deposit: ${sizeBytes} bytes with no majority of copies after ${step} are refused, and nothing is kept`, async () => {
    const blobsBefore = await cluster.blobCount();
    cluster.onCall = ({ type, to }) => {
      if (to !== cluster.ids[0] && type !== "abort" && type !== "discard") throw unreachable(to);
    };
    await assert.rejects(cluster.deposit(0, `none/${sizeBytes}`, someBytes(sizeBytes), { replicas: 3 }), {
      code: "not-enough-nodes",
    });
    assert.equal(await cluster.blobCount(), blobsBefore);
  });

  test(`Deposit: ${sizeBytes} bytes that only one node could make durable are discarded there`, async () => {
    const blobsBefore = await cluster.blobCount();
    const kept = new Set<NodeId>();
    cluster.onCall = ({ type, to }) => {
      if (type === step && kept.size === 0) kept.add(to);
      else if ((type === step && !kept.has(to)) || type === "pull") throw unreachable(to);
    };
    await assert.rejects(cluster.deposit(0, `one/${sizeBytes}`, someBytes(sizeBytes), { replicas: 3 }), {
      code: "not-enough-nodes",
    });
    assert.equal(kept.size, 1);
    assert.equal(await cluster.blobCount(), blobsBefore);
  });

  test(`Deposit: the copies of ${sizeBytes} bytes are kept if the proposal times out, because it may still be committed`, async () => {
    const blobsBefore = await cluster.blobCount();
    cluster.node(0).replication.intercept = (_, propose) => {
      propose();
      throw new DepositoError("no-quorum", "the answer was lost");
    };
    const name = `unanswered/${sizeBytes}`;
    const bytes = someBytes(sizeBytes);
    await assert.rejects(cluster.deposit(0, name, bytes, { replicas: 3 }), { code: "no-quorum" });
    assert.equal(await cluster.blobCount(), blobsBefore + 3);
    assert.ok((await cluster.retrieve(1, name)).equals(bytes));
  });

  test(`Deposit: ${sizeBytes} bytes that a full holder refuses go to a spare node`, async () => {
    const full = new Set<NodeId>();
    cluster.onCall = ({ type, to }) => {
      if (type !== "open" && type !== "store") return;
      if (!full.has(to) && full.size === 2) return;
      full.add(to);
      throw new DepositoError("not-enough-space", "full");
    };
    const { record } = await cluster.deposit(0, `full/${sizeBytes}`, someBytes(sizeBytes), { replicas: 3 });
    assert.ok(record.holders.filter(({ state }) => state === "present").length >= 2);
  });

  test(`Deposit: ${sizeBytes} bytes fail with not-enough-space if every holder is full`, async () => {
    cluster.onCall = ({ type }) => {
      if (type === "open" || type === "store") throw new DepositoError("not-enough-space", "full");
    };
    await assert.rejects(cluster.deposit(0, `nowhere/${sizeBytes}`, someBytes(sizeBytes), { replicas: 3 }), {
      code: "not-enough-space",
    });
  });
}

test("Deposit: reading the body stops once all copies have failed", async () => {
  cluster.onCall = ({ type, bytes, to }) => {
    if (type === "write" && bytes >= megabyte) throw unreachable(to);
  };
  let sent = 0;
  async function* counted() {
    for await (const chunk of chunksOf(someBytes(8 * megabyte))) {
      sent += chunk.length;
      yield chunk;
    }
  }
  const deposit = cluster.deposit(0, "all-dead", someBytes(0), { body: counted(), declaredBytes: 8 * megabyte });
  await assert.rejects(deposit, { code: "not-enough-nodes" });
  assert.ok(sent <= 4 * megabyte, `${sent} bytes were read`);
});

test("Deposit: a failure is reported even while the client sends nothing", async () => {
  cluster.onCall = ({ type, to }) => {
    if (type === "write") throw unreachable(to);
  };
  const silence = Promise.withResolvers<void>();
  async function* silent() {
    yield someBytes(100_000);
    await silence.promise;
  }
  await assert.rejects(cluster.deposit(0, "silent", someBytes(0), { body: silent(), declaredBytes: 8 * megabyte }), {
    code: "not-enough-nodes",
  });
  silence.resolve();
});

test("Deposit: the slowest holder applies backpressure to the body", async () => {
  const stall = Promise.withResolvers<void>();
  const stalled = Promise.withResolvers<void>();
  let sent = 0;
  let slow: NodeId | undefined;
  cluster.onCall = async ({ type, to, bytes }) => {
    if (type !== "write" || bytes < megabyte || (slow !== undefined && slow !== to)) return;
    slow = to;
    stalled.resolve();
    await stall.promise;
    throw unreachable(to); // simulates the peer client's timeout
  };
  async function* counted() {
    for await (const chunk of chunksOf(someBytes(8 * megabyte))) {
      sent += chunk.length;
      yield chunk;
    }
  }
  const deposit = cluster.deposit(0, "stalled", someBytes(0), {
    body: counted(),
    declaredBytes: 8 * megabyte,
    replicas: 3,
  });
  await stalled.promise;
  await cluster.settle();
  assert.ok(sent <= 4 * megabyte, `${sent} bytes were read`);
  cluster.onCall = () => undefined;
  stall.resolve();
  const { record } = await deposit;
  assert.equal(record.blob.sizeBytes, 8 * megabyte);
});

test("Deposit: 3 replicas succeed with two of three nodes up, and the unreachable node's replica is missing", async () => {
  const three = await InProcessCluster.start({ nodes: 3 });
  three.takeDown(2);
  const { record } = await three.deposit(0, "two-of-three", someBytes(100), { replicas: 3 });
  assert.deepEqual(
    record.holders.filter(({ state }) => state === "missing").map(({ node }) => node),
    [three.ids[2]],
  );
  three.takeDown(1);
  const sendContinue = () => assert.fail("the body was requested");
  await assert.rejects(three.deposit(0, "one-of-three", someBytes(100), { replicas: 3, sendContinue }), {
    code: "not-enough-nodes",
  });
  await three.deposit(0, "one-replica", someBytes(100), { replicas: 1 });
});

test("Deposit: full nodes get no new replicas, and too few other nodes mean not-enough-space before the body is read", async () => {
  const [n1, n2, n3, n4, n5] = cluster.ids as [NodeId, NodeId, NodeId, NodeId, NodeId];
  for (const node of [n1, n2]) cluster.freeBytes.set(node, minFreeBytes + 500);
  const { record } = await cluster.deposit(0, "roomy", someBytes(1000), { replicas: 3 });
  assert.deepEqual(record.holders.map(({ node }) => node).sort(), [n3, n4, n5]);
  for (const node of [n3, n4]) cluster.freeBytes.set(node, 0);
  const sendContinue = () => assert.fail("the body was requested");
  await assert.rejects(cluster.deposit(0, "no-room", someBytes(1000), { replicas: 3, sendContinue }), {
    code: "not-enough-space",
  });
});

test("Deposit: an entry behind the collection fence is refused, and its copies are left to garbage collection", async () => {
  const blobsBefore = await cluster.blobCount();
  cluster.node(0).replication.intercept = async (command, propose) => {
    if (command.type !== "deposit") return propose();
    for (const { node, membershipEpoch, writeSequence } of command.copies) {
      await cluster
        .node(1)
        .replication.propose({ type: "collection-fence", node, membershipEpoch, upTo: writeSequence });
    }
    return propose();
  };
  await assert.rejects(cluster.deposit(0, "fenced", someBytes(100), { replicas: 2 }), { code: "not-enough-nodes" });
  await assert.rejects(cluster.record(0, "fenced"), { code: "file-not-found" });
  assert.equal(await cluster.blobCount(), blobsBefore + 2);
});

test("Deposit: a large file is streamed in constant memory", async () => {
  const sizeBytes = examples(80, 128) * megabyte;
  const chunk = someBytes(64 * 1024);
  let largest = 0;
  async function* stream() {
    for (let sent = 0; sent < sizeBytes; sent += chunk.length) {
      if (sent % (16 * megabyte) === 0) largest = Math.max(largest, retainedBytes());
      yield Buffer.from(chunk);
    }
  }
  const before = retainedBytes();
  await cluster.deposit(0, "flat", someBytes(0), { body: stream(), declaredBytes: sizeBytes, replicas: 2 });
  assert.ok(largest - before < 48 * megabyte, `${Math.round((largest - before) / megabyte)} MiB more at the peak`);
});

test("Deposit: when many clients disconnect at once, only a few deposits are aborted per event loop tick", async () => {
  const count = 20;
  const disconnected = Promise.withResolvers<void>();
  let sent = 0;
  async function* broken(): AsyncGenerator<Uint8Array> {
    yield someBytes(200_000);
    sent += 1;
    await disconnected.promise;
    throw new DepositoError("upload-aborted", "the client went away");
  }
  let tick = 0;
  let isOver = false;
  const next = (): void => {
    tick += 1;
    if (!isOver) setImmediate(next);
  };
  const abortsPerTick = new Map<number, number>();
  cluster.onCall = ({ type }) => {
    if (type === "abort") abortsPerTick.set(tick, (abortsPerTick.get(tick) ?? 0) + 1);
  };
  const deposits = Array.from({ length: count }, (_, at) =>
    cluster.deposit(0, `left/${at}`, new Uint8Array(), { replicas: 3, body: broken(), declaredBytes: 300_000 }),
  );
  const ended = Promise.all(deposits.map((each) => assert.rejects(each, { code: "upload-aborted" })));
  await until("every body has started", () => sent >= count);
  next();
  disconnected.resolve();
  await ended;
  isOver = true;
  const aborts = [...abortsPerTick.values()];
  // Each deposit is aborted on three nodes.
  assert.equal(
    aborts.reduce((sum, each) => sum + each),
    3 * count,
  );
  assert.ok(Math.max(...aborts) <= 12, `${aborts.join(", ")} per tick`);
});
