import assert from "node:assert/strict";
import { test } from "node:test";
import { runCampaign } from "./campaign.ts";
import { forkKinds } from "./plan.ts";
import { runSeed } from "./run-seed.ts";

// The seeds before these are in smoke.long.test.ts.
// Two seeds per test: CI gives the simulator only spare processor time, and stops a test that takes ten minutes.
for (let first = 11; first < 23; first += 2)
  test(`Simulator: a campaign runs the seeds ${first} and ${first + 1}, and they pass all checks`, async () => {
    const seeds = [first, first + 1];
    const report = await runCampaign({ seeds, overrides: { durationMs: 4000 }, jobs: 1, onSeed: () => undefined });
    assert.deepEqual(
      report.failed.map(({ seed, violation }) => `${seed}: ${violation?.message}`),
      [],
    );
    assert.deepEqual(report.finished, seeds);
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

test("Simulator: a run with encrypted files passes all checks", async () => {
  const overrides = { durationMs: 4000, others: ["encrypter"], remotes: false, without: ["fork"] } as const;
  const { violation, coverage } = await runSeed(5, overrides);
  assert.equal(violation, undefined);
  assert.ok(new Map(coverage).has("state encrypted files read"));
});

test("Simulator: a run with webhooks passes all checks, and replays identically", async () => {
  const overrides = { durationMs: 4000, others: ["subscriber"], remotes: false, upgrades: false } as const;
  const [first, replay] = [await runSeed(5, overrides), await runSeed(5, overrides)];
  assert.equal(first.violation, undefined);
  assert.equal(replay.traceHash, first.traceHash);
  const reached = new Map(first.coverage);
  for (const state of ["events delivered", "refused changes without events"])
    assert.ok(reached.get(`state ${state}`), state);
});
