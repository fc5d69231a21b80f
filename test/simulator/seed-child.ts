import type { PlanOverrides } from "./plan.ts";
import { runSeed } from "./run-seed.ts";
import type { SeedResult } from "./seed-children.ts";

// Plays the seeds that its parent asks for, one after the other, until the parent lets go; started by `seed-children.ts`.

const overrides = JSON.parse(process.argv[2] ?? "{}") as PlanOverrides;

async function runAndReport(seed: number): Promise<void> {
  const startUsage = process.cpuUsage();
  const { violation, steps, simulatedMs, coverage } = await runSeed(seed, overrides);
  const { user, system } = process.cpuUsage(startUsage);
  const result: SeedResult = {
    seed,
    violation: violation && { check: violation.check, message: violation.message },
    steps,
    simulatedMs,
    coverage: [...coverage],
    cpuMs: (user + system) / 1000,
    memoryBytes: process.memoryUsage.rss(),
  };
  process.send?.(result);
}

process.on("message", (seed) => void runAndReport(seed as number));
// Ctrl-C reaches every process of the terminal: the parent decides what becomes of the seed under way.
process.on("SIGINT", () => undefined);
