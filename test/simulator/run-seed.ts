/** Runs the simulation for one seed in the current process. */

import type { Violation } from "./checkers/violation.ts";
import { runClaims } from "./claims/run-claims.ts";
import { runEncryption } from "./encryption/run-encryption.ts";
import { runMirrors } from "./mirrors/run-mirrors.ts";
import { drawPlan, type PlanOverrides } from "./plan.ts";
import { runPoints } from "./points/run-points.ts";
import { runScenario } from "./scenarios/run-scenario.ts";
import { runSpares } from "./spares/run-spares.ts";
import { World } from "./world.ts";

const scenarios = {
  load: runScenario,
  claims: runClaims,
  encryption: runEncryption,
  spares: runSpares,
  points: runPoints,
  mirrors: runMirrors,
};

export interface SeedReport {
  readonly seed: number;
  readonly violation: Violation | undefined;
  /** Equal for all runs of one seed. A difference means that some code uses unseeded randomness. */
  readonly traceHash: string;
  readonly trace: readonly string[];
  readonly steps: number;
  readonly simulatedMs: number;
  readonly coverage: Iterable<readonly [string, number]>;
}

/** Runs the scenario to its end, or to the first violation. */
export async function runSeed(
  seed: number,
  overrides: PlanOverrides = {},
  options: { readonly keepsTrace: boolean } = { keepsTrace: false },
): Promise<SeedReport> {
  const world = new World(drawPlan(seed, overrides), options);
  await world.run(scenarios[world.plan.scenario](world));
  world.stop();
  for (const { disk } of world.nodes) for (const [event, times] of disk.events.all()) world.coverage.disk(event, times);
  return {
    seed,
    violation: world.violation,
    traceHash: world.trace.hash,
    trace: world.trace.lines,
    steps: world.steps,
    simulatedMs: world.timeline.nowMs,
    coverage: world.coverage.entries(),
  };
}
