import { availableParallelism } from "node:os";
import { type CampaignReport, omittableNames, runCampaign, shrink } from "../test/simulator/campaign.ts";
import { replayCommand, saveFinding } from "../test/simulator/findings.ts";
import { detectMutant, maxSeeds } from "../test/simulator/mutants/hunt.ts";
import { mutants } from "../test/simulator/mutants/mutants.ts";
import type { PlanOverrides } from "../test/simulator/plan.ts";
import { runSeed } from "../test/simulator/run-seed.ts";
import { exitWithUsage, integerOption, readOptions } from "./options.ts";

// Runs whole clusters in virtual time with injected faults, one for each seed (test/simulator/).

const usage = `npm run simulate [-- [--seeds N] [--from S] [--minutes M] [--jobs J] [--nodes 3|5] [--seed S [--trace]]]

  --seeds N     so many seeds; 200 if left out
  --from S      the first of them; 1 if left out
  --minutes M   no seed is begun after M minutes; without --seeds, as many as there is time for
  --jobs J      so many seeds, or mutants, at a time, each in a process of its own; one for each core if left out
  --nodes N     clusters of N nodes; else each seed draws it
  --seed S      this one seed, and its trace hash: the same in every run
  --trace       prints everything that happens in it
  --mutants     plants known bugs in the production code, and says which check finds each
  --mutant M    only those whose name has M in it
  --without F   leaves the fault F out, as the shrinking of a failed seed found; may be given more than once
  --copies      in each world copies rot and disks die, wherever another good copy is left; --no-copies: in none; else in two of five
  --duration T  faults strike for T virtual milliseconds; else each seed draws it
`;

const { values } = readOptions(usage, {
  allowNegative: true,
  options: {
    seeds: { type: "string" },
    from: { type: "string" },
    minutes: { type: "string" },
    jobs: { type: "string" },
    nodes: { type: "string" },
    seed: { type: "string" },
    trace: { type: "boolean", default: false },
    without: { type: "string", multiple: true, default: [] },
    duration: { type: "string" },
    copies: { type: "boolean" },
    mutants: { type: "boolean", default: false },
    mutant: { type: "string" },
  },
});

const number = (option: "seeds" | "from" | "minutes" | "jobs" | "nodes" | "seed" | "duration", from = 1) =>
  integerOption(usage, option, values[option], { from });
const [seeds, from = 1, minutes, jobs, seed] = [
  number("seeds"),
  number("from", 0),
  number("minutes"),
  number("jobs"),
  number("seed", 0),
];
const overrides: PlanOverrides = {
  nodes: number("nodes"),
  durationMs: number("duration"),
  without: values.without,
  hurtsCopies: values.copies,
};

const unknownFault = values.without.find((name) => !omittableNames.includes(name));
if (unknownFault !== undefined)
  exitWithUsage(usage, `--without ${unknownFault}: there is no such fault, only ${omittableNames.join(", ")}.`);

/** Where what was found is kept; not in git. */
const findings = "simulator-findings";
const progressMs = 60_000;

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** One seed, in full. */
async function runOne(seed: number): Promise<boolean> {
  const report = await runSeed(seed, overrides, { keepsTrace: values.trace });
  for (const line of report.trace) print(line);
  const { violation, traceHash, steps, simulatedMs } = report;
  print(`seed ${seed}: ${(simulatedMs / 1000).toFixed(1)} s simulated in ${steps} steps, trace ${traceHash}`);
  if (violation !== undefined) {
    print(`✖ ${violation.message}`);
    if (violation.cause instanceof Error) print(String(violation.cause.stack));
    print(`kept in ${await saveFinding(findings, { seed, overrides, message: violation.message }, runSeed)}`);
  }
  return violation === undefined;
}

async function runMany(): Promise<boolean> {
  const count = seeds ?? (minutes === undefined ? 200 : Number.POSITIVE_INFINITY);
  let completed = 0;
  setInterval(() => process.stderr.write(`${completed} seeds played\n`), progressMs).unref();
  const interrupted = new AbortController();
  process.once("SIGINT", () => interrupted.abort());
  const signals = [interrupted.signal];
  if (minutes !== undefined) signals.push(AbortSignal.timeout(minutes * 60_000));
  let saving = Promise.resolve();
  const keep = (seed: number, message: string) =>
    saveFinding(findings, { seed, overrides, message }, runSeed)
      .then((path) => `kept in ${path}`)
      .catch((error: unknown) => `not kept: ${String(error)}`)
      .then((how) => print(`seed ${seed} is ${how}`));
  const report = await runCampaign({
    seeds: seedsFrom(from, count),
    overrides,
    jobs: Math.min(count, jobs ?? availableParallelism()),
    signal: AbortSignal.any(signals),
    onSeed: ({ seed, violation }) => {
      completed += 1;
      if (violation === undefined) return;
      print(`✖ seed ${seed}: ${violation.message}`);
      saving = saving.then(() => keep(seed, violation.message)); // one world at a time
    },
  });
  await saving;
  for (const line of linesOf(report)) print(line);
  if (interrupted.signal.aborted) return false;
  for (const failed of report.failed.slice(0, 3)) {
    const smaller = await shrink(failed, overrides);
    print(`\nreplay: ${replayCommand(failed.seed, overrides)}`);
    print(`the least of it: ${replayCommand(failed.seed, smaller)} --trace`);
  }
  return report.failed.length === 0;
}

function* seedsFrom(first: number, count: number): Generator<number> {
  for (let seed = first; seed < first + count; seed += 1) yield seed;
}

function linesOf(report: CampaignReport): readonly string[] {
  const { seeds, failed, steps, simulatedMs, cpuMs, memoryBytes, coverage } = report;
  return [
    ...coverage.report(),
    "",
    `${seeds} seeds, ${failed.length} failed; ${(simulatedMs / 3_600_000).toFixed(2)} hours simulated in ` +
      `${(cpuMs / 1000).toFixed(1)} s of CPU: ${(simulatedMs / cpuMs).toFixed(0)} × real time, ` +
      `${Math.round((steps / cpuMs) * 1000)} steps/s, ${(cpuMs / Math.max(1, seeds)).toFixed(0)} ms a seed, ` +
      `${Math.round(memoryBytes / 2 ** 20)} MiB a process`,
  ];
}

/** Every planted bug, and what found it. */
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
