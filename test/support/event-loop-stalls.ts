import type { Profiler } from "node:inspector";
import { Session } from "node:inspector/promises";

/** A time in which nothing else had its turn on the event loop, timers included. */
export interface EventLoopStall {
  /** Processor time of this thread: other programs, and a disk that is slow, do not change it. */
  readonly cpuMs: number;
  /** Who did it: functions of the product, the one that took most first. */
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
 * Runs `work` and tells which pieces of it held the event loop for more than `thresholdMs` of processor time, the longest first. A timer
 * that comes late says that there was one, and a profile of the same moment says whose.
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
    // What held the loop last is seen by the timer that comes behind it.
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

/** Who was at work at each moment: the innermost function of the product. */
function productSamplesIn({ nodes, samples = [], timeDeltas = [], startTime }: Profiler.Profile) {
  const parents = new Map(nodes.flatMap(({ id, children = [] }) => children.map((child) => [child, id] as const)));
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const nameOf = (sample: number): string | undefined => {
    for (let id: number | undefined = sample; id !== undefined; id = parents.get(id)) {
      const { url = "", functionName = "" } = byId.get(id)?.callFrame ?? {};
      if (url.startsWith(product)) return `${functionName || "(nameless)"} in ${url.slice(product.length)}`;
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
  return first.map(({ name }) => name).join(", ") || "nothing of the product";
}
