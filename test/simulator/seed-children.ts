/** Runs seeds in a pool of child processes. */

import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { setTimeout } from "node:timers/promises";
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

/** A finished run leaks its calls that never complete, and one with a history tens of MiB. So processes are recycled. */
const maxProcessBytes = 1 << 30;

/** The check that a hung seed fails. Such a seed cannot be replayed or shrunk, because that would hang too. */
export const hungCheck = "Hung";
/** Wall time, because a hung child cannot report its CPU time. The slowest seeds take about a tenth of this. */
const defaultHungAfterMs = 300_000;

export interface PoolOptions {
  readonly overrides: PlanOverrides;
  /** The number of parallel processes. */
  readonly jobs: number;
  /** Once aborted, no further seed starts, and running seeds are ended without a result. */
  readonly signal?: AbortSignal | undefined;
  /** A seed that runs for this long is ended, and fails. */
  readonly hungAfterMs?: number;
}

/**
 * Runs seeds in `jobs` processes, each of which takes the next seed when it is free, and reports each result. Returns
 * the seeds that `signal` ended.
 * @throws {Error} if a process exits unexpectedly; the message names the seed.
 */
export async function runSeedsInChildren(
  seeds: Iterator<number>,
  options: PoolOptions,
  onResult: (result: SeedResult) => void,
): Promise<readonly number[]> {
  const unfinished: number[] = [];
  const takeSeed = (): number | undefined => (options.signal?.aborted === true ? undefined : seeds.next().value);
  const runBatch = async (first: number): Promise<void> => {
    const worker = fork(child, [JSON.stringify(options.overrides)], { execArgv });
    try {
      for (let seed: number | undefined = first; seed !== undefined; seed = takeSeed()) {
        const result = await runInChild(worker, seed, options);
        if (result === undefined) unfinished.push(seed);
        else onResult(result);
        if ((result?.memoryBytes ?? 0) > maxProcessBytes || result?.violation?.check === hungCheck) return;
      }
    } finally {
      worker.kill();
    }
  };
  const runAll = async (): Promise<void> => {
    for (let seed = takeSeed(); seed !== undefined; seed = takeSeed()) await runBatch(seed);
  };
  await Promise.all(Array.from({ length: options.jobs }, runAll));
  return unfinished.sort((one, other) => one - other);
}

/** Returns undefined if `signal` is aborted first. */
async function runInChild(
  worker: ChildProcess,
  seed: number,
  { signal: stop, hungAfterMs = defaultHungAfterMs }: PoolOptions,
): Promise<SeedResult | undefined> {
  const ended = new AbortController();
  const { signal } = ended;
  worker.send(seed);
  try {
    return await Promise.race([
      once(worker, "message", { signal }).then(([result]) => result as SeedResult),
      once(worker, "exit", { signal }).then(([code, exitSignal]) => {
        throw new Error(`the process that ran seed ${seed} exited with ${code ?? exitSignal}`);
      }),
      setTimeout(hungAfterMs, hungResult(seed, hungAfterMs), { signal }),
      ...(stop === undefined ? [] : [once(stop, "abort", { signal }).then(() => undefined)]),
    ]);
  } finally {
    ended.abort();
  }
}

function hungResult(seed: number, afterMs: number): SeedResult {
  const violation = { check: hungCheck, message: `${hungCheck}: the run has not ended after ${afterMs / 1000} s` };
  return { seed, violation, steps: 0, simulatedMs: 0, coverage: [], cpuMs: 0, memoryBytes: 0 };
}
