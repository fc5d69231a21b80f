import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { type NodeId, writeSequence } from "../../../node/base/ids.ts";
import type { FileRecord, Holder } from "../../../node/catalog/model/types.ts";
import {
  countPresent,
  growHolders,
  moveHolder,
  reconcileHolders,
  trimHolders,
} from "../../../node/catalog/placement/holders.ts";
import { recountHolders } from "../../../node/catalog/placement/replica-count.ts";
import { readCluster } from "../../../node/catalog/tables/read-rows.ts";
import { count, founding, nodes, TestCatalog } from "../support/fixture.ts";

const cluster = readCluster(new TestCatalog(founding(nodes(6))));
const { members } = cluster;

function holders(...texts: string[]): Holder[] {
  return texts.map((text) => {
    const node = text.replace("?", "") as NodeId;
    if (text.endsWith("?")) return { node, state: "missing", lane: "repair", damaged: false };
    return { node, state: "present", writeSequence: writeSequence(1), yielding: false };
  });
}

test("Holders: while too few replicas are present, trimming drops only surplus missing ones", () => {
  assert.deepEqual(trimHolders(holders("n1?", "n2", "n3?", "n4?"), 3, cluster), holders("n1?", "n2", "n3?"));
});

test("Holders: once enough replicas are present, trimming keeps the first ones and drops all others", () => {
  assert.deepEqual(trimHolders(holders("n1?", "n2", "n3", "n4"), 2, cluster), holders("n2", "n3"));
});

test("Holders: from level 3 on, trimming keeps the replicas that cover the most zones", () => {
  const zoned = (level: number) => ({
    level,
    members: members.map((member, at) => ({ ...member, zone: ["a", "a", "b", "b", "c", "c"][at] ?? "" })),
  });
  assert.deepEqual(trimHolders(holders("n1", "n2", "n3"), 2, zoned(3)), holders("n1", "n3"));
  assert.deepEqual(trimHolders(holders("n1", "n2", "n3"), 2, zoned(2)), holders("n1", "n2"));
  assert.deepEqual(trimHolders(holders("n1", "n2", "n3", "n4", "n5"), 4, zoned(3)), holders("n1", "n2", "n3", "n5"));
  const recounted = { holders: holders("n3?", "n1", "n2"), replicas: count(3) } as unknown as FileRecord;
  assert.deepEqual(recountHolders(recounted, count(2), [], zoned(3)), holders("n1", "n2"), "present replicas are kept");
  const replicated = { holders: holders("n3", "n1", "n2"), replicas: count(3) } as unknown as FileRecord;
  const up = ["n5", "n2", "n1"] as NodeId[];
  assert.deepEqual(
    recountHolders(replicated, count(2), up, zoned(3)),
    holders("n1", "n2"),
    "nodes that are up take precedence over zones",
  );
});

test("Holders: from level 4 on, trimming keeps the most machines, and a move to another machine is a repair", () => {
  const at = (level: number) => ({
    level,
    members: members.map((member, index) => ({ ...member, machine: index < 2 ? "a" : "b" })),
  });
  assert.deepEqual(trimHolders(holders("n1", "n2", "n3"), 2, at(4)), holders("n1", "n3"));
  assert.deepEqual(trimHolders(holders("n1", "n2", "n3"), 2, at(3)), holders("n1", "n2"));
  const laneOf = (level: number, other: string) => {
    const file = { holders: holders("n1", other), replicas: count(2) };
    const added = moveHolder(file, { from: other as NodeId, to: "n4" as NodeId }, at(level))?.at(-1);
    return added?.state === "missing" ? added.lane : undefined;
  };
  assert.deepEqual([laneOf(4, "n2"), laneOf(4, "n3"), laneOf(3, "n2")], ["repair", "rebalance", "rebalance"]);
});

test("Holders: a lowered replica count keeps a replica on a node that is up, even during a drain or a move", () => {
  const up = ["n4", "n1"] as NodeId[];
  const replicated = { holders: holders("n1", "n2"), replicas: count(2) } as unknown as FileRecord;
  const draining = members.map((member) => (member.id === "n1" ? { ...member, state: "draining" as const } : member));
  const emptied = { ...cluster, members: draining };
  assert.deepEqual(recountHolders(replicated, count(1), up, emptied), replicated.holders, "n2 may be down");
  assert.deepEqual(recountHolders(replicated, count(1), ["n2", "n1"] as NodeId[], emptied), holders("n2"));
  assert.deepEqual(reconcileHolders({ ...replicated, replicas: count(1) }, up, emptied), replicated.holders);
  assert.deepEqual(reconcileHolders({ ...replicated, replicas: count(1) }, ["n2"] as NodeId[], emptied), holders("n2"));
  const holdersThen = moveHolder(replicated, { from: "n1" as NodeId, to: "n3" as NodeId }, cluster);
  const moving = { ...replicated, holders: holdersThen } as FileRecord;
  assert.deepEqual(recountHolders(moving, count(1), up, cluster), holders("n1"), "the move is cancelled");
});

test("Holders: reconciling prefers a replica on a node that is up to one on a node that may be down", () => {
  const surplus = { holders: holders("n1", "n2", "n3"), replicas: count(1) };
  assert.deepEqual(reconcileHolders(surplus, ["n3"] as NodeId[], cluster), holders("n3"));
  assert.deepEqual(reconcileHolders(surplus, [], cluster), holders("n1"));
});

const anyHolders = fc
  .uniqueArray(fc.integer({ min: 1, max: 6 }))
  .chain((numbers) => fc.tuple(...numbers.map((n) => fc.boolean().map((present) => (present ? `n${n}` : `n${n}?`)))))
  .map((texts) => holders(...texts));

test("Holders: trimming keeps as many present replicas as the count allows, and no more holders than the count", async () => {
  await fc.assert(
    fc.property(anyHolders, fc.integer({ min: 1, max: 6 }), (before, wanted) => {
      const after = trimHolders(before, wanted, cluster);
      assert.equal(countPresent(after), Math.min(countPresent(before), wanted));
      assert.equal(after.length, Math.min(before.length, wanted));
      assert.deepEqual(
        after,
        before.filter((holder) => after.includes(holder)),
      );
    }),
  );
});

test("Holders: growing keeps the existing holders and reaches the replica count with distinct members", async () => {
  const ranking = fc.shuffledSubarray(["n1", "n2", "n3", "n4", "n5", "n6", "n9"] as NodeId[]);
  await fc.assert(
    fc.property(anyHolders, fc.integer({ min: 1, max: 6 }), ranking, (before, wanted, ranked) => {
      const after = growHolders(before, wanted, { ranking: ranked, members, lane: "repair" });
      assert.deepEqual(after.slice(0, before.length), before);
      assert.equal(after.length, Math.max(before.length, wanted));
      assert.equal(new Set(after.map(({ node }) => node)).size, after.length);
      const added = after.slice(before.length).map(({ node }) => node);
      const free = ranked.filter((node) => node !== "n9" && !before.some((holder) => holder.node === node));
      assert.deepEqual(added.slice(0, free.length), free.slice(0, added.length));
    }),
  );
});

test("Holders: missing replicas are reassigned by the ranking, and stay where they are without a ranking", () => {
  const reconcile = (ranking: readonly string[], ...texts: string[]) =>
    reconcileHolders({ holders: holders(...texts), replicas: count(2) }, ranking as NodeId[], cluster);
  assert.deepEqual(reconcile(["n3"], "n1?", "n2"), holders("n2", "n3?"));
  assert.deepEqual(reconcile(["n2", "n1", "n3"], "n1?", "n2"), holders("n2", "n1?"));
  assert.deepEqual(reconcile([], "n4?", "n2"), holders("n2", "n4?"));
  assert.deepEqual(reconcile(["n3"], "n1", "n2"), holders("n1", "n2"), "present replicas are kept");
});
