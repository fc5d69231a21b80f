import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { readReplica } from "../../../node/catalog/tables/read-rows.ts";
import { InProcessCluster, minFreeBytes, noPreconditions, someBytes } from "../../support/in-process-cluster.ts";
import { unreachable } from "../../support/in-process-peers.ts";

let cluster: InProcessCluster;
beforeEach(async (t) => {
  cluster = await InProcessCluster.start({ nodes: 3, reconciling: true }, t);
});

test("Reconcile: after the replica count is raised, the assigned nodes pull identical copies", async () => {
  const bytes = someBytes(300_000);
  await cluster.deposit(0, "raised", bytes, { replicas: 1 });
  await cluster.setReplicas("raised", 3);
  await cluster.untilReplicated("raised", 3);
  for (const at of [0, 1, 2]) {
    cluster.calls.length = 0;
    assert.ok((await cluster.retrieve(at, "raised")).equals(bytes));
    assert.deepEqual(
      cluster.calls.map(({ to }) => to),
      [cluster.node(at).id],
      "read from its own disk",
    );
  }
});

test("Reconcile: after the replica count is lowered, surplus replicas and their rows are deleted", async () => {
  await cluster.deposit(0, "lowered", someBytes(1000), { replicas: 3 });
  await cluster.setReplicas("lowered", 1);
  await cluster.untilReplicated("lowered", 1);
});

test("Reconcile: replaced and removed files leave nothing on any disk", async () => {
  await cluster.deposit(0, "gone", someBytes(100_000), { replicas: 3 });
  await cluster.deposit(0, "gone", someBytes(1000), { replicas: 2 });
  await cluster.untilReplicated("gone", 2);
  await cluster.node(1).service.remove(parseFileName("gone"), { ...noPreconditions, grant: cluster.grant });
  await cluster.until(async () => (await cluster.blobCount()) === 0, "empty disks");
});

test("Reconcile: the copies of a deposit that changed nothing are deleted", async () => {
  const bytes = someBytes(100_000);
  await cluster.deposit(0, "same", bytes, { replicas: 2 });
  await cluster.deposit(1, "same", bytes, { replicas: 2 });
  await cluster.until(async () => (await cluster.blobCount()) === 2, "two blobs");
});

test("Reconcile: a replica pending deletion stays readable briefly, for readers that already have its record", async () => {
  const bytes = someBytes(100_000);
  await cluster.deposit(0, "moment", bytes, { replicas: 2 });
  const retrieval = await cluster.node(0).service.retrieve(cluster.grant, parseFileName("moment"));
  await cluster.node(0).service.remove(parseFileName("moment"), { ...noPreconditions, grant: cluster.grant });
  cluster.clock.advance(1900);
  await cluster.settle();
  let got = 0;
  for await (const chunk of retrieval.read({ start: 0, end: bytes.length }, new AbortController().signal))
    got += chunk.length;
  assert.equal(got, bytes.length);
});

test("Reconcile: a node that was down during a deposit pulls its replica when it returns", async () => {
  cluster.takeDown(2);
  const bytes = someBytes(200_000);
  const { record } = await cluster.deposit(0, "returned", bytes, { replicas: 3 });
  assert.equal(record.holders.filter(({ state }) => state === "present").length, 2);
  cluster.bringUp(2);
  await cluster.untilReplicated("returned", 3);
});

test("Reconcile: a missing replica is pulled from another holder if the first source fails mid-transfer", async () => {
  const bytes = someBytes(2_000_000);
  const { record } = await cluster.deposit(0, "source", bytes, { replicas: 2 });
  const sources: string[] = [];
  cluster.onCall = ({ type, to, from }) => {
    if (type !== "read" || to === from) return;
    sources.push(to);
    if (sources.length === 1) cluster.readFailureOffsets.set(to, 1_500_000);
  };
  await cluster.setReplicas("source", 3);
  await cluster.untilReplicated("source", 3);
  assert.equal(new Set(sources.slice(0, 2)).size, 2);
  assert.deepEqual(sources.slice(0, 2).sort(), record.holders.map(({ node }) => node).sort());
});

test("Reconcile: a pull retries while every source is unreachable, and succeeds when one returns", async () => {
  await cluster.deposit(0, "patient", someBytes(1000), { replicas: 1 });
  let attempts = 0;
  let isOut = true;
  cluster.onCall = ({ type, from, to }) => {
    if (type !== "read" || from === to || !isOut) return;
    attempts += 1;
    throw unreachable(to);
  };
  await cluster.setReplicas("patient", 3);
  await cluster.until(() => attempts >= 6, "six attempts");
  isOut = false;
  await cluster.untilReplicated("patient", 3);
});

test("Reconcile: a pull stops retrying if no reachable node has the file, and resumes when a node returns", async () => {
  const { record } = await cluster.deposit(2, "only", someBytes(1000), { replicas: 1 });
  assert.equal(record.holders[0]?.node, cluster.ids[2]);
  cluster.takeDown(2);
  cluster.calls.length = 0;
  await cluster.setReplicas("only", 3);
  for (let second = 0; second < 1200; second++) {
    cluster.clock.advance(1000);
    await cluster.settle();
  }
  const asked = cluster.calls.filter(({ type }) => type === "read").length;
  assert.ok(asked > 0 && asked <= 8, `each node tries itself and the other node once or twice: ${asked}`);
  cluster.bringUp(2);
  await cluster.untilReplicated("only", 3);
});

test("Reconcile: a large replica that no node can serve does not use up the rate limit of other pulls", async () => {
  cluster = await InProcessCluster.start({ nodes: 3, reconciling: true, repair: { maxMiBPerSecond: 0.001 } });
  const { record } = await cluster.deposit(0, "large", someBytes(3_000_000), { replicas: 1 });
  await cluster.deposit(1, "small", someBytes(100), { replicas: 1 });
  let attempts = 0;
  cluster.onCall = ({ type, from, to }) => {
    if (type !== "read" || from === to || to !== record.holders[0]?.node) return;
    attempts += 1;
    throw unreachable(to);
  };
  await cluster.setReplicas("large", 3);
  await cluster.until(() => attempts >= 2, "an attempt on each node");
  const startMs = cluster.clock.monotonicMs();
  await cluster.setReplicas("small", 3);
  await cluster.untilReplicated("small", 3);
  const tookMs = cluster.clock.monotonicMs() - startMs;
  assert.ok(tookMs < 2_000_000, `${tookMs} ms: charging one attempt at the large replica would cost 2,861 s`);
});

/** Makes the first node that pulls fail for lack of space until `empty` is called. `node` is that node. */
function firstPullerIsFull() {
  const found: { node: string | undefined; attempts: number; empty: () => void } = {
    node: undefined,
    attempts: 0,
    empty: () => {
      cluster.onCall = () => undefined;
    },
  };
  cluster.onCall = ({ type, from, to }) => {
    if (type !== "pull" || from !== to || to !== (found.node ?? to)) return;
    found.node = to;
    found.attempts += 1;
    throw new DepositoError("not-enough-space", "the disk is full");
  };
  return found;
}

test("Reconcile: a node without space for a replica reassigns it to another node, which pulls it", async () => {
  await cluster.deposit(0, "roomless", someBytes(300_000), { replicas: 1 });
  const full = firstPullerIsFull();
  await cluster.setReplicas("roomless", 2);
  await cluster.untilReplicated("roomless", 2);
  const { holders } = await cluster.record(0, "roomless");
  assert.ok(!holders.some(({ node }) => node === full.node));
  assert.equal(full.attempts, 2, "one retry, in case the space was only reserved by transfers in flight");
});

test("Reconcile: a replica is not reassigned to a node that it would take below the low-water mark", async () => {
  const { record } = await cluster.deposit(0, "marked", someBytes(300_000), { replicas: 1 });
  const full = firstPullerIsFull();
  await cluster.setReplicas("marked", 2);
  await cluster.until(() => full.node !== undefined, "an attempt");
  const holders = [full.node, record.holders[0]?.node];
  for (const id of cluster.ids) if (!holders.includes(id)) cluster.freeBytes.set(id, minFreeBytes + 200_000);
  await cluster.until(() => full.attempts >= 4, "four attempts");
  const asked = (await cluster.record(0, "marked")).holders.filter(({ state }) => state === "missing");
  assert.deepEqual(
    asked.map(({ node }) => node),
    [full.node],
  );
});

test("Reconcile: if no other node can take a replica, it is pulled as soon as space is available", async () => {
  await cluster.deposit(0, "crowded", someBytes(300_000), { replicas: 1 });
  const full = firstPullerIsFull();
  await cluster.setReplicas("crowded", 3);
  await cluster.until(() => full.attempts >= 2, "two attempts");
  assert.equal((await cluster.record(0, "crowded")).holders.length, 3);
  full.empty();
  await cluster.untilReplicated("crowded", 3);
});

test("Reconcile: a replica that fits on no disk does not keep a smaller one from a node with space for it", async () => {
  await cluster.deposit(0, "large", someBytes(300_000), { replicas: 1 });
  const { record } = await cluster.deposit(0, "small", someBytes(10_000), { replicas: 1 });
  cluster.onCall = ({ type, to }) => {
    if (type === "pull") throw unreachable(to);
  };
  await cluster.setReplicas("large", 3);
  await cluster.setReplicas("small", 2);
  const { holders } = await cluster.record(0, "small");
  const full = holders.find(({ state }) => state === "missing")?.node;
  for (const id of cluster.ids)
    if (id !== record.holders[0]?.node) cluster.freeBytes.set(id, minFreeBytes + (id === full ? 100 : 200_000));
  cluster.onCall = () => undefined;
  await cluster.untilReplicated("small", 2);
});

test("Reconcile: pulls are spread over the holders", async () => {
  const names = Array.from({ length: 30 }, (_, at) => `spread/${at}`);
  for (const name of names) await cluster.deposit(0, name, someBytes(500), { replicas: 2 });
  const servedBy = new Map<string, number>();
  cluster.onCall = ({ type, from, to }) => {
    if (type === "read" && from !== to) servedBy.set(to, (servedBy.get(to) ?? 0) + 1);
  };
  for (const name of names) await cluster.setReplicas(name, 3);
  for (const name of names) await cluster.untilReplicated(name, 3);
  const maxServed = Math.max(...servedBy.values());
  assert.ok(maxServed < 25, `one served ${maxServed} of ${names.length}`);
});

test("Reconcile: failing pulls back off", async () => {
  await cluster.deposit(0, "rare", someBytes(1000), { replicas: 1 });
  const triedAtMs: number[] = [];
  cluster.onCall = ({ type, from, to }) => {
    if (type !== "pull" || from !== to) return;
    triedAtMs.push(cluster.clock.monotonicMs());
    throw unreachable(to);
  };
  await cluster.setReplicas("rare", 2);
  await cluster.until(() => triedAtMs.length >= 6, "six attempts");
  const gaps = triedAtMs.slice(1, 6).map((atMs, at) => atMs - (triedAtMs[at] ?? 0));
  assert.ok((gaps[0] ?? 0) <= 1000 && (gaps[4] ?? 0) >= 4000, `gaps ${gaps.join(", ")}`);
});

test("Reconcile: a report whose proposal fails is retried until it is committed", async () => {
  await cluster.deposit(0, "unlucky", someBytes(1000), { replicas: 1 });
  let lost = 0;
  for (const { replication } of cluster.nodes) {
    replication.intercept = (command, propose) => {
      if (command.type !== "report-replicas" || lost >= 4) return propose();
      lost += 1;
      if (lost % 2 === 0) propose(); // committed, but the response is lost
      throw new DepositoError("no-quorum", "no answer");
    };
  }
  await cluster.setReplicas("unlucky", 3);
  await cluster.untilReplicated("unlucky", 3);
  assert.equal(lost, 4);
});

test("Reconcile: rapid changes of the replica count converge on the last one", async () => {
  const bytes = someBytes(50_000);
  await cluster.deposit(0, "restless", bytes, { replicas: 1 });
  for (const replicas of [3, 1, 2, 3, 1, 3, 2]) {
    await cluster.setReplicas("restless", replicas);
    cluster.clock.advance(700);
    await cluster.settle();
  }
  await cluster.untilReplicated("restless", 2);
  for (const at of [0, 1, 2]) assert.ok((await cluster.retrieve(at, "restless")).equals(bytes));
});

test("Reconcile: a blob is never pulled and deleted at once", async () => {
  const inFlight = new Map<string, number>();
  let clashes = 0;
  const hold = Promise.withResolvers<void>();
  await cluster.deposit(0, "clash", someBytes(1000), { replicas: 1 });
  cluster.onCall = async ({ type, to, from }) => {
    if (to !== from || (type !== "pull" && type !== "discard")) return;
    if (type === "discard" && (inFlight.get(to) ?? 0) > 0) clashes += 1;
    if (type !== "pull") return;
    inFlight.set(to, (inFlight.get(to) ?? 0) + 1);
    await hold.promise;
    inFlight.set(to, (inFlight.get(to) ?? 0) - 1);
  };
  await cluster.setReplicas("clash", 3);
  await cluster.until(() => inFlight.size === 2, "two pulls in flight");
  await cluster.setReplicas("clash", 1);
  cluster.clock.advance(10_000);
  await cluster.settle();
  hold.resolve();
  await cluster.untilReplicated("clash", 1);
  assert.equal(clashes, 0);
});

test("Reconcile: a replica that is needed again while it is being deleted is pulled only after the deletion", async () => {
  const deleting = Promise.withResolvers<void>();
  const hold = Promise.withResolvers<void>();
  const isPull = ({ type, from, to }: { type: string; from: string; to: string }) => type === "pull" && from === to;
  const bytes = someBytes(1000);
  await cluster.deposit(0, "again", bytes, { replicas: 3 });
  await cluster.setReplicas("again", 2);
  cluster.onCall = async ({ type }) => {
    if (type !== "discard") return;
    deleting.resolve();
    await hold.promise;
  };
  cluster.clock.advance(2000);
  await deleting.promise;
  cluster.calls.length = 0;
  await cluster.setReplicas("again", 3);
  await cluster.settle();
  assert.equal(cluster.calls.some(isPull), false);
  hold.resolve();
  await cluster.untilReplicated("again", 3);
  assert.equal(cluster.calls.some(isPull), true);
});

test("Reconcile: a replica that becomes surplus during a failing pull is dropped when the pull is retried", async () => {
  cluster.clock.advance(1); // run the first scan early, so that it cannot find the row under test
  await cluster.deposit(0, "hopeless", someBytes(1000), { replicas: 1 });
  const pulling = Promise.withResolvers<void>();
  const hold = Promise.withResolvers<void>();
  cluster.onCall = async ({ type, from, to }) => {
    if (type !== "pull" || from !== to) return;
    pulling.resolve();
    await hold.promise;
    throw unreachable(to);
  };
  await cluster.setReplicas("hopeless", 2);
  await pulling.promise;
  await cluster.setReplicas("hopeless", 1);
  cluster.clock.advance(2000); // the deletion is due, but the pull is still in flight
  hold.resolve();
  const startMs = cluster.clock.monotonicMs();
  const { blob } = await cluster.record(0, "hopeless");
  const rows = () => cluster.ids.filter((id) => readReplica(cluster.node(0).replication.catalog, id, blob.blobId));
  await cluster.until(() => rows().length === 1, "the pending deletion is gone");
  assert.ok(cluster.clock.monotonicMs() - startMs < 20_000, "before the next scan");
});

test("Reconcile: a pull that finishes after its file was replaced leaves no blob", async () => {
  const hold = Promise.withResolvers<void>();
  const pulling = Promise.withResolvers<void>();
  await cluster.deposit(0, "late", someBytes(1000), { replicas: 1 });
  cluster.onCall = async ({ type, to, from }) => {
    if (type !== "pull" || to !== from) return;
    pulling.resolve();
    await hold.promise;
  };
  await cluster.setReplicas("late", 2);
  await pulling.promise;
  cluster.onCall = () => undefined;
  await cluster.deposit(0, "late", someBytes(20), { replicas: 1 });
  hold.resolve();
  await cluster.untilReplicated("late", 1);
  await cluster.until(async () => (await cluster.blobCount()) === 1, "one blob");
});

test("Reconcile: the scan finds tasks from before the start", async () => {
  const idle = await InProcessCluster.start({ nodes: 3 });
  const names = Array.from({ length: 6 }, (_, at) => `old/${at}`);
  for (const name of names) {
    await idle.deposit(0, name, someBytes(100), { replicas: 1 });
    await idle.deposit(0, name, someBytes(101), { replicas: 3 });
  }
  for (const { service } of idle.nodes) service.start();
  for (const name of names) await idle.untilReplicated(name, 3);
  await idle.until(async () => (await idle.blobCount()) === 18, "18 blobs");
});

test("Reconcile: reports are batched into few commands", async () => {
  const names = Array.from({ length: 25 }, (_, at) => `many/${at}`);
  await Promise.all(names.map((name) => cluster.deposit(0, name, someBytes(10), { replicas: 3 })));
  for (const { replication } of cluster.nodes) replication.proposed.length = 0;
  for (let at = 0; at < 25; at++) {
    await cluster.node(0).service.remove(parseFileName(`many/${at}`), { ...noPreconditions, grant: cluster.grant });
  }
  await cluster.until(async () => (await cluster.blobCount()) === 0, "empty disks");
  for (const { replication } of cluster.nodes) {
    const reports = replication.proposed.filter(({ type }) => type === "report-replicas");
    assert.ok(reports.length <= 3, `${reports.length} commands for 25 replicas`);
  }
});

test("Reconcile: pulls continue while earlier reports wait to be committed", async () => {
  const names = Array.from({ length: 12 }, (_, at) => `piled/${at}`);
  for (const name of names) await cluster.deposit(0, name, someBytes(4 * 1024 * 1024), { replicas: 1 });
  for (const { replication } of cluster.nodes)
    replication.intercept = (command, propose) => {
      if (command.type === "report-replicas") throw new DepositoError("no-quorum", "no majority");
      return propose();
    };
  for (const name of names) await cluster.setReplicas(name, 3);
  const made = async () => (await Promise.all(cluster.ids.map((_, at) => cluster.blobsOn(at)))).flat();
  await cluster.until(async () => (await made()).length === 3 * names.length, "all replicas are on all disks");
});

test("Reconcile: closing waits for the work in flight", async () => {
  const hold = Promise.withResolvers<void>();
  const pulling = Promise.withResolvers<void>();
  await cluster.deposit(0, "closing", someBytes(1000), { replicas: 1 });
  cluster.onCall = async ({ type, from, to }) => {
    if (type !== "pull" || from !== to) return;
    pulling.resolve();
    await hold.promise;
  };
  const { holders } = await cluster.setReplicas("closing", 2);
  await pulling.promise;
  const missing = holders.find(({ state }) => state === "missing")?.node ?? assert.fail("nothing is missing");
  const { service } = cluster.node(cluster.ids.indexOf(missing));
  let isClosed = false;
  const closing = service.close().then(() => {
    isClosed = true;
  });
  await cluster.settle();
  assert.equal(isClosed, false);
  hold.resolve();
  await closing;
});
