/** Measures how long deposits are unavailable when the leader is killed or stopped. */

import type { Exit } from "../../node/server/node-process.ts";
import { Cluster } from "../support/cluster.ts";
import { DepositLoad } from "../support/deposit-load.ts";

type ShutdownKind = "kill" | "stop";

/**
 * Kills (SIGKILL) or stops (SIGTERM) the leader, and returns the time until a deposit started after that is
 * acknowledged. Restarts the node and waits until all nodes are ready.
 * @throws if a stopped leader does not exit with 0.
 */
export async function measureFailoverGap(
  cluster: Cluster,
  load: DepositLoad,
  shutdownKind: ShutdownKind,
): Promise<number> {
  const leader = await cluster.waitForLeader();
  const shutdownMs = performance.now();
  const exited: Promise<Exit | undefined> =
    shutdownKind === "kill" ? leader.kill().then(() => undefined) : leader.stop();
  const resumedMs = await cluster.eventually("a deposit succeeds again", async () => load.firstAfter(shutdownMs));
  const exit = await exited;
  if (shutdownKind === "stop" && exit?.code !== 0) throw new Error(`${leader.id} exited with ${exit?.code}`);
  leader.start();
  await cluster.waitReady();
  await cluster.waitConnected();
  return resumedMs - shutdownMs;
}

/** The nearest-rank percentile, for a `quantile` in (0, 1]. */
function percentile(values: readonly number[], quantile: number): number {
  const index = Math.max(0, Math.ceil(quantile * values.length) - 1);
  return values.toSorted((one, other) => one - other)[index] ?? Number.NaN;
}

/** `median 76, p99 269, max 269 ms of 10`. */
function formatGaps(gapsMs: readonly number[]): string {
  const [median, p99, max] = [0.5, 0.99, 1].map((quantile) => Math.round(percentile(gapsMs, quantile)));
  return `median ${median}, p99 ${p99}, max ${max} ms of ${gapsMs.length}`;
}

/**
 * Kills the leader `times` times and stops it as often, under load and with the default Raft timings. Resolves with
 * whether every acknowledged deposit survived.
 */
export async function measureFailover(
  times: number,
  stop: AbortSignal,
  print: (line: string) => void,
): Promise<boolean> {
  const cluster = await Cluster.create({ config: { raft: {} } });
  try {
    await cluster.start();
    const nodes = cluster.members.map(({ id }) => id);
    const client = await cluster.registerClient();
    const load = new DepositLoad({ client, nodes, writers: 6, replicas: 3, sizeBytes: 2000 });
    for (const shutdownKind of ["kill", "stop"] as const) {
      const gapsMs: number[] = [];
      while (gapsMs.length < times && !stop.aborted) gapsMs.push(await measureFailoverGap(cluster, load, shutdownKind));
      print(`${shutdownKind}: no deposit for ${formatGaps(gapsMs)}`);
    }
    await load.stop();
    await cluster.waitFullyReplicated();
    const lost = (await Promise.all(nodes.map((node) => load.lostFrom(node)))).flat();
    print(`${load.acknowledged.size} deposits acknowledged, ${lost.length} lost`);
    return lost.length === 0;
  } finally {
    await cluster.close();
  }
}
