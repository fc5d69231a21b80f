import assert from "node:assert/strict";
import { test } from "node:test";
import { ByteThrottle } from "../../../node/base/flow/byte-throttle.ts";
import { type PullPriority, pullLanes } from "../../../node/maintenance/holder/pull-priority-queue.ts";
import { maxPullWeight, PullRateLimiter, PullScheduler } from "../../../node/maintenance/holder/pull-scheduler.ts";
import { ManualClock } from "../../support/manual-clock.ts";

const mebibyte = 1024 * 1024;
const small: PullPriority = { lane: "repair", copies: 1, bytes: 1000 };

interface Controlled {
  readonly width: number;
  readonly maxWaiting: number;
  readonly maxMiBPerSecond?: number;
  readonly besideClients?: () => boolean;
}

/** A scheduler whose work finishes when the test says so. */
function controlled({
  width,
  maxWaiting,
  maxMiBPerSecond = 1000,
  besideClients: hasClientTraffic = () => false,
}: Controlled) {
  const clock = new ManualClock();
  const started: string[] = [];
  const running = new Map<string, PromiseWithResolvers<number | undefined>>();
  const moved = new Map<string, () => void>();
  const fatal: unknown[] = [];
  const givenWay: number[] = [];
  const pulls = new PullScheduler<string>({
    maxWaiting,
    maxWeight: () => width,
    hasClientTraffic,
    rates: new PullRateLimiter(clock, maxMiBPerSecond),
    clock,
    onEvicted: () => givenWay.push(pulls.waitingIn("repair")),
    work: (key, _rank, hasMoved) => {
      started.push(key);
      moved.set(key, hasMoved);
      const end = Promise.withResolvers<number | undefined>();
      running.set(key, end);
      return end.promise;
    },
    onFatal: (error) => fatal.push(error),
  });
  const end = async (key: string, againMs?: number) => {
    running.get(key)?.resolve(againMs);
    await new Promise((resolve) => setImmediate(resolve));
  };
  const fail = async (key: string, error: Error) => {
    running.get(key)?.reject(error);
    await new Promise((resolve) => setImmediate(resolve));
  };
  const queue = { add: (key: string, rank = small) => pulls.add(key, rank), close: () => pulls.close() };
  return { clock, started, queue, end, fail, fatal, givenWay, move: (key: string) => moved.get(key)?.() };
}

test("Pull queue: runs keys in FIFO order, up to its concurrency limit", async () => {
  const { queue, started, end } = controlled({ width: 2, maxWaiting: 10 });
  for (const key of ["a", "b", "c", "d"]) queue.add(key);
  assert.deepEqual(started, ["a", "b"]);
  await end("b");
  assert.deepEqual(started, ["a", "b", "c"]);
});

test("Pull queue: a key that is added while in flight runs once more afterwards, never concurrently", async () => {
  const { queue, started, end } = controlled({ width: 2, maxWaiting: 10 });
  queue.add("a");
  queue.add("a");
  queue.add("a");
  assert.deepEqual(started, ["a"]);
  await end("a");
  assert.deepEqual(started, ["a", "a"]);
  await end("a");
  assert.deepEqual(started, ["a", "a"]);
});

test("Pull queue: a key is retried after the delay that its work returns, or at once if it is added again", async () => {
  const { queue, started, end, clock } = controlled({ width: 1, maxWaiting: 10 });
  queue.add("a");
  await end("a", 500);
  clock.advance(499);
  assert.deepEqual(started, ["a"]);
  clock.advance(1);
  assert.deepEqual(started, ["a", "a"]);
  await end("a", 500);
  queue.add("a");
  assert.deepEqual(started, ["a", "a", "a"]);
  await end("a");
  clock.advance(1000);
  assert.equal(started.length, 3);
});

test("Pull queue: a full queue refuses new keys, but accepts known ones", () => {
  const { queue } = controlled({ width: 1, maxWaiting: 2 });
  assert.deepEqual(
    ["a", "b", "c", "d", "b", "a"].map((key) => queue.add(key)),
    [true, true, true, false, true, true],
  );
});

test("Pull queue: work that rejects is reported and does not stop the rest", async () => {
  const { queue, started, fail, fatal } = controlled({ width: 1, maxWaiting: 2 });
  queue.add("a");
  queue.add("b");
  const bug = new Error("bug");
  await fail("a", bug);
  assert.deepEqual(fatal, [bug]);
  assert.deepEqual(started, ["a", "b"]);
});

test("Pull queue: closing waits for the work in flight, and starts no more", async () => {
  const { queue, started, end, clock } = controlled({ width: 1, maxWaiting: 5 });
  queue.add("a");
  queue.add("b");
  let isClosed = false;
  const closing = queue.close().then(() => {
    isClosed = true;
  });
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(isClosed, false);
  await end("a", 100);
  await closing;
  clock.advance(1000);
  assert.equal(queue.add("c"), false);
  assert.deepEqual(started, ["a"]);
});

test("Pull queue: runs many small pulls concurrently, but only a few large ones", () => {
  const many = controlled({ width: 64, maxWaiting: 1000 });
  for (let at = 0; at < 100; at++) many.queue.add(`small/${at}`);
  assert.equal(many.started.length, 64);
  const few = controlled({ width: 4 * maxPullWeight, maxWaiting: 1000, maxMiBPerSecond: 1_000_000 });
  for (let at = 0; at < 100; at++) few.queue.add(`large/${at}`, { ...small, bytes: 1000 * mebibyte });
  assert.equal(few.started.length, 4);
});

test("Pull queue: a pull that is only waiting to report its replica frees its slot, but its key stays in flight", async () => {
  const { queue, started, end, move } = controlled({ width: 1, maxWaiting: 10 });
  for (const key of ["a", "b", "c"]) queue.add(key);
  move("a");
  move("a");
  assert.deepEqual(started, ["a", "b"]);
  queue.add("a");
  await end("b");
  assert.deepEqual(started, ["a", "b", "c"]);
  await end("a");
  assert.deepEqual(started, ["a", "b", "c"], "one at a time");
  await end("c");
  assert.deepEqual(started, ["a", "b", "c", "a"]);
});

test("Pull queue: during client traffic, pulls run in batches, each followed by a pause as long as the batch took", async () => {
  const { queue, started, end, move, clock } = controlled({ width: 2, maxWaiting: 10, besideClients: () => true });
  for (const key of ["a", "b", "c", "d", "e"]) queue.add(key);
  assert.deepEqual(started, ["a"], "the first does not wait");
  clock.advance(30);
  move("a");
  clock.advance(29);
  await end("a");
  assert.deepEqual(started, ["a"]);
  clock.advance(1);
  assert.deepEqual(started, ["a", "b", "c"]);
  clock.advance(100);
  await end("b");
  assert.deepEqual(started, ["a", "b", "c"], "the next batch waits for this one");
  clock.advance(100);
  await end("c");
  clock.advance(199);
  assert.deepEqual(started, ["a", "b", "c"]);
  clock.advance(1);
  assert.deepEqual(started, ["a", "b", "c", "d", "e"]);
});

test("Pull queue: after a pull that took minutes, the pause is at most half a second", async () => {
  const { queue, started, end, clock } = controlled({ width: 1, maxWaiting: 10, besideClients: () => true });
  for (const key of ["a", "b"]) queue.add(key);
  clock.advance(120_000);
  await end("a");
  clock.advance(500);
  assert.deepEqual(started, ["a", "b"]);
});

test("Pull queue: does not pause once client traffic has stopped", async () => {
  let hasTraffic = true;
  const { queue, started, end, clock } = controlled({ width: 1, maxWaiting: 10, besideClients: () => hasTraffic });
  for (const key of ["a", "b", "c"]) queue.add(key);
  clock.advance(400);
  await end("a");
  assert.deepEqual(started, ["a"]);
  hasTraffic = false;
  clock.advance(400);
  await end("b");
  assert.deepEqual(started, ["a", "b", "c"]);
});

test("Pull queue: a pull that the rate limit delays starts no batch, and so causes no pause", async () => {
  const { queue, started, end, clock } = controlled({
    width: 2 * maxPullWeight,
    maxWaiting: 10,
    maxMiBPerSecond: 4,
    besideClients: () => true,
  });
  queue.add("change/1", { lane: "change", copies: 2, bytes: 4 * mebibyte });
  await end("change/1");
  queue.add("change/2", { lane: "change", copies: 2, bytes: 4 * mebibyte });
  clock.advance(1500);
  assert.deepEqual(started, ["change/1"]);
  queue.add("repair", small);
  assert.deepEqual(started, ["change/1", "repair"]);
});

test("Pull queue: at most 2048 pulls wait to report their replicas", async () => {
  const { queue, started, end, move } = controlled({ width: 1, maxWaiting: 10_000, maxMiBPerSecond: 1_000_000 });
  for (let at = 0; at < 5000; at++) queue.add(`${at}`);
  for (let at = 0; at < started.length; at++) move(started[at] ?? "");
  assert.equal(started.length, 2048);
  await end("7");
  assert.equal(started.length, 2049);
});

test("Pull queue: repair may use the full rate limit, replica count changes half, and rebalancing a quarter", async () => {
  const seconds = 60;
  for (const [lane, limit] of [
    ["repair", 4],
    ["change", 2],
    ["rebalance", 1],
  ] as const) {
    const { queue, started, end, clock } = controlled({ width: 1, maxWaiting: 1000, maxMiBPerSecond: 4 });
    for (let at = 0; at < 500; at++) queue.add(`${at}`, { lane, copies: 1, bytes: mebibyte });
    for (let ms = 0; ms < seconds * 1000; ms += 50) {
      const last = started.at(-1);
      if (last !== undefined) await end(last);
      clock.advance(50);
    }
    const MiBPerSecond = started.length / seconds;
    assert.ok(MiBPerSecond > 0.95 * limit && MiBPerSecond < 1.05 * limit, `${lane}: ${MiBPerSecond} MiB/s`);
  }
});

test("Pull queue: all lanes together stay within the rate limit, and changes and rebalancing within their shares", async () => {
  const seconds = 100;
  const { queue, started, end, clock } = controlled({ width: 1, maxWaiting: 3000, maxMiBPerSecond: 4 });
  for (let at = 0; at < 1000; at++)
    for (const lane of pullLanes) queue.add(`${lane}/${at}`, { lane, copies: 1, bytes: mebibyte });
  for (let ms = 0; ms < seconds * 1000; ms += 50) {
    const last = started.at(-1);
    if (last !== undefined) await end(last);
    clock.advance(50);
  }
  const madeIn = (lane: string) => started.filter((key) => key.startsWith(`${lane}/`)).length / seconds;
  const all = started.length / seconds;
  assert.ok(all > 0.95 * 4 && all < 1.05 * 4, `${all} MiB/s in total`);
  assert.ok(madeIn("change") < 2.1 && madeIn("rebalance") < 1.05, `${madeIn("change")}, ${madeIn("rebalance")}`);
});

test("Pull queue: a rate-limited replica count change does not delay a repair", async () => {
  const { queue, started, clock } = controlled({ width: 10 * maxPullWeight, maxWaiting: 10, maxMiBPerSecond: 4 });
  queue.add("change/1", { lane: "change", copies: 2, bytes: 4 * mebibyte });
  queue.add("change/2", { lane: "change", copies: 2, bytes: 4 * mebibyte });
  clock.advance(1000);
  assert.deepEqual(started, ["change/1"]);
  queue.add("repair", small);
  assert.deepEqual(started, ["change/1", "repair"]);
  clock.advance(1000);
  assert.deepEqual(started, ["change/1", "repair", "change/2"]);
});

test("Pull queue: rate-limited rebalancing does not delay a repair", async () => {
  const { queue, started, clock } = controlled({ width: 10 * maxPullWeight, maxWaiting: 10, maxMiBPerSecond: 4 });
  queue.add("move/1", { lane: "rebalance", copies: 2, bytes: 4 * mebibyte });
  queue.add("move/2", { lane: "rebalance", copies: 2, bytes: 4 * mebibyte });
  clock.advance(1500);
  assert.deepEqual(started, ["move/1"]);
  queue.add("repair", small);
  assert.deepEqual(started, ["move/1", "repair"]);
  clock.advance(2500);
  assert.deepEqual(started, ["move/1", "repair", "move/2"]);
});

test("Pull queue: a full queue evicts its least urgent key for a more urgent one, and reports the eviction", async () => {
  const { queue, started, end, givenWay } = controlled({ width: 1, maxWaiting: 2 });
  queue.add("in flight");
  queue.add("move", { lane: "rebalance", copies: 0, bytes: 1 });
  queue.add("safe", { lane: "repair", copies: 2, bytes: 1 });
  assert.equal(queue.add("at risk"), true);
  assert.equal(queue.add("at risk too"), true);
  assert.equal(queue.add("as safe", { lane: "repair", copies: 2, bytes: 1 }), false);
  assert.equal(queue.add("changed", { lane: "change", copies: 0, bytes: 1 }), false);
  assert.equal(givenWay.length, 2);
  for (const key of ["in flight", "at risk", "at risk too"]) await end(key);
  assert.deepEqual(started, ["in flight", "at risk", "at risk too"]);
});

test("Byte throttle: the first caller proceeds at once, and each later one waits for the bytes of those before it", async () => {
  const clock = new ManualClock();
  const rate = new ByteThrottle(clock, 1);
  const acquired: string[] = [];
  const take = (name: string, bytes: number): void => {
    void rate.acquire(bytes).then((may) => acquired.push(`${name} ${may}`));
  };
  const tick = () => new Promise((resolve) => setImmediate(resolve));
  take("first", 2 * 1024 * 1024);
  take("second", 1024 * 1024);
  take("third", 1);
  await tick();
  assert.deepEqual(acquired, ["first true"]);
  clock.advance(1999);
  await tick();
  assert.deepEqual(acquired, ["first true"]);
  clock.advance(1);
  await tick();
  assert.deepEqual(acquired, ["first true", "second true"]);
  rate.close();
  await tick();
  assert.deepEqual(acquired, ["first true", "second true", "third false"]);
});

test("Pull queue: keys that keep failing do not crowd out new ones", async () => {
  const { queue, started, end } = controlled({ width: 1, maxWaiting: 2 });
  for (const key of ["a", "b"]) {
    assert.ok(queue.add(key, { ...small, copies: 0 }));
    await end(key, 8000);
  }
  assert.ok(queue.add("c", { ...small, lane: "change" }));
  assert.deepEqual(started, ["a", "b", "c"]);
});

test("Pull queue: a pull with a shorter rate-limit delay does not wait for the longer delay of an earlier one", () => {
  const { queue, started, clock } = controlled({ width: 10 * maxPullWeight, maxWaiting: 10, maxMiBPerSecond: 4 });
  for (const key of ["move/1", "move/2"]) queue.add(key, { lane: "rebalance", copies: 2, bytes: 40 * mebibyte });
  queue.add("repair", small);
  clock.advance(9000);
  assert.deepEqual(started, ["move/1"]);
  clock.advance(1000);
  assert.deepEqual(started, ["move/1", "repair"]);
});
