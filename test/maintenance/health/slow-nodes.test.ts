import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../../node/base/ids.ts";
import type { MemberRecord } from "../../../node/catalog/model/types.ts";
import { comparablePeers, findSlowNodes } from "../../../node/maintenance/health/slow-nodes.ts";

const slowOf = (reports: Record<string, readonly string[]>) =>
  findSlowNodes(
    Object.entries(reports).map(([node, slow]) => ({
      node: node as NodeId,
      slowPeers: slow.map((peer) => ({ node: peer as NodeId, kind: "ping" })),
    })),
  ).map(({ node, seenBy }) => `${node} by ${seenBy.join()}`);

test("Slow nodes: one report is enough, unless more nodes report the reporter", () => {
  assert.deepEqual(slowOf({ n1: ["n3"], n2: [], n3: [] }), ["n3 by n1"]);
  assert.deepEqual(slowOf({ n1: ["n3"], n2: ["n3"], n3: ["n1"] }), ["n3 by n1,n2"]);
  assert.deepEqual(slowOf({ n1: ["n3"], n2: [], n3: ["n1"] }), ["n1 by n3", "n3 by n1"]);
  assert.deepEqual(slowOf({ n1: ["n3"], n2: ["n3"] }), [], "n3 is down");
});

test("Slow nodes: a peer across the network is not compared with those on this machine, or with silent ones", () => {
  const ids = ["a1", "a2", "a3", "b1", "b2", "c1"] as NodeId[];
  const members = ids.map((id) => ({ id, machine: id[0] }) as MemberRecord);
  const of = (peer: string) =>
    comparablePeers("a1" as NodeId, peer as NodeId, members, { isSilent: (node) => node === "b2" });
  assert.deepEqual([of("b1"), of("a2")], [["c1"], ["a3"]]);
});
