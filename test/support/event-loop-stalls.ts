/** Finds the code that blocks the event loop. */

import type { Profiler } from "node:inspector";
import { Session } from "node:inspector/promises";

/** A period in which the event loop ran nothing else, not even timers. */
export interface EventLoopStall {
  /** CPU time of this thread, which other processes and a slow disk do not affect. */
  readonly cpuMs: number;
  /** The product functions that were running, the busiest first. */
  readonly culprits: string;
}

const intervalMs = 5;
const product = new URL("../../node/", import.meta.url).href;

interface StallInterval {
  readonly fromUs: number;
  readonly untilUs: number;
  readonly cpuMs: number;
}

/**
 * Runs `work` and returns the stalls of more than `thresholdMs` of CPU time, the longest first. A late timer detects a
 * stall, and a CPU profile attributes it.
 */
export async function findEventLoopStalls(
  thresholdMs: number,
  work: () => Promise<void>,
): Promise<readonly EventLoopStall[]> {
  const session = new Session();
  session.connect();
  await session.post("Profiler.enable");
  await session.post("Profiler.setSamplingInterval", { interval: 1000 });
  await session.post("Profiler.start");
  const stalls: StallInterval[] = [];
  let [used, fromUs] = [process.threadCpuUsage(), nowUs()];
  const timer = setInterval(() => {
    const { user, system } = process.threadCpuUsage(used);
    const untilUs = nowUs();
    const cpuMs = (user + system) / 1000;
    if (cpuMs > thresholdMs) stalls.push({ fromUs, untilUs, cpuMs });
    [used, fromUs] = [process.threadCpuUsage(), nowUs()];
  }, intervalMs);
  try {
    await work();
    // Let the timer fire once more, to detect a stall at the very end.
    await new Promise((resolve) => setTimeout(resolve, 2 * intervalMs));
  } finally {
    clearInterval(timer);
  }
  const { profile } = await session.post("Profiler.stop");
  session.disconnect();
  const samples = productSamplesIn(profile);
  return stalls
    .toSorted((one, other) => other.cpuMs - one.cpuMs)
    .map(({ cpuMs, fromUs: from, untilUs: until }) => ({
      cpuMs: Math.round(cpuMs),
      culprits: busiest(samples.filter(({ atUs }) => atUs >= from && atUs <= until).map(({ name }) => name)),
    }));
}

function nowUs(): number {
  return Number(process.hrtime.bigint() / 1000n);
}

/** The innermost product function of each sample. */
function productSamplesIn({ nodes, samples = [], timeDeltas = [], startTime }: Profiler.Profile) {
  const parents = new Map(nodes.flatMap(({ id, children = [] }) => children.map((child) => [child, id] as const)));
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const nameOf = (sample: number): string | undefined => {
    for (let id: number | undefined = sample; id !== undefined; id = parents.get(id)) {
      const { url = "", functionName = "" } = byId.get(id)?.callFrame ?? {};
      if (url.startsWith(product)) return `${functionName || "(anonymous)"} in ${url.slice(product.length)}`;
    }
    return undefined;
  };
  let atUs = startTime;
  return samples.flatMap((sample, at) => {
    atUs += timeDeltas[at] ?? 0;
    const name = nameOf(sample);
    return name === undefined ? [] : [{ atUs, name }];
  });
}

function busiest(names: readonly string[]): string {
  const counts = Map.groupBy(names, (name) => name)
    .entries()
    .map(([name, { length }]) => ({ name, length }));
  const first = [...counts].toSorted((one, other) => other.length - one.length).slice(0, 3);
  return first.map(({ name }) => name).join(", ") || "no product code";
}
