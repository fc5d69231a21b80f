/** Measures the CPU time and peak memory of a benchmarked system's processes, using Linux's /proc. */

import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { anonymousMemoryBytes, cpuSecondsOf, peakMemoryBytes } from "../test/support/process-stats.ts";

/** The resources that all processes of a system used during a measurement. */
export interface Usage {
  readonly cpuMs: number;
  /** The sum of each process's highest memory use. */
  readonly peakBytes: number;
}

/** Anonymous memory leaves out mapped files, such as the executable, which Linux evicts at a container's limit. */
export type MemoryKind = "resident" | "anonymous";

const sampleMs = 10;

/** Starts a measurement. @returns a function that stops it and returns the usage. */
export function measureUsage(pids: readonly number[], memory: MemoryKind = "resident"): () => Usage {
  const peaks = pids.map(memory === "resident" ? watchResidentPeak : watchAnonymousPeak);
  const cpuMs = () => 1000 * sum(pids.map(cpuSecondsOf));
  const before = cpuMs();
  return () => ({ cpuMs: cpuMs() - before, peakBytes: sum(peaks.map((stop) => stop())) });
}

function watchResidentPeak(pid: number): () => number {
  writeFileSync(`/proc/${pid}/clear_refs`, "5"); // resets the peak, see proc(5)
  return () => peakMemoryBytes(pid);
}

/** Takes samples, because Linux records no peak of anonymous memory. */
function watchAnonymousPeak(pid: number): () => number {
  let peakBytes = anonymousMemoryBytes(pid);
  const timer = setInterval(() => {
    peakBytes = Math.max(peakBytes, anonymousMemoryBytes(pid));
  }, sampleMs);
  return () => {
    clearInterval(timer);
    return peakBytes;
  };
}

/**
 * Like `measureUsage`, for idle processes, for which a resolution of 10 ms is too coarse. Misses threads that exit
 * during the measurement.
 */
export function measureIdleUsage(pids: readonly number[], memory: MemoryKind = "resident"): () => Usage {
  const stopMeasuring = measureUsage(pids, memory);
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

/** The CPU time of this process's children that have exited: `cutime` and `cstime` of proc(5), in ticks of 10 ms. */
export function exitedChildrenCpuMs(): number {
  const stat = readFileSync("/proc/self/stat", "utf8");
  return 10 * sum(stat.slice(stat.lastIndexOf(")")).split(" ").slice(14, 16).map(Number));
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
