/**
 * The benchmark's table for a cluster in which one node keeps stalling. Every measurement has a new cluster, which has
 * learned nothing about that node yet:
 *
 *     start, store files | warm-up | healthy period | slow period
 *                                                   ^ the first stall
 */

import { runPaced } from "./load/paced.ts";
import type { Outcome } from "./load/run.ts";
import type { System } from "./systems/system.ts";
import { digits, failuresOf, markdownTable, medianOf } from "./table.ts";
import { smallRequests, storeSmallFiles } from "./workloads.ts";

/** One node stands still for `stillMs` at the start of every `cycleMs`. */
export interface Stall {
  readonly title: string;
  readonly role: "follower" | "leader";
  readonly stillMs: number;
  readonly cycleMs: number;
}

/** What one kind of request took in one cluster, before the stalls and during them. */
export interface StallRound {
  readonly title: string;
  readonly system: string;
  readonly healthy: Outcome;
  readonly slow: Outcome;
}

export const stalls: readonly Stall[] = [
  { title: "a slow follower", role: "follower", stillMs: 1900, cycleMs: 2000 },
  // Shorter than the election timeout, so that the followers do not simply take the leader for dead.
  { title: "a slow leader", role: "leader", stillMs: 400, cycleMs: 450 },
];

/** For each kind of request. A healthy cluster on two cores has time to spare at this rate. */
const perSecond = 50;

/** Measures a cluster that has just started. `seconds` is the length of each period. */
export async function measureStall(system: System, stall: Stall, seconds: number): Promise<readonly StallRound[]> {
  // All nodes store these files, so a third of the reads ask a node that has to fetch the file from another.
  await storeSmallFiles(system);
  const kinds = smallRequests(system);
  const loadWithout = (node: number, loadSeconds: number) => {
    const urls = system.urls.toSpliced(node, 1);
    return Promise.all(kinds.map(({ request }) => runPaced({ urls, perSecond, seconds: loadSeconds, request })));
  };
  await loadWithout(await nodeIn(stall.role, system), seconds / 4);
  const healthy = await loadWithout(await nodeIn(stall.role, system), seconds);
  const node = await nodeIn(stall.role, system);
  const stopStalling = startStalling(system.pids[node] as number, stall);
  const slow = await loadWithout(node, seconds).finally(stopStalling);
  return kinds.map(({ title }, at) => ({
    title: `${stall.title}: ${title}`,
    system: system.name,
    healthy: healthy[at] as Outcome,
    slow: slow[at] as Outcome,
  }));
}

/** In a system without a leader, any node serves for either role. */
async function nodeIn(role: Stall["role"], { findLeader, urls }: System): Promise<number> {
  const leader = (await findLeader?.()) ?? 0;
  return role === "leader" ? leader : (leader + 1) % urls.length;
}

/** @returns a function that ends the stalls. */
function startStalling(pid: number, { stillMs, cycleMs }: Stall): () => void {
  let timer: NodeJS.Timeout;
  const stop = () => {
    process.kill(pid, "SIGSTOP");
    timer = setTimeout(resume, stillMs);
  };
  const resume = () => {
    process.kill(pid, "SIGCONT");
    timer = setTimeout(stop, cycleMs - stillMs);
  };
  stop();
  return () => {
    clearTimeout(timer);
    process.kill(pid, "SIGCONT");
  };
}

/** Renders the medians of the rounds. */
export function stallTableOf(allRounds: readonly StallRound[]): string {
  const rows = [...Map.groupBy(allRounds, ({ title }) => title)].flatMap(([title, ofTitle]) =>
    [...Map.groupBy(ofTitle, ({ system }) => system)].map(([system, rounds], at) => {
      const [healthy, slow] = [rounds.map((round) => round.healthy), rounds.map((round) => round.slow)];
      const latencies = (outcomes: readonly Outcome[]) =>
        (["p50Ms", "p90Ms", "p99Ms", "maxMs"] as const).map((metric) => digits(medianOf(outcomes, metric))).join(" / ");
      const ratio = digits(medianOf(slow, "p99Ms") / medianOf(healthy, "p99Ms"));
      const failures = failuresOf([...healthy, ...slow]);
      return [at === 0 ? title : "", system, latencies(healthy), latencies(slow), ratio, failures];
    }),
  );
  const columns = "p50 / p90 / p99 / longest, ms";
  return markdownTable(["", "system", `healthy: ${columns}`, `slow: ${columns}`, "p99 over healthy", "failed"], rows);
}
