/** Runs seeds in a pool of child processes. */

import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import type { PlanOverrides } from "./plan.ts";

/** The result of one seed, as reported by a child process. */
export interface SeedResult {
  readonly seed: number;
  readonly violation: { readonly check: string; readonly message: string } | undefined;
  readonly steps: number;
  readonly simulatedMs: number;
  readonly coverage: readonly (readonly [string, number])[];
  /** The child's CPU time. Wall time would depend on the machine's other load. */
  readonly cpuMs: number;
  /** The child's resident set size after the seed. */
  readonly memoryBytes: number;
}

const child = fileURLToPath(new URL("seed-child.ts", import.meta.url));

/**
 * A run is small and its garbage is short-lived, which suits a large young generation collected on the main thread. The
 * old generation is collected only once for several runs. Stack traces are off; a replay runs without these flags and
 * has them.
 */
const execArgv = [
  "--single-threaded-gc",
  "--min-semi-space-size=32",
  "--max-semi-space-size=32",
  "--initial-old-space-size=600",
  "--stack-trace-limit=0",
];

/** Each finished run leaks about 100 KiB of calls that never complete, so processes are recycled. */
const seedsPerProcess = 1000;

/**
 * Runs seeds in `jobs` processes, each of which takes the next seed when it is free, and reports each result.
 * @throws {Error} if a process exits unexpectedly; the message names the seed.
 */
export async function runSeedsInChildren(
  seeds: Iterator<number>,
  options: {
    readonly overrides: PlanOverrides;
    readonly jobs: number;
    readonly onResult: (result: SeedResult) => void;
  },
): Promise<void> {
  const runAll = async (): Promise<void> => {
    for (let next = seeds.next(); next.done !== true; next = seeds.next()) {
      const worker = fork(child, [JSON.stringify(options.overrides)], { execArgv });
      try {
        options.onResult(await runInChild(worker, next.value));
        for (let count = 1; count < seedsPerProcess; count++) {
          next = seeds.next();
          if (next.done === true) return;
          options.onResult(await runInChild(worker, next.value));
        }
      } finally {
        worker.kill();
      }
    }
  };
  await Promise.all(Array.from({ length: options.jobs }, runAll));
}

async function runInChild(worker: ChildProcess, seed: number): Promise<SeedResult> {
  const ended = new AbortController();
  const { signal } = ended;
  const exit = once(worker, "exit", { signal }).then(([code, exitSignal]) => {
    throw new Error(`the process that ran seed ${seed} exited with ${code ?? exitSignal}`);
  });
  worker.send(seed);
  try {
    const [result] = await Promise.race([once(worker, "message", { signal }), exit]);
    return result as SeedResult;
  } finally {
    exit.catch(() => undefined);
    ended.abort();
  }
}
