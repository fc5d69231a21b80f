import assert from "node:assert/strict";
import { test } from "node:test";
import { runSeed } from "./run-seed.ts";

const durationMs = 4000;

test("Simulator: 6 seeds pass all checks with distinct traces, and a replay is identical", async () => {
  const stepsOf = new Map<string, number>();
  for (let seed = 1; seed <= 6; seed += 1) {
    const { violation, traceHash, steps } = await runSeed(seed, { durationMs });
    assert.equal(violation, undefined, `seed ${seed}`);
    stepsOf.set(traceHash, steps);
  }
  assert.equal(stepsOf.size, 6);
  // This seed has a remote.
  const { traceHash, steps } = await runSeed(6, { durationMs }, { keepsTrace: true });
  assert.equal(stepsOf.get(traceHash), steps);
});
