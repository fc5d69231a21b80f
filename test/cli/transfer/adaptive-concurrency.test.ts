import assert from "node:assert/strict";
import { test } from "node:test";
import { AdaptiveConcurrency } from "../../../cli/transfer/adaptive-concurrency.ts";
import { inParallel } from "../../../cli/transfer/in-parallel.ts";

/** Returns the concurrency at which the limit settles. `perMs` is the throughput at a given concurrency. */
function settled(perMs: (concurrency: number) => number): number {
  let nowMs = 0;
  const controller = new AdaptiveConcurrency(() => nowMs);
  for (let count = 0; count < 10_000; count++) {
    nowMs += 1 / perMs(controller.limit);
    controller.recordCompletion();
  }
  return controller.limit;
}

test("Adaptive concurrency: the limit grows only while throughput improves", () => {
  assert.equal(
    settled((concurrency) => concurrency),
    64,
    "throughput grows with every transfer",
  );
  assert.equal(
    settled((concurrency) => Math.min(concurrency, 16)),
    32,
    "nothing is gained beyond 16",
  );
  assert.ok(
    settled((concurrency) => (concurrency <= 8 ? concurrency : 8 / concurrency)) <= 16,
    "more than 8 transfers slow each other down",
  );
});

test("In parallel: each item runs once, within the concurrency limit, and the first failure stops the rest", async () => {
  const done: number[] = [];
  let inFlight = 0;
  let maxInFlight = 0;
  const act = async (item: number) => {
    maxInFlight = Math.max(maxInFlight, ++inFlight);
    await new Promise(setImmediate);
    inFlight -= 1;
    if (item === 50) throw new Error("fifty");
    done.push(item);
  };
  await inParallel(
    Array.from({ length: 20 }, (_, index) => index),
    3,
    act,
  );
  assert.deepEqual(
    [done.toSorted((one, other) => one - other), maxInFlight],
    [Array.from({ length: 20 }, (_, i) => i), 3],
  );
  const endless = async function* () {
    for (let item = 49; ; item++) yield item;
  };
  await assert.rejects(inParallel(endless(), 1, act), /fifty/);
  assert.deepEqual(done.slice(20), [49]);
});

test("In parallel: at most 16 MiB are in memory, and a large file counts as one chunk", async () => {
  let inFlight = 0;
  let maxInFlight = 0;
  const act = async () => {
    maxInFlight = Math.max(maxInFlight, ++inFlight);
    await new Promise(setImmediate);
    inFlight -= 1;
  };
  const maxInFlightFor = async (sizeBytes: number) => {
    maxInFlight = 0;
    await inParallel(
      Array.from({ length: 500 }, () => sizeBytes),
      400,
      act,
      (size) => size,
    );
    return maxInFlight;
  };
  assert.deepEqual(
    [await maxInFlightFor(1000), await maxInFlightFor(64 * 1024), await maxInFlightFor(1e12)],
    [400, 256, 64],
  );
});
