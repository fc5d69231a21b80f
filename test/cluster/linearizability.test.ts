import assert from "node:assert/strict";
import { test } from "node:test";
import { allFaults } from "../campaign/faults/all-faults.ts";
import { FaultCoverage } from "../campaign/faults/fault-coverage.ts";
import { runRound } from "../campaign/round.ts";
import { openTestbed } from "../campaign/testbed.ts";
import { testSeed as seed } from "../support/test-seed.ts";

const durationMs = 20_000;
/**
 * With some seeds most of a round has no majority, which proves little. Rounds repeat until this many operations got a
 * response.
 */
const minAnswered = 50;
const maxRounds = 4;

test("Linearizability: under overlapping faults, files stay linearizable and no acknowledged change is lost", async (t) => {
  t.diagnostic(`seed ${seed}`);
  const testbed = await openTestbed(3);
  t.after(() => testbed.close("remove"));
  const coverage = new FaultCoverage(allFaults.map(({ name }) => name));
  let answered = 0;
  for (let round = 0; round < maxRounds && answered < minAnswered; round++) {
    const roundIdentity = { tag: `r${round}`, seed: seed + round };
    const { violations, stats } = await runRound({ testbed, ...roundIdentity, durationMs, coverage, stop: t.signal });
    t.diagnostic(`${JSON.stringify(Object.fromEntries(coverage.counts))} ${JSON.stringify(stats)}`);
    if (violations.length > 0) process.stderr.write(`${testbed.cluster.describe()}\n`);
    assert.deepEqual(violations, []);
    answered += stats.operations - stats.unknown;
  }
  assert.ok(answered >= minAnswered, `only ${answered} operations got a response`);
  assert.ok(coverage.total >= 5, "too few faults were injected");
});

test("Linearizability: replicas deleted from a running node's disk are replaced, including those that it has cached", async (t) => {
  const testbed = await openTestbed(3);
  t.after(() => testbed.close("remove"));
  const faults = allFaults.filter(({ name }) => name === "remove replicas by hand");
  const coverage = new FaultCoverage(faults.map(({ name }) => name));
  for (let round = 0; round < maxRounds && coverage.total === 0; round++) {
    const roundIdentity = { tag: `r${round}`, seed: seed + round };
    const { violations } = await runRound({
      testbed,
      ...roundIdentity,
      durationMs: 6000,
      faults,
      coverage,
      stop: t.signal,
    });
    assert.deepEqual(violations, []);
  }
  assert.ok(coverage.total > 0, "no replica was removed");
});
