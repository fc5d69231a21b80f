import assert from "node:assert/strict";
import { availableParallelism } from "node:os";
import { test } from "node:test";
import { runCampaign } from "./campaign.ts";
import { regressions } from "./regression-seeds.ts";
import { runSeed } from "./run-seed.ts";

/** Most worlds are short: many draws of faults and sizes find more than much time with few of them. */
const runs = [
  { count: 294, from: 7, durationMs: 4000, length: "of 4 s" },
  { count: 40, from: 961, durationMs: undefined, length: "as long as each draws" },
];
for (const { count, from, durationMs, length } of runs)
  test(`Simulator: none of ${count} seeds violates anything, ${length}`, async () => {
    const seeds = Array.from({ length: count }, (_, index) => from + index);
    let finished = 0;
    const onSeed = () => {
      finished += 1;
      if (finished % 50 === 0) console.log(`${finished} of ${count} seeds are played`);
    };
    const { failed } = await runCampaign({ seeds, overrides: { durationMs }, jobs: availableParallelism(), onSeed });
    assert.deepEqual(
      failed.map(({ seed, violation }) => `${seed}: ${violation?.message}`),
      [],
    );
    assert.equal(finished, count);
  });

test("Simulator: seeds of any length replay bit for bit", async () => {
  for (const seed of [3, 7, 11]) {
    const [first, second] = [await runSeed(seed), await runSeed(seed, {}, { keepsTrace: true })];
    assert.equal(second.traceHash, first.traceHash, `seed ${seed}`);
    assert.equal(second.steps, first.steps);
  }
});

for (const { seed, why, nodes, durationMs, hurtsCopies, others = [] } of regressions)
  test(`Simulator: seed ${seed} stays mended: ${why}`, async () => {
    const { violation } = await runSeed(seed, { nodes, durationMs, hurtsCopies, others });
    assert.equal(violation, undefined);
  });
