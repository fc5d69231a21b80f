import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { type NodeId, staged } from "../../../node/base/ids.ts";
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

const group = readCluster(new TestCatalog(founding(nodes(6))));
const { members } = group;

function holders(...texts: string[]): Holder[] {
  return texts.map((text) => {
    const node = text.replace("?", "") as NodeId;
    if (text.endsWith("?")) return { node, state: "missing", lane: "repair", damaged: false };
    return { node, state: "present", staged: staged(1), yielding: false };
  });
}

test("Holders: while too few are present, none of them is dropped, and only wanted missing ones stay", () => {
  assert.deepEqual(trimHolders(holders("n1?", "n2", "n3?", "n4?"), 3, group), holders("n1?", "n2", "n3?"));
});

test("Holders: once enough are present, the first ones stay and everything else goes", () => {
  assert.deepEqual(trimHolders(holders("n1?", "n2", "n3", "n4"), 2, group), holders("n2", "n3"));
});

test("Holders: of those beyond the count the ones stay that lie in the most zones, from level 3 on", () => {
  const zoned = (level: number) => ({
    level,
    members: members.map((member, at) => ({ ...member, zone: ["a", "a", "b", "b", "c", "c"][at] ?? "" })),
  });
  assert.deepEqual(trimHolders(holders("n1", "n2", "n3"), 2, zoned(3)), holders("n1", "n3"));
  assert.deepEqual(trimHolders(holders("n1", "n2", "n3"), 2, zoned(2)), holders("n1", "n2"));
  assert.deepEqual(trimHolders(holders("n1", "n2", "n3", "n4", "n5"), 4, zoned(3)), holders("n1", "n2", "n3", "n5"));
  const recounted = { holders: holders("n3?", "n1", "n2"), replicas: count(3) } as unknown as FileRecord;
  assert.deepEqual(recountHolders(recounted, count(2), [], zoned(3)), holders("n1", "n2"), "what is made stays");
  const whole = { holders: holders("n3", "n1", "n2"), replicas: count(3) } as unknown as FileRecord;
  const up = ["n5", "n2", "n1"] as NodeId[];
  assert.deepEqual(
    recountHolders(whole, count(2), up, zoned(3)),
    holders("n1", "n2"),
    "first of all on nodes that are up",
  );
});

test("Holders: a count that is lowered leaves a replica on a node that is up, also while others are emptied or give theirs away", () => {
  const up = ["n4", "n1"] as NodeId[];
  const whole = { holders: holders("n1", "n2"), replicas: count(2) } as unknown as FileRecord;
  const draining = members.map((member) => (member.id === "n1" ? { ...member, state: "draining" as const } : member));
  const emptied = { ...group, members: draining };
  assert.deepEqual(recountHolders(whole, count(1), up, emptied), whole.holders, "n2 may be down");
  assert.deepEqual(recountHolders(whole, count(1), ["n2", "n1"] as NodeId[], emptied), holders("n2"));
  assert.deepEqual(reconcileHolders({ ...whole, replicas: count(1) }, up, emptied), whole.holders);
  assert.deepEqual(reconcileHolders({ ...whole, replicas: count(1) }, ["n2"] as NodeId[], emptied), holders("n2"));
  const holdersThen = moveHolder(whole, { from: "n1" as NodeId, to: "n3" as NodeId }, members);
  const moving = { ...whole, holders: holdersThen } as FileRecord;
  assert.deepEqual(recountHolders(moving, count(1), up, group), holders("n1"), "it is moved no more");
});

test("Holders: those that settle keep the replica of a node that is up before that of one that may be down", () => {
  const surplus = { holders: holders("n1", "n2", "n3"), replicas: count(1) };
  assert.deepEqual(reconcileHolders(surplus, ["n3"] as NodeId[], group), holders("n3"));
  assert.deepEqual(reconcileHolders(surplus, [], group), holders("n1"));
});

const anyHolders = fc
  .uniqueArray(fc.integer({ min: 1, max: 6 }))
  .chain((numbers) => fc.tuple(...numbers.map((n) => fc.boolean().map((present) => (present ? `n${n}` : `n${n}?`)))))
  .map((texts) => holders(...texts));

test("Holders: trimming never leaves fewer present than before and wanted, and never more holders than wanted", () => {
  fc.assert(
    fc.property(anyHolders, fc.integer({ min: 1, max: 6 }), (before, wanted) => {
      const after = trimHolders(before, wanted, group);
      assert.equal(countPresent(after), Math.min(countPresent(before), wanted));
      assert.equal(after.length, Math.min(before.length, wanted));
      assert.deepEqual(
        after,
        before.filter((holder) => after.includes(holder)),
      );
    }),
  );
});

test("Holders: growing keeps what is there and reaches the wanted number with distinct members", () => {
  const ranking = fc.shuffledSubarray(["n1", "n2", "n3", "n4", "n5", "n6", "n9"] as NodeId[]);
  fc.assert(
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

test("Holders: what is not made yet goes to those ranked, and without a ranking stays with those who were asked", () => {
  const settle = (ranking: readonly string[], ...texts: string[]) =>
    reconcileHolders({ holders: holders(...texts), replicas: count(2) }, ranking as NodeId[], group);
  assert.deepEqual(settle(["n3"], "n1?", "n2"), holders("n2", "n3?"));
  assert.deepEqual(settle(["n2", "n1", "n3"], "n1?", "n2"), holders("n2", "n1?"));
  assert.deepEqual(settle([], "n4?", "n2"), holders("n2", "n4?"));
  assert.deepEqual(settle(["n3"], "n1", "n2"), holders("n1", "n2"), "what is made stays");
});
