import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, type NodeId } from "../../../node/base/ids.ts";
import { rankSnapshotSources } from "../../../node/consensus/snapshot/catalog-fetch.ts";
import { nodeStatus } from "../../support/node-status.ts";

const members = ["n1", "n2", "n3", "n4", "n5"] as NodeId[];

/** The order in which `self` tries its sources, given each node's applied index. A negative index means down. */
function order(self: string, leader: string | undefined, applied: Readonly<Record<string, number>>): string {
  const sources = rankSnapshotSources({
    self: self as NodeId,
    leader: leader as NodeId | undefined,
    members,
    minIndex: logIndex(100),
    gossipOf: (node) => {
      const index = applied[node];
      if (index === undefined) return undefined;
      const at = logIndex(Math.abs(index));
      return { status: nodeStatus(node, { match: at, applied: at }), lastSeenWallMs: 0, alive: index > 0 };
    },
  });
  return sources.join(" ");
}

test("Snapshot sources: followers that have applied enough come first, then the leader, then the rest", () => {
  assert.equal(order("n5", "n1", { n1: 200, n2: 99, n3: 100, n4: -200 }), "n3 n1 n2 n4");
});

test("Snapshot sources: the leader comes first if no other node is known to have applied enough", () => {
  assert.equal(order("n2", "n3", {}), "n3 n4 n5 n1");
  assert.equal(order("n2", undefined, {}), "n3 n4 n5 n1");
});

test("Snapshot sources: two nodes that pull at the same time choose different sources", () => {
  const applied = { n1: 200, n2: 200, n3: 200 };
  assert.equal(order("n4", "n1", applied), "n2 n3 n1 n5");
  assert.equal(order("n2", "n1", { n1: 200, n3: 200, n4: 200, n5: 200 }), "n3 n4 n5 n1");
});
