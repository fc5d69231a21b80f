import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import type { ReplicaLane } from "../../../node/catalog/model/types.ts";
import {
  type PullPriority,
  PullPriorityQueue,
  pullLanes,
} from "../../../node/maintenance/holder/pull-priority-queue.ts";

const always = () => true;
const rank = (lane: ReplicaLane, copies: number): PullPriority => ({ lane, copies, bytes: 1 });

function takeAll(queue: PullPriorityQueue<string>): readonly string[] {
  return Array.from({ length: queue.size }, () => queue.take(always)?.key ?? assert.fail("nothing was taken"));
}

test("Pull order: repair before change before rebalance; within a lane the fewest copies first, then FIFO", () => {
  const queue = new PullPriorityQueue<string>();
  queue.set("rebalance", rank("rebalance", 0));
  queue.set("change", rank("change", 1));
  queue.set("two copies", rank("repair", 2));
  queue.set("one copy", rank("repair", 1));
  queue.set("another with one", rank("repair", 1));
  queue.set("none", rank("repair", 0));
  assert.deepEqual(takeAll(queue), ["none", "one copy", "another with one", "two copies", "change", "rebalance"]);
});

test("Pull order: a key moves up when its priority rises, and keeps its position when it is unchanged", () => {
  const queue = new PullPriorityQueue<string>();
  for (const key of ["a", "b", "c"]) queue.set(key, rank("repair", 2));
  queue.set("a", rank("repair", 2));
  queue.set("c", rank("repair", 1));
  assert.deepEqual(takeAll(queue), ["c", "a", "b"]);
});

test("Pull order: blocked lanes are skipped", () => {
  const queue = new PullPriorityQueue<string>();
  queue.set("a", rank("repair", 1));
  queue.set("b", rank("rebalance", 1));
  assert.equal(queue.take((lane) => lane === "rebalance")?.key, "b");
  assert.equal(
    queue.take((lane) => lane === "rebalance"),
    undefined,
  );
  assert.equal(queue.size, 1);
});

test("Pull order: a steady stream of urgent work starves no key", () => {
  for (const waiting of [rank("rebalance", 3), rank("change", 3), rank("repair", 3)]) {
    const queue = new PullPriorityQueue<string>();
    for (let at = 0; at < 10; at++) queue.set(`waiting/${at}`, waiting);
    const taken: string[] = [];
    for (let at = 0; at < 6000; at++) {
      queue.set(`urgent/${at}`, rank("repair", 0));
      queue.set(`urgent change/${at}`, rank("change", 0));
      taken.push(queue.take(always)?.key ?? assert.fail("nothing was taken"));
    }
    assert.equal(taken.filter((key) => key.startsWith("waiting")).length, 10, `lane ${waiting.lane}`);
  }
});

test("Pull order: urgent work gets at least four of five picks", () => {
  const queue = new PullPriorityQueue<string>();
  for (let at = 0; at < 4000; at++) {
    queue.set(`urgent/${at}`, rank("repair", 1));
    queue.set(`later/${at}`, rank("repair", 2));
    queue.set(`change/${at}`, rank("change", 0));
    queue.set(`move/${at}`, rank("rebalance", 0));
  }
  const taken = Array.from({ length: 1600 }, () => queue.take(always)?.key);
  const urgent = taken.filter((key) => key?.startsWith("urgent")).length;
  assert.ok(urgent >= 1280, `${urgent} of 1600`);
});

test("Pull order: matches a simple model under any sequence of set, delete, take and evict", async () => {
  const lane = fc.constantFrom(...pullLanes);
  const key = fc.integer({ min: 0, max: 12 }).map((at) => `k${at}`);
  const step = fc.oneof(
    fc.record({ type: fc.constant("set" as const), key, lane, copies: fc.nat({ max: 5 }) }),
    fc.record({ type: fc.constant("delete" as const), key }),
    fc.record({ type: fc.constant("take" as const), lane }),
    fc.record({ type: fc.constant("give way" as const), lane, copies: fc.nat({ max: 5 }) }),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
      const queue = new PullPriorityQueue<string>();
      const model = new Map<string, PullPriority>();
      for (const each of steps) {
        switch (each.type) {
          case "set":
            queue.set(each.key, rank(each.lane, each.copies));
            model.set(each.key, rank(each.lane, each.copies));
            break;
          case "delete":
            queue.delete(each.key);
            model.delete(each.key);
            break;
          case "take": {
            const taken = queue.take((name) => name === each.lane);
            const waits = [...model.values()].some((known) => known.lane === each.lane);
            assert.equal(taken !== undefined, waits);
            if (taken !== undefined) assert.equal(model.get(taken.key)?.lane, each.lane);
            if (taken !== undefined) model.delete(taken.key);
            break;
          }
          case "give way": {
            const evicted = queue.evictLessUrgent(rank(each.lane, each.copies));
            if (evicted !== undefined) assert.ok(model.delete(evicted));
          }
        }
        assert.equal(queue.size, model.size);
        for (const name of pullLanes)
          assert.equal(queue.sizeOf(name), [...model.values()].filter((known) => known.lane === name).length);
        for (const known of model.keys()) assert.ok(queue.has(known));
      }
    }),
  );
});
