import assert from "node:assert/strict";
import { test } from "node:test";
import { runClaimsRound } from "../campaign/claims/claims-round.ts";
import { claimsOptions } from "../campaign/claims/claims-site.ts";
import { outages } from "../campaign/claims/outages.ts";
import { FaultCoverage } from "../campaign/faults/fault-coverage.ts";
import { openTestbed } from "../campaign/testbed.ts";

test("Health: a node that may stop can stop, and the advised step ends each outage", async (t) => {
  const testbed = await openTestbed(3, claimsOptions);
  t.after(() => testbed.close("remove"));
  const coverage = new FaultCoverage(outages.map(({ name }) => name));

  const { violations, stops } = await runClaimsRound(testbed, Number(process.env["DEPOSITO_TEST_SEED"] ?? 1), coverage);

  t.diagnostic(`${stops} stops; ${JSON.stringify(Object.fromEntries(coverage.counts))}`);
  assert.deepEqual(violations, []);
  assert.ok(stops > 0, "no node ever said that it may stop");
});
