import assert from "node:assert/strict";
import { test } from "node:test";
import { runCampaign } from "./campaign.ts";
import { hungCheck } from "./seed-children.ts";

/** No run of a simulated day ends before the test ends it. */
const endless = { seeds: [1, 2, 3], overrides: { durationMs: 86_400_000 } };

test("Campaign: the signal ends running seeds, which neither pass nor fail, and no further seed starts", async () => {
  const budget = new AbortController();
  const running = runCampaign({ ...endless, jobs: 2, signal: budget.signal });
  budget.abort();
  const { finished, unfinished, failed } = await running;

  assert.deepEqual({ finished, unfinished, failed }, { finished: [], unfinished: [1, 2], failed: [] });
});

test("Campaign: a hung seed fails, and the next seed runs", async () => {
  const { failed, unfinished } = await runCampaign({ ...endless, jobs: 1, hungAfterMs: 1 });

  assert.deepEqual(
    failed.map(({ seed, violation }) => [seed, violation?.check]),
    endless.seeds.map((seed) => [seed, hungCheck]),
  );
  assert.deepEqual(unfinished, []);
});
