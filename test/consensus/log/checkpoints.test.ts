import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { logIndex, type NodeId, parseNodeId, term } from "../../../node/base/ids.ts";
import type { CatalogMeta } from "../../../node/catalog/apply/apply.ts";
import type { Digest } from "../../../node/catalog/tables/digest.ts";
import { Checkpoints } from "../../../node/consensus/log/checkpoints.ts";

const [n2, n3] = ["n2", "n3"].map((id) => parseNodeId(id) as NodeId) as [NodeId, NodeId];
const ours = "00000001000000010000000100000001";
const theirs = "00000002000000020000000200000002";

function at(index: number, lane: number): CatalogMeta {
  const digest: Digest = [lane, lane, lane, lane];
  return { applied: { index: logIndex(index), term: term(1) }, digest } as CatalogMeta;
}

describe("checkpoints", () => {
  test("digests are recorded only at multiples of 64, so that all nodes have them at the same indexes", () => {
    const checkpoints = new Checkpoints();
    assert.equal(checkpoints.nextAfter(logIndex(1)), 64);
    assert.equal(checkpoints.nextAfter(logIndex(64)), 128);
    checkpoints.record(at(63, 1));
    assert.equal(checkpoints.latest, undefined);
    checkpoints.record(at(64, 1));
    assert.deepEqual(checkpoints.latest, { index: 64, digest: ours });
  });

  test("equal digests agree; an index without a local digest is unknown", () => {
    const checkpoints = new Checkpoints();
    checkpoints.record(at(64, 1));
    assert.equal(checkpoints.compare(n2, { index: logIndex(64), digest: ours }, 2), "agree");
    assert.equal(checkpoints.compare(n2, { index: logIndex(128), digest: ours }, 2), "unknown");
  });

  test("one peer with another digest differs; a majority with the same other digest outvotes this node", () => {
    const checkpoints = new Checkpoints();
    checkpoints.record(at(64, 1));
    assert.equal(checkpoints.compare(n2, { index: logIndex(64), digest: theirs }, 2), "differ");
    assert.equal(checkpoints.compare(n2, { index: logIndex(64), digest: theirs }, 2), "differ", "a peer counts once");
    assert.equal(checkpoints.compare(n3, { index: logIndex(64), digest: theirs }, 2), "outvoted");
  });

  test("two peers that also differ from each other do not outvote this node", () => {
    const checkpoints = new Checkpoints();
    checkpoints.record(at(64, 1));
    checkpoints.compare(n2, { index: logIndex(64), digest: theirs }, 2);
    assert.equal(checkpoints.compare(n3, { index: logIndex(64), digest: "f".repeat(32) }, 2), "differ");
  });

  test("in a cluster of two, one peer is not a majority", () => {
    const checkpoints = new Checkpoints();
    checkpoints.record(at(64, 1));
    assert.equal(checkpoints.compare(n2, { index: logIndex(64), digest: theirs }, 1), "differ");
  });
});
