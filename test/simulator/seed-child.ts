/** The child process of `seed-children.ts`. It runs the seeds that its parent sends, one at a time. */

import type { PlanOverrides } from "./plan.ts";
import { runSeed } from "./run-seed.ts";
import type { SeedResult } from "./seed-children.ts";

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
// Ctrl-C reaches every process in the terminal. The parent decides what happens to the running seed.
process.on("SIGINT", () => undefined);
