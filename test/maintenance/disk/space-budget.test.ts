import assert from "node:assert/strict";
import { test } from "node:test";
import { SpaceBudget } from "../../../node/maintenance/disk/space-budget.ts";

const terms = { sparesUndo: true };
const refusal = { code: "not-enough-space", message: /may not evict/ };

/** An empty disk of 1,000 bytes, whose undo reserve is 60. */
function emptyDisk(missingBytes = 0) {
  const disk = { freeBytes: 1000 };
  const replicaBytes = () => ({ usedBytes: 0, missingBytes });
  return { disk, budget: new SpaceBudget({ freeBytes: () => disk.freeBytes, minFreeBytes: 0, replicaBytes }) };
}

test("Space budget: the undo reserve does not shrink while another body is being written", () => {
  const { disk, budget } = emptyDisk();
  budget.reserve(500, terms).take(500);
  disk.freeBytes = 500;
  assert.throws(() => budget.reserve(441, terms), refusal);
  budget.reserve(440, terms);
});

test("Space budget: the undo reserve comes on top of the replicas that the node must still create", () => {
  const { budget } = emptyDisk(900);
  assert.throws(() => budget.reserve(41, terms), refusal);
  budget.reserve(40, terms);
});

test("Space budget: bodies of unknown size cannot use the undo reserve together", () => {
  const { budget } = emptyDisk();
  const [one, other] = [budget.reserve(undefined, terms), budget.reserve(undefined, terms)];
  one.take(500);
  other.take(400);
  assert.throws(() => other.take(100), refusal);
  budget.reserve(undefined).take(100);
});
