import assert from "node:assert/strict";
import { test } from "node:test";
import { runSeed } from "./run-seed.ts";

const durationMs = 4000;

test("Simulator: seeds pass all checks with distinct traces, and a replay is identical", async () => {
  const plain = await runSeed(1, { durationMs, nodes: 3, remotes: false });
  const overrides = { durationMs: durationMs / 4, nodes: 3, remotes: true, without: ["fork"] };
  const [first, replay] = [await runSeed(6, overrides), await runSeed(6, overrides, { keepsTrace: true })];

  assert.deepEqual([plain.violation, first.violation], [undefined, undefined]);
  assert.notEqual(plain.traceHash, first.traceHash);
  assert.deepEqual([replay.traceHash, replay.steps], [first.traceHash, first.steps]);
});
