import assert from "node:assert/strict";
import { test } from "node:test";
import { runCampaign } from "./campaign.ts";
import { forkKinds } from "./plan.ts";
import { runSeed } from "./run-seed.ts";

test("Simulator: a campaign runs each of its seeds, and they pass all checks", async () => {
  const seeds = Array.from({ length: 16 }, (_, index) => 7 + index);
  const report = await runCampaign({ seeds, overrides: { durationMs: 4000 }, jobs: 1, onSeed: () => undefined });
  assert.deepEqual(
    report.failed.map(({ seed, violation }) => `${seed}: ${violation?.message}`),
    [],
  );
  assert.equal(report.seeds, seeds.length);
});

for (const [at, fork] of forkKinds.entries())
  test(`Simulator: a run that ends with a fork by ${fork} passes all checks`, async () => {
    const { violation, coverage } = await runSeed(at + 1, {
      nodes: 3,
      durationMs: 1000,
      remotes: true,
      fork,
      others: [],
    });
    assert.equal(violation, undefined);
    assert.equal(new Map(coverage).get(`state forks by ${fork}`), 1);
  });
