/**
 * `npm run simulate`: the command line of the deterministic simulator (test/simulator/). For each seed, it runs a whole
 * cluster in virtual time with injected faults.
 */

import { availableParallelism } from "node:os";
import { currentLevel, oldestServedLevel } from "../node/catalog/model/level.ts";
import { type CampaignReport, omittableNames, runCampaign, shrink } from "../test/simulator/campaign.ts";
import { replayCommand, saveFinding } from "../test/simulator/findings.ts";
import { detectMutant, maxSeeds } from "../test/simulator/mutants/hunt.ts";
import { mutants } from "../test/simulator/mutants/mutants.ts";
import type { PlanOverrides } from "../test/simulator/plan.ts";
import { runSeed } from "../test/simulator/run-seed.ts";
import { hungCheck, type SeedResult } from "../test/simulator/seed-children.ts";
import { exitWithUsage, integerOption, readOptions } from "./options.ts";

const usage = `npm run simulate [-- [--seeds N] [--from S] [--seconds T] [--jobs J] [--nodes 3|5] [--seed S [--trace]]]

  --seeds N     number of seeds (default: 200)
  --from S      first seed (default: 1)
  --seconds T   ends after T seconds; without --seeds, runs as many seeds as fit. Seeds that are still running then
                neither pass nor fail, and failed seeds are not shrunk. Fails if no seed has finished
  --minutes M   the same, in minutes
  --jobs J      seeds or mutants to run in parallel, each in its own process (default: one per core)
  --nodes N     cluster size (default: chosen by the seed)
  --seed S      runs only this seed and prints its trace hash, which is the same in every run
  --trace       prints every event of that seed
  --shrink      if a seed fails, finds the fewest faults and the shortest duration with which it does; takes minutes
  --mutants     plants known bugs in the production code, and reports which check finds each
  --mutant M    only the mutants whose name contains M
  --without F   omits the fault F, as suggested by shrinking a failed seed; can be repeated
  --copies      corrupts replicas and fails disks, if an intact replica remains; --no-copies: never (default: 2 in 5 seeds)
  --remotes     keeps replicas on faulty remotes too; --no-remotes: never (default: 1 in 4 seeds)
  --claims      acts on what the nodes say about their health; --no-claims: never (default: 1 in 12 seeds)
  --encryption  encrypts a nearly full store, rotates and restores; --no-encryption: never (default: 1 in 24 seeds)
  --spares      damages each file of a sole node's metadata in turn; --no-spares: never (default: 1 in 24 seeds)
  --points      restores every recovery point of a store in use; --no-points: never (default: 1 in 24 seeds)
  --mirrors     restores from each mirror, also after a rollback; --no-mirrors: never (default: 1 in 24 seeds)
  --duration T  injects faults for T virtual milliseconds (default: chosen by the seed)
  --upgrade-from L  starts at level L and upgrades (default: 1 in 6 seeds)

A seed that runs for five minutes counts as hung, and fails.
`;

const { values } = readOptions(usage, {
  allowNegative: true,
  options: {
    seeds: { type: "string" },
    from: { type: "string" },
    seconds: { type: "string" },
    minutes: { type: "string" },
    jobs: { type: "string" },
    nodes: { type: "string" },
    seed: { type: "string" },
    trace: { type: "boolean", default: false },
    shrink: { type: "boolean", default: false },
    "upgrade-from": { type: "string" },
    without: { type: "string", multiple: true, default: [] },
    duration: { type: "string" },
    copies: { type: "boolean" },
    remotes: { type: "boolean" },
    claims: { type: "boolean" },
    encryption: { type: "boolean" },
    spares: { type: "boolean" },
    points: { type: "boolean" },
    mirrors: { type: "boolean" },
    mutants: { type: "boolean", default: false },
    mutant: { type: "string" },
  },
});

const number = (option: "seeds" | "from" | "seconds" | "minutes" | "jobs" | "nodes" | "seed" | "duration", from = 1) =>
  integerOption(usage, option, values[option], { from });
const [seeds, from = 1, seconds, minutes, jobs, seed] = [
  number("seeds"),
  number("from", 0),
  number("seconds"),
  number("minutes"),
  number("jobs"),
  number("seed", 0),
];
const overrides: PlanOverrides = {
  nodes: number("nodes"),
  durationMs: number("duration"),
  without: values.without,
  hurtsCopies: values.copies,
  checksClaims: values.claims,
  encryptsStore: values.encryption,
  damagesSoleNode: values.spares,
  restoresPoints: values.points,
  copiesToMirrors: values.mirrors,
  remotes: values.remotes,
  upgradesFrom: integerOption(usage, "upgrade-from", values["upgrade-from"], {
    from: oldestServedLevel,
    to: currentLevel - 1,
  }),
};

if (seconds !== undefined && minutes !== undefined) exitWithUsage(usage, "Use either --seconds or --minutes.");
const budgetSeconds = minutes === undefined ? seconds : minutes * 60;
if (budgetSeconds !== undefined && (seed !== undefined || values.mutants || values.mutant !== undefined))
  exitWithUsage(
    usage,
    "--seconds and --minutes limit a range of seeds; omit them with --seed, --mutant and --mutants.",
  );

const unknownFault = values.without.find((name) => !omittableNames.includes(name));
if (unknownFault !== undefined)
  exitWithUsage(usage, `--without ${unknownFault}: unknown fault; use one of ${omittableNames.join(", ")}.`);

/** The folder for the reports of failed seeds. Git ignores it. */
const findings = "simulator-findings";
const progressMs = 60_000;

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** Runs one seed and prints its details. */
async function runOne(seed: number): Promise<boolean> {
  const report = await runSeed(seed, overrides, { keepsTrace: values.trace });
  for (const line of report.trace) print(line);
  const { violation, traceHash, steps, simulatedMs } = report;
  print(`seed ${seed}: ${(simulatedMs / 1000).toFixed(1)} s simulated in ${steps} steps, trace ${traceHash}`);
  if (violation !== undefined) {
    print(`✖ ${violation.message}`);
    if (violation.cause instanceof Error) print(String(violation.cause.stack));
    print(`saved in ${await saveFinding(findings, { seed, overrides, message: violation.message }, runSeed)}`);
    if (values.shrink) await printMinimalReplay({ seed, violation });
  }
  return violation === undefined;
}

async function printMinimalReplay(failed: Pick<SeedResult, "seed" | "violation">): Promise<void> {
  print(`minimal replay: ${replayCommand(failed.seed, await shrink(failed, overrides))} --trace`);
}

/** A replay runs in this process and cannot be ended, so it would overrun a budget. */
function mayReplay({ violation }: SeedResult): boolean {
  return budgetSeconds === undefined && violation?.check !== hungCheck;
}

async function runMany(): Promise<boolean> {
  const count = seeds ?? (budgetSeconds === undefined ? 200 : Number.POSITIVE_INFINITY);
  let completed = 0;
  setInterval(() => process.stderr.write(`${completed} seeds done\n`), progressMs).unref();
  const interrupted = new AbortController();
  for (const name of ["SIGINT", "SIGTERM"]) process.once(name, () => interrupted.abort());
  const ended = new AbortController();
  // The budget includes the time that this process took to start.
  if (budgetSeconds !== undefined)
    setTimeout(() => ended.abort(), Math.max(0, budgetSeconds * 1000 - performance.now())).unref();
  let saving = Promise.resolve();
  const keep = (result: SeedResult, message: string) =>
    saveFinding(findings, { seed: result.seed, overrides, message }, mayReplay(result) ? runSeed : undefined)
      .then((path) => `saved in ${path}`)
      .catch((error: unknown) => `not saved: ${String(error)}`)
      .then((how) => print(`seed ${result.seed} is ${how}`));
  const report = await runCampaign({
    seeds: seedsFrom(from, count),
    overrides,
    jobs: Math.min(count, jobs ?? availableParallelism()),
    signal: AbortSignal.any([interrupted.signal, ended.signal]),
    onSeed: (result) => {
      const { seed, violation } = result;
      completed += 1;
      if (violation === undefined) return;
      print(`✖ seed ${seed}: ${violation.message}`);
      saving = saving.then(() => keep(result, violation.message)); // saving may replay the seed, so do one at a time
    },
  });
  await saving;
  for (const line of linesOf(report)) print(line);
  if (interrupted.signal.aborted) return false;
  for (const failed of report.failed.slice(0, 3)) {
    print(`\nreplay: ${replayCommand(failed.seed, overrides)}`);
    if (values.shrink && mayReplay(failed)) await printMinimalReplay(failed);
  }
  return report.finished.length > 0 && report.failed.length === 0;
}

function* seedsFrom(first: number, count: number): Generator<number> {
  for (let seed = first; seed < first + count; seed += 1) yield seed;
}

function linesOf(report: CampaignReport): readonly string[] {
  const { finished, unfinished, failed, steps, simulatedMs, cpuMs, memoryBytes, coverage } = report;
  const notFinished =
    unfinished.length === 0 ? [] : [`not finished (neither passed nor failed): ${unfinished.join(", ")}`];
  if (finished.length === 0) return [...notFinished, "✖ no seed has finished; allow more time"];
  return [
    ...coverage.report(),
    "",
    ...notFinished,
    `${finished.length} seeds finished, from ${finished[0]} to ${finished.at(-1)}; ${failed.length} failed`,
    `${(simulatedMs / 3_600_000).toFixed(2)} hours simulated in ` +
      `${(cpuMs / 1000).toFixed(1)} s of CPU: ${(simulatedMs / cpuMs).toFixed(0)} × real time, ` +
      `${Math.round((steps / cpuMs) * 1000)} steps/s, ${(cpuMs / finished.length).toFixed(0)} ms a seed, ` +
      `${Math.round(memoryBytes / 2 ** 20)} MiB a process`,
  ];
}

/** Runs the simulator against each planted bug, and prints the check that caught it. */
async function runMutants(): Promise<boolean> {
  const selected = mutants.filter(({ name }) => values.mutant === undefined || name.includes(values.mutant));
  if (selected.length === 0) exitWithUsage(usage, `--mutant ${values.mutant}: no mutant has that in its name.`);
  let survived = 0;
  const queue = selected.values();
  const worker = async () => {
    for (const mutant of queue) {
      const caught = await detectMutant(mutant);
      if (caught === undefined) survived += 1;
      const how = caught === undefined ? "SURVIVED" : `seed ${String(caught.seed).padStart(3)}  ${caught.check}`;
      print(`${mutant.name.padEnd(70)} ${how}`);
      if (caught !== undefined && values.mutant !== undefined) print(caught.message);
    }
  };
  await Promise.all(Array.from({ length: jobs ?? availableParallelism() }, worker));
  print(`\n${selected.length} mutants, ${survived} survived ${maxSeeds} seeds`);
  return survived === 0;
}

async function main(): Promise<boolean> {
  if (values.mutants || values.mutant !== undefined) return runMutants();
  return seed === undefined ? runMany() : runOne(seed);
}

process.exitCode = (await main()) ? 0 : 1;
