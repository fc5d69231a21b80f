/** What the soak runs. Fresh seeds come first, because they find the most. */

import { availableParallelism } from "node:os";
import { hangTimeoutMs } from "../support/cluster-options.ts";
import { seededRandom, shuffled } from "../support/seeded-random.ts";
import { filesForStallingDisk, filesWithLongForm } from "../tiers.ts";
import type { Job, Part } from "./run-parts.ts";

/** Keeps the seeds of the simulator's long runs apart from those of its short runs. */
const longRunOffset = 500_000;
const filesPerStallingJob = 10;
const maxSilenceMs = 300_000;

/** The parts in their order. All their choices follow from `from`. */
export function soakParts(from: number): readonly Part[] {
  const cores = availableParallelism();
  const seeded = (name: string, weight: number, jobs: Iterator<Job>): Part => ({
    name,
    unit: "seeds",
    weight,
    concurrency: cores,
    maxSilenceMs,
    jobs,
  });
  const variables = { DEPOSITO_TEST_SEED: `${from}` };
  // A budget may not suffice for all files, so each soak takes them in another order. One process at a time
  // prints each result at once, so a job that is cut off has shown its failures.
  const testJobs = (option: string, batches: readonly (readonly string[])[]): Iterator<Job> =>
    shuffled(batches, seededRandom(from))
      .map((files) => ({ script: "test", args: [option, "--parallel", "1", ...files], variables, count: files.length }))
      .values();
  const longForms = filesWithLongForm().map((file) => [file]);
  return [
    // Many combinations of faults find more bugs than a few long runs.
    seeded("simulator, short runs", 3, simulatorJobs(from, 12, ["--duration", "4000"])),
    seeded("simulator, long runs", 3, simulatorJobs(from + longRunOffset, 6, [])),
    seeded("reference model", 3, modelJobs(from, 12, "test/model/sequences.test.ts")),
    seeded("access model", 3, modelJobs(from, 12, "test/model/access/seeds.long.test.ts")),
    {
      name: "long forms",
      unit: "files",
      weight: 5,
      concurrency: cores,
      maxSilenceMs: 2 * maxSilenceMs,
      jobs: testJobs("--long-forms", longForms),
    },
    {
      name: "stalling disk",
      unit: "files",
      weight: 3,
      // Stalled tests mostly wait.
      concurrency: 2 * cores,
      maxSilenceMs: hangTimeoutMs,
      jobs: testJobs("--stalling-disk", stallingBatches()),
    },
  ];
}

function* simulatorJobs(from: number, count: number, options: readonly string[]): Generator<Job> {
  for (let first = from; ; first += count)
    yield { script: "simulate", args: ["--from", `${first}`, "--seeds", `${count}`, "--jobs", "1", ...options], count };
}

function* modelJobs(from: number, count: number, file: string): Generator<Job> {
  for (let first = from; ; first += count)
    yield { script: "test", args: [file], variables: { DEPOSITO_MODEL_SEEDS: `${first}-${first + count - 1}` }, count };
}

/** The tests for the stalling disk, in batches of neighbours. */
function stallingBatches(): readonly (readonly string[])[] {
  const files = filesForStallingDisk();
  return Array.from({ length: Math.ceil(files.length / filesPerStallingJob) }, (_, at) =>
    files.slice(at * filesPerStallingJob, (at + 1) * filesPerStallingJob),
  );
}
