/** Measures the CPU time and peak memory of a benchmarked system's processes, using Linux's /proc. */

import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { cpuSecondsOf, peakMemoryBytes } from "../test/support/process-stats.ts";

/** The resources that all processes of a system used during a measurement. */
export interface Usage {
  readonly cpuMs: number;
  /** The sum of each process's highest resident memory. */
  readonly peakBytes: number;
}

/** Starts a measurement. @returns a function that stops it and returns the usage. */
export function measureUsage(pids: readonly number[]): () => Usage {
  for (const pid of pids) writeFileSync(`/proc/${pid}/clear_refs`, "5"); // resets the peak, see proc(5)
  const cpuMs = () => 1000 * sum(pids.map(cpuSecondsOf));
  const before = cpuMs();
  return () => ({ cpuMs: cpuMs() - before, peakBytes: sum(pids.map(peakMemoryBytes)) });
}

/**
 * Like `measureUsage`, for idle processes, for which a resolution of 10 ms is too coarse. Misses threads that exit
 * during the measurement.
 */
export function measureIdleUsage(pids: readonly number[]): () => Usage {
  const stopMeasuring = measureUsage(pids);
  const before = cpuMsByThread(pids);
  return () => {
    const spent = [...cpuMsByThread(pids)].map(([thread, cpuMs]) => cpuMs - (before.get(thread) ?? 0));
    return { ...stopMeasuring(), cpuMs: sum(spent) };
  };
}

function cpuMsByThread(pids: readonly number[]): ReadonlyMap<string, number> {
  const threads = pids.flatMap((pid) => readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`));
  const spent = new Map<string, number>();
  for (const thread of threads) {
    try {
      spent.set(thread, Number.parseInt(readFileSync(`${thread}/schedstat`, "utf8"), 10) / 1e6);
    } catch (error) {
      if (existsSync(thread)) throw error;
    }
  }
  return spent;
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
