import assert from "node:assert/strict";
import { test } from "node:test";
import { allFaults } from "../campaign/faults/all-faults.ts";
import { FaultCoverage } from "../campaign/faults/fault-coverage.ts";
import { runRound } from "../campaign/round.ts";
import { openTestbed } from "../campaign/testbed.ts";

const seed = Number(process.env["DEPOSITO_TEST_SEED"] ?? Date.now() % 1_000_000);
const durationMs = 20_000;
/** Some seeds leave no majority for most of a round, which then proves little: more rounds follow until so many are answered. */
const leastAnswered = 50;
const mostRounds = 4;

test("Linearizability: files stay linearizable, and all that was acknowledged stays, under faults over faults", async (t) => {
  t.diagnostic(`seed ${seed}`);
  const testbed = await openTestbed(3);
  t.after(() => testbed.close("remove"));
  const coverage = new FaultCoverage(allFaults.map(({ name }) => name));
  let answered = 0;
  for (let round = 0; round < mostRounds && answered < leastAnswered; round++) {
    const own = { tag: `r${round}`, seed: seed + round };
    const { violations, stats } = await runRound({ testbed, ...own, durationMs, coverage, stop: t.signal });
    t.diagnostic(`${JSON.stringify(Object.fromEntries(coverage.counts))} ${JSON.stringify(stats)}`);
    if (violations.length > 0) process.stderr.write(`${testbed.cluster.describe()}\n`);
    assert.deepEqual(violations, []);
    answered += stats.operations - stats.unknown;
  }
  assert.ok(answered >= leastAnswered, `${answered} operations were answered`);
  assert.ok(coverage.total >= 5, "too few faults struck");
});

test("Linearizability: replicas removed under a running node are replaced, also those that it has cached", async (t) => {
  const testbed = await openTestbed(3);
  t.after(() => testbed.close("remove"));
  const faults = allFaults.filter(({ name }) => name === "remove replicas by hand");
  const coverage = new FaultCoverage(faults.map(({ name }) => name));
  for (let round = 0; round < mostRounds && coverage.total === 0; round++) {
    const own = { tag: `r${round}`, seed: seed + round };
    const { violations } = await runRound({ testbed, ...own, durationMs: 6000, faults, coverage, stop: t.signal });
    assert.deepEqual(violations, []);
  }
  assert.ok(coverage.total > 0, "no replica was removed");
});
