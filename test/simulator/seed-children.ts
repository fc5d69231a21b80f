import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import type { PlanOverrides } from "./plan.ts";

/** What one seed came to, as a child tells it. */
export interface SeedResult {
  readonly seed: number;
  readonly violation: { readonly check: string; readonly message: string } | undefined;
  readonly steps: number;
  readonly simulatedMs: number;
  readonly coverage: readonly (readonly [string, number])[];
  /** Of the child's CPU, as real time also counts what else the machine does. */
  readonly cpuMs: number;
  /** What the child takes of the machine's memory, now. */
  readonly memoryBytes: number;
}

const child = fileURLToPath(new URL("seed-child.ts", import.meta.url));

/**
 * One world is small and its garbage short-lived: a large young generation, collected by the thread that plays, suits it.
 * What worlds leave behind is collected once for several of them.
 * Stack traces are off; a replay, which runs without these flags, has them.
 */
const execArgv = [
  "--single-threaded-gc",
  "--min-semi-space-size=32",
  "--max-semi-space-size=32",
  "--initial-old-space-size=600",
  "--stack-trace-limit=0",
];

/** Worlds that are over leave about 100 KiB each behind: calls that are not answered any more. */
const seedsPerProcess = 1000;

/**
 * Plays seeds in `jobs` processes at a time, each the next one as soon as it is free; tells of each as it ends.
 * @throws {Error} when a process ends by itself; the message names the seed.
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
    throw new Error(`the process that played seed ${seed} ended with ${code ?? exitSignal}`);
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
