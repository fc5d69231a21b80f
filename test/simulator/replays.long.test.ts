import assert from "node:assert/strict";
import { test } from "node:test";
import { runSeed } from "./run-seed.ts";

for (const seed of [3, 7, 11, 19])
  test(`Simulator: seed ${seed} with a random duration replays identically`, async () => {
    const [first, second] = [await runSeed(seed), await runSeed(seed, {}, { keepsTrace: true })];
    assert.equal(second.traceHash, first.traceHash);
    assert.equal(second.steps, first.steps);
  });
