import assert from "node:assert/strict";
import { test } from "node:test";
import { systemClock } from "../../../node/base/clock.ts";
import { TickLimiter } from "../../../node/base/flow/tick-limiter.ts";
import { grantTo } from "../../support/grants.ts";
import { chunksOf, InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";

const sizeBytes = 512 * 1024;
const bytes = someBytes(sizeBytes);
const cluster = await InProcessCluster.start({ nodes: 1 });

function deposit(name: string, body: AsyncIterable<Uint8Array>) {
  return cluster.deposit(0, name, someBytes(0), { body, declaredBytes: sizeBytes, replicas: 1 });
}

test("Deposit: only some of many concurrent large bodies are read at a time, and all succeed", async () => {
  const disk = Promise.withResolvers<void>();
  const full = Promise.withResolvers<void>();
  let writing = 0;
  cluster.onCall = async ({ type }) => {
    if (type !== "write") return;
    if (++writing === 64) full.resolve();
    await disk.promise;
  };
  const started = new Set<number>();
  async function* watched(at: number) {
    for await (const chunk of chunksOf(bytes)) {
      started.add(at);
      yield chunk;
    }
  }
  const deposits = Array.from({ length: 110 }, (_, at) => deposit(`many/${at}`, watched(at)));
  await full.promise;
  await cluster.settle();
  assert.ok(started.size < 100, `${started.size} of 110`);
  cluster.onCall = () => undefined;
  disk.resolve();
  const results = await Promise.all(deposits);
  assert.ok(results.every(({ outcome }) => outcome === "created"));
});

test("Deposit: the first of many concurrent large bodies finish long before the last are read", async () => {
  const count = 200;
  const [halfway, reads] = [Promise.withResolvers<void>(), new TickLimiter(systemClock)];
  let takenBytes = 0;
  // The whole body has arrived, and its chunks are read alternately with those of the other bodies.
  async function* throttled() {
    for await (const chunk of chunksOf(bytes)) {
      await reads.acquire();
      takenBytes += chunk.length;
      if (takenBytes > (count * sizeBytes) / 2) halfway.resolve();
      yield chunk;
    }
  }
  let finished = 0;
  const deposits = Array.from({ length: count }, async (_, at) => {
    const options = { body: throttled(), hasUnreadBytes: () => true, replicas: 1 };
    await cluster.deposit(0, `first/${at}`, bytes, options);
    finished += 1;
  });
  await halfway.promise;
  assert.ok(finished > count / 10, `${finished} of ${count} had finished`);
  await Promise.all(deposits);
});

test("Deposit: any number of stalled clients do not block other deposits", async () => {
  const more = Promise.withResolvers<void>();
  async function* slow() {
    yield bytes.subarray(0, 40_000);
    await more.promise;
    yield bytes.subarray(40_000);
  }
  const slowOnes = Array.from({ length: 100 }, (_, at) => deposit(`slow/${at}`, slow()));
  const { outcome } = await cluster.advanceUntilSettled(deposit("quick", chunksOf(bytes)));
  assert.equal(outcome, "created");
  more.resolve();
  await Promise.all(slowOnes);
});

for (const { kind, type, count, calls, bytesOfEach } of [
  { kind: "large", type: "commit", count: 64, calls: 64, bytesOfEach: 128 * 1024 },
  // They fill the memory budget, in batches of 4 MiB.
  { kind: "small", type: "store", count: 512, calls: 8, bytesOfEach: 64 * 1024 },
])
  test(`Deposit: a hung disk blocks only the ${kind} bodies that are being written to it`, async () => {
    const disk = Promise.withResolvers<void>();
    const full = Promise.withResolvers<void>();
    let waiting = 0;
    cluster.onCall = async (call) => {
      if (call.type !== type || waiting === calls) return;
      if (++waiting === calls) full.resolve();
      await disk.promise;
    };
    const each = bytes.subarray(0, bytesOfEach);
    const hanging = Array.from({ length: count }, (_, at) =>
      cluster.deposit(0, `${kind}/${at}`, each, { replicas: 1 }),
    );
    await full.promise;
    const { outcome } = await cluster.advanceUntilSettled(cluster.deposit(0, `${kind}/beside`, each, { replicas: 1 }));
    assert.equal(outcome, "created");
    disk.resolve();
    await Promise.all(hanging);
  });

test("Deposit: a client with one large body does not wait behind hundreds of another client's bodies", async () => {
  cluster.onCall = () => new Promise((resolve) => setImmediate(resolve));
  let finished = 0;
  const others = Array.from({ length: 300 }, (_, at) =>
    deposit(`crowd/${at}`, chunksOf(bytes)).then(() => {
      finished += 1;
    }),
  );
  const { client } = await cluster.node(0).service.registerClient("alone");
  await cluster.deposit(0, "alone", bytes, { grant: grantTo(client), replicas: 1 });
  assert.ok(finished < 150, `${finished} of 300 finished first`);
  await Promise.all(others);
});
