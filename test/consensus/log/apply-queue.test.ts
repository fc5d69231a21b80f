import assert from "node:assert/strict";
import { test } from "node:test";
import { ApplyQueue } from "../../../node/consensus/log/apply-queue.ts";
import { entry } from "../support/scripted-core.ts";

const entries = (first: number, last: number) =>
  Array.from({ length: last - first + 1 }, (_, at) => entry(first + at, 1, Buffer.alloc(10)));

function queueOf(count: number, limits = { maxUnappliedEntries: 4, maxUnappliedBytes: 1000 }): ApplyQueue {
  const queue = new ApplyQueue(limits);
  queue.push(entries(1, count));
  return queue;
}

test("Apply queue: backpressure starts when either limit is reached", () => {
  assert.equal(queueOf(3).backpressure, undefined);
  assert.ok(queueOf(4).backpressure instanceof Promise);
  assert.ok(queueOf(3, { maxUnappliedEntries: 100, maxUnappliedBytes: 30 }).backpressure instanceof Promise);
  assert.deepEqual(queueOf(3).depth, { count: 3, sizeBytes: 30 });
});

test("Apply queue: waiters resume only once the queue is below its limits", async () => {
  const queue = queueOf(6);
  let resumed = 0;
  const waiting = [queue.backpressure, queue.backpressure].map(async (backpressure) => {
    await backpressure;
    resumed += 1;
  });
  assert.deepEqual(
    queue.take(2).map(({ index }) => index),
    [1, 2],
  );
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(resumed, 0);
  queue.take(1);
  await Promise.all(waiting);
  assert.equal(resumed, 2);
  assert.equal(queue.first?.index, 4);
});

test("Apply queue: release() resumes all waiters", async () => {
  const queue = queueOf(6);
  const waiting = queue.backpressure;
  queue.release();
  await waiting;
});

test("Apply queue: large entries are split across batches, and even an oversized entry is taken", () => {
  const queue = new ApplyQueue({ maxUnappliedEntries: 100, maxUnappliedBytes: 1 << 20 });
  queue.push([1, 2, 3].map((index) => entry(index, 1, Buffer.alloc(8000))));
  queue.push([entry(4, 1, Buffer.alloc(500_000)), ...entries(5, 40)]);
  const taken = () => queue.take(64).map(({ index }) => index);
  assert.deepEqual(
    [taken(), taken()],
    [
      [1, 2],
      [3, 4],
    ],
  );
  assert.equal(taken().length, 36);
});
