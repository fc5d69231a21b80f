import assert from "node:assert/strict";
import { availableParallelism } from "node:os";
import { test } from "node:test";
import { runCampaign } from "./campaign.ts";
import { regressions } from "./regression-seeds.ts";
import { runSeed } from "./run-seed.ts";

/** Most runs are short, because many combinations of faults and sizes find more bugs than a few long runs. */
const runs = [
  { count: 294, from: 7, durationMs: 4000, length: "running 4 s each" },
  { count: 40, from: 961, durationMs: undefined, length: "with random durations" },
];
for (const { count, from, durationMs, length } of runs)
  test(`Simulator: ${count} seeds pass all checks, ${length}`, async () => {
    const seeds = Array.from({ length: count }, (_, index) => from + index);
    let finished = 0;
    const onSeed = () => {
      finished += 1;
      if (finished % 50 === 0) console.log(`${finished} of ${count} seeds done`);
    };
    const { failed } = await runCampaign({ seeds, overrides: { durationMs }, jobs: availableParallelism(), onSeed });
    assert.deepEqual(
      failed.map(({ seed, violation }) => `${seed}: ${violation?.message}`),
      [],
    );
    assert.equal(finished, count);
  });

test("Simulator: seeds with random durations replay identically", async () => {
  for (const seed of [3, 7, 11]) {
    const [first, second] = [await runSeed(seed), await runSeed(seed, {}, { keepsTrace: true })];
    assert.equal(second.traceHash, first.traceHash, `seed ${seed}`);
    assert.equal(second.steps, first.steps);
  }
});

for (const { seed, why, nodes, durationMs, hurtsCopies, remotes = false, others = [] } of regressions)
  test(`Simulator: regression seed ${seed}: ${why}`, async () => {
    const { violation } = await runSeed(seed, { nodes, durationMs, hurtsCopies, remotes, others });
    assert.equal(violation, undefined);
  });
