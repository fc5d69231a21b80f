/**
 * A run that tests what the cluster says about its health by acting on it. The checks compare reports only with what
 * reads and writes then do, so they cannot share a wrong rule with the product.
 */

import { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import { followAdvice } from "./advice.ts";
import { noticedWithinMs } from "./claim-run.ts";
import { verifyForecasts } from "./forecasts.ts";
import { KnownFiles } from "./known-files.ts";
import { Outages } from "./outages.ts";
import { verifyNoProblemStays, verifyReports } from "./reports.ts";
import { memberSteps, repairSteps } from "./step-codes.ts";

const rounds = 2;

export async function runClaims(world: World): Promise<void> {
  const outages = new Outages(world);
  for (const node of world.nodes) node.start();
  await world.timeline.sleep(noticedWithinMs);
  const files = await KnownFiles.deposit(world, outages);
  const run = { world, outages, files, random: new SeededRandom(world.plan.seed, "claims") };
  for (let round = 1; round <= rounds; round++) {
    await outages.inject();
    await world.timeline.sleep(noticedWithinMs);
    await verifyReports(run);
    await verifyForecasts(run);
    if (round === rounds && (await followAdvice(run, memberSteps))) return;
    await followAdvice(run, repairSteps);
    await outages.endAll();
    await verifyNoProblemStays(run);
    await verifyReports(run);
  }
}
