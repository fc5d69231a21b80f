/** Runs many seeds in parallel and sums up their results. Also shrinks a failing seed to a minimal set of faults. */

import { Coverage } from "./coverage.ts";
import { faultNames } from "./faults/fault-names.ts";
import { optionalClientNames, type PlanOverrides } from "./plan.ts";
import { runSeed } from "./run-seed.ts";
import { type PoolOptions, runSeedsInChildren, type SeedResult } from "./seed-children.ts";

export interface CampaignOptions extends PoolOptions {
  readonly seeds: Iterable<number>;
  readonly onSeed?: (result: SeedResult) => void;
}

export interface CampaignReport {
  /** The seeds that passed or failed, sorted. */
  readonly finished: readonly number[];
  /** The seeds that were still running when the signal ended the campaign, sorted. */
  readonly unfinished: readonly number[];
  /** The results with a violation, sorted by seed. */
  readonly failed: readonly SeedResult[];
  readonly steps: number;
  readonly simulatedMs: number;
  /** The total of all processes. */
  readonly cpuMs: number;
  /** The largest resident set size of any one process. */
  readonly memoryBytes: number;
  readonly coverage: Coverage;
}

export async function runCampaign(options: CampaignOptions): Promise<CampaignReport> {
  const coverage = new Coverage();
  const failed: SeedResult[] = [];
  const finished: number[] = [];
  let [steps, simulatedMs, cpuMs, memoryBytes] = [0, 0, 0, 0];
  const onResult = (result: SeedResult): void => {
    finished.push(result.seed);
    steps += result.steps;
    simulatedMs += result.simulatedMs;
    cpuMs += result.cpuMs;
    memoryBytes = Math.max(memoryBytes, result.memoryBytes);
    coverage.add(result.coverage);
    if (result.violation !== undefined) failed.push(result);
    options.onSeed?.(result);
  };
  const unfinished = await runSeedsInChildren(options.seeds[Symbol.iterator](), options, onResult);
  finished.sort((one, other) => one - other);
  failed.sort((one, other) => one.seed - other.seed);
  return { finished, unfinished, failed, steps, simulatedMs, cpuMs, memoryBytes, coverage };
}

/**
 * Finds the fewest faults and the shortest duration with which the seed still fails the same check, by omitting one
 * fault at a time.
 */
export async function shrink(
  { seed, violation }: Pick<SeedResult, "seed" | "violation">,
  overrides: PlanOverrides,
): Promise<PlanOverrides> {
  const fails = async (candidate: PlanOverrides) =>
    (await runSeed(seed, candidate)).violation?.check === violation?.check;
  let best = overrides;
  for (const name of omittableNames) {
    const without = [...(best.without ?? []), name];
    if (await fails({ ...best, without })) best = { ...best, without };
  }
  for (let durationMs = 16_000; durationMs >= 500; durationMs /= 2)
    if (await fails({ ...best, durationMs })) best = { ...best, durationMs };
  return best;
}

/** The values of `--without`: faults, random network faults, the final restore from a backup, and optional clients. */
export const omittableNames: readonly string[] = [
  ...faultNames,
  "frame loss",
  "frame duplication",
  "frame reordering",
  "fork",
  "call breaks",
  "restore",
  ...optionalClientNames,
];
