import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import type { ReplicaLane } from "../../../node/catalog/model/types.ts";
import {
  type PullPriority,
  PullPriorityQueue,
  pullLanes,
} from "../../../node/maintenance/holder/pull-priority-queue.ts";

const always = () => true;
const rank = (lane: ReplicaLane, copies: number): PullPriority => ({ lane, copies, bytes: 1 });

function takeAll(order: PullPriorityQueue<string>): readonly string[] {
  return Array.from({ length: order.size }, () => order.take(always)?.key ?? assert.fail("nothing was taken"));
}

test("Pull order: repair before change before rebalance; within a lane the fewest copies first, then FIFO", () => {
  const order = new PullPriorityQueue<string>();
  order.set("rebalance", rank("rebalance", 0));
  order.set("change", rank("change", 1));
  order.set("two copies", rank("repair", 2));
  order.set("one copy", rank("repair", 1));
  order.set("another with one", rank("repair", 1));
  order.set("none", rank("repair", 0));
  assert.deepEqual(takeAll(order), ["none", "one copy", "another with one", "two copies", "change", "rebalance"]);
});

test("Pull order: a key moves up when its priority rises, and keeps its position when it is unchanged", () => {
  const order = new PullPriorityQueue<string>();
  for (const key of ["a", "b", "c"]) order.set(key, rank("repair", 2));
  order.set("a", rank("repair", 2));
  order.set("c", rank("repair", 1));
  assert.deepEqual(takeAll(order), ["c", "a", "b"]);
});

test("Pull order: blocked lanes are skipped", () => {
  const order = new PullPriorityQueue<string>();
  order.set("a", rank("repair", 1));
  order.set("b", rank("rebalance", 1));
  assert.equal(order.take((lane) => lane === "rebalance")?.key, "b");
  assert.equal(
    order.take((lane) => lane === "rebalance"),
    undefined,
  );
  assert.equal(order.size, 1);
});

test("Pull order: a steady stream of urgent work starves no key", () => {
  for (const waiting of [rank("rebalance", 3), rank("change", 3), rank("repair", 3)]) {
    const order = new PullPriorityQueue<string>();
    for (let at = 0; at < 10; at++) order.set(`waiting/${at}`, waiting);
    const taken: string[] = [];
    for (let at = 0; at < 6000; at++) {
      order.set(`urgent/${at}`, rank("repair", 0));
      order.set(`urgent change/${at}`, rank("change", 0));
      taken.push(order.take(always)?.key ?? assert.fail("nothing was taken"));
    }
    assert.equal(taken.filter((key) => key.startsWith("waiting")).length, 10, `lane ${waiting.lane}`);
  }
});

test("Pull order: urgent work gets at least four of five picks", () => {
  const order = new PullPriorityQueue<string>();
  for (let at = 0; at < 4000; at++) {
    order.set(`urgent/${at}`, rank("repair", 1));
    order.set(`later/${at}`, rank("repair", 2));
    order.set(`change/${at}`, rank("change", 0));
    order.set(`move/${at}`, rank("rebalance", 0));
  }
  const taken = Array.from({ length: 1600 }, () => order.take(always)?.key);
  const urgent = taken.filter((key) => key?.startsWith("urgent")).length;
  assert.ok(urgent >= 1280, `${urgent} of 1600`);
});

test("Pull order: matches a simple model under any sequence of set, delete, take and evict", () => {
  const lane = fc.constantFrom(...pullLanes);
  const key = fc.integer({ min: 0, max: 12 }).map((at) => `k${at}`);
  const step = fc.oneof(
    fc.record({ type: fc.constant("set" as const), key, lane, copies: fc.nat({ max: 5 }) }),
    fc.record({ type: fc.constant("delete" as const), key }),
    fc.record({ type: fc.constant("take" as const), lane }),
    fc.record({ type: fc.constant("give way" as const), lane, copies: fc.nat({ max: 5 }) }),
  );
  fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
      const order = new PullPriorityQueue<string>();
      const model = new Map<string, PullPriority>();
      for (const each of steps) {
        switch (each.type) {
          case "set":
            order.set(each.key, rank(each.lane, each.copies));
            model.set(each.key, rank(each.lane, each.copies));
            break;
          case "delete":
            order.delete(each.key);
            model.delete(each.key);
            break;
          case "take": {
            const taken = order.take((name) => name === each.lane);
            const waits = [...model.values()].some((known) => known.lane === each.lane);
            assert.equal(taken !== undefined, waits);
            if (taken !== undefined) assert.equal(model.get(taken.key)?.lane, each.lane);
            if (taken !== undefined) model.delete(taken.key);
            break;
          }
          case "give way": {
            const given = order.evictLessUrgent(rank(each.lane, each.copies));
            if (given !== undefined) assert.ok(model.delete(given));
          }
        }
        assert.equal(order.size, model.size);
        for (const name of pullLanes)
          assert.equal(order.sizeOf(name), [...model.values()].filter((known) => known.lane === name).length);
        for (const known of model.keys()) assert.ok(order.has(known));
      }
    }),
  );
});
