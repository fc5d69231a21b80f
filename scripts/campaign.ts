import { runCampaign } from "../test/campaign/campaign.ts";
import { measureFailover } from "../test/campaign/failover.ts";
import { integerOption, readOptions } from "./options.ts";

const usage = `npm run campaign [-- --minutes M] [--nodes 3|5] [--seed S]
npm run campaign -- --failover N

Real clusters are killed, paused, cut off, filled up and damaged while clients work, and every answer is judged.
  --minutes M    how long; 10 if left out
  --nodes 3|5    the size of the cluster; three and five in turn if left out
  --seed S       draws the faults: kinds, pauses, durations, victims. Real timing still differs from run to run
  --failover N   instead: kills the leader N times under load, and stops it N times; how long no deposit succeeds
Ctrl-C ends it after the audits. Exit code 1: a promise was broken; it says where to look.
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
// Of fewer nodes none may be damaged.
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
