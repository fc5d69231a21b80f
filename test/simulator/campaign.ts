import { Coverage } from "./coverage.ts";
import { faultNames } from "./faults/fault-names.ts";
import { optionalClientNames, type PlanOverrides } from "./plan.ts";
import { runSeed } from "./run-seed.ts";
import { runSeedsInChildren, type SeedResult } from "./seed-children.ts";

/** Which seeds to play, and until when. */
export interface CampaignOptions {
  readonly seeds: Iterable<number>;
  readonly overrides: PlanOverrides;
  /** So many processes at a time. */
  readonly jobs: number;
  /** No seed is begun once it is aborted; those under way are played to their end. */
  readonly signal?: AbortSignal;
  readonly onSeed?: (result: SeedResult) => void;
}

/** What many seeds came to. */
export interface CampaignReport {
  readonly seeds: number;
  /** Those with a violation, in order. */
  readonly failed: readonly SeedResult[];
  readonly steps: number;
  readonly simulatedMs: number;
  /** Of all processes together. */
  readonly cpuMs: number;
  /** The most that one process took. */
  readonly memoryBytes: number;
  readonly coverage: Coverage;
}

/** Plays each seed, several at a time. */
export async function runCampaign(options: CampaignOptions): Promise<CampaignReport> {
  const coverage = new Coverage();
  const failed: SeedResult[] = [];
  let [seeds, steps, simulatedMs, cpuMs, memoryBytes] = [0, 0, 0, 0, 0];
  const onResult = (result: SeedResult): void => {
    seeds += 1;
    steps += result.steps;
    simulatedMs += result.simulatedMs;
    cpuMs += result.cpuMs;
    memoryBytes = Math.max(memoryBytes, result.memoryBytes);
    coverage.add(result.coverage);
    if (result.violation !== undefined) failed.push(result);
    options.onSeed?.(result);
  };
  await runSeedsInChildren(untilAborted(options.seeds, options.signal), { ...options, onResult });
  failed.sort((one, other) => one.seed - other.seed);
  return { seeds, failed, steps, simulatedMs, cpuMs, memoryBytes, coverage };
}

function* untilAborted(seeds: Iterable<number>, signal: AbortSignal | undefined): Generator<number> {
  for (const seed of seeds) {
    if (signal?.aborted === true) return;
    yield seed;
  }
}

/**
 * The fewest faults, and the shortest time, with which the seed still fails with the same check; found by leaving one out
 * after the other.
 */
export async function shrink({ seed, violation }: SeedResult, overrides: PlanOverrides): Promise<PlanOverrides> {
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

/** What can be left out: faults, what the network does besides its cuts, the restore of the group at the end, and some clients. */
export const omittableNames: readonly string[] = [
  ...faultNames,
  "frame loss",
  "frame duplication",
  "frame reordering",
  "call breaks",
  "restore",
  ...optionalClientNames,
];
