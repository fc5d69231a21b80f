/** `npm run campaign`: the command line of the fault-injection tests on real clusters (test/campaign/). */

import { runCampaign } from "../test/campaign/campaign.ts";
import { measureFailover } from "../test/campaign/failover.ts";
import { integerOption, readOptions } from "./options.ts";

const usage = `npm run campaign [-- --minutes M] [--nodes 3|5] [--seed S]
npm run campaign -- --failover N

Kills, pauses, partitions, fills and corrupts the nodes of real clusters under load, and checks every response.
  --minutes M    duration (default: 10)
  --nodes 3|5    cluster size (default: alternates between 3 and 5)
  --seed S       determines the faults: kinds, pauses, durations, targets. Real timing still varies between runs
  --failover N   instead, kills the leader N times and stops it N times under load, and measures the write outage
Ctrl-C runs the audits and exits. Exit code 1 means that a guarantee was violated; the output says where to look.
`;

const { values } = readOptions(usage, {
  options: {
    minutes: { type: "string" },
    nodes: { type: "string" },
    seed: { type: "string" },
    failover: { type: "string" },
  },
});

const number = (option: "minutes" | "nodes" | "seed" | "failover", from = 1) =>
  integerOption(usage, option, values[option], { from });
// With fewer than three nodes, no node may be damaged.
const [minutes = 10, nodes, failovers] = [number("minutes"), number("nodes", 3), number("failover")];
const seed = number("seed", 0) ?? Date.now() % 1_000_000;

const controller = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => controller.abort());
const stop = controller.signal;

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

async function main(): Promise<boolean> {
  if (failovers !== undefined) return await measureFailover(failovers, stop, print);
  print(`seed ${seed}`);
  return await runCampaign({ minutes, sizes: nodes === undefined ? [3, 5] : [nodes], seed, stop, print });
}

process.exitCode = (await main()) ? 0 : 1;
