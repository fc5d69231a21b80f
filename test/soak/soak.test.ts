import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { Difference, Violation } from "../model/findings.ts";
import { temporaryFolder } from "../support/serve.ts";
import { until } from "../support/until.ts";
import { soakParts } from "./parts.ts";
import { summarize } from "./report.ts";
import { type Job, type JobResult, type Part, runParts } from "./run-parts.ts";

const jobOf = (script: string, ...args: string[]): Job => ({ script, args, count: 2 });
const partOf = (name: string, jobs: Iterable<Job>, weight = 1): Part => ({
  name,
  unit: "seeds",
  weight,
  concurrency: 1,
  maxSilenceMs: Number.POSITIVE_INFINITY,
  jobs: jobs[Symbol.iterator](),
});

/** A project whose script `hang` prints its argument, writes its process id to the file `hung`, and never ends. */
function project(t: TestContext): string {
  const root = temporaryFolder(t);
  mkdirSync(join(root, "scripts"));
  const scripts = {
    pass: "",
    fail: "process.exitCode = 1",
    hang: `console.log(process.argv[2]); require("fs").writeFileSync("hung", String(process.pid)); setInterval(() => {}, 1000)`,
  };
  for (const [name, text] of Object.entries(scripts)) writeFileSync(join(root, "scripts", `${name}.ts`), text);
  return root;
}

/** Runs a part with a hanging job and a tiny share, then `jobs`. Ends the soak when those are done. */
async function runAfterHang(t: TestContext, printed: string, jobs: readonly Job[]): Promise<string[]> {
  const root = project(t);
  const end = new AbortController();
  const outcomes: string[] = [];
  const parts = [partOf("first", [jobOf("hang", printed), jobOf("pass", "late")], 1e-6), partOf("second", jobs)];
  const onResult = ({ job, outcome }: JobResult) => void outcomes.push(`${job.script} ${outcome}`);
  const running = runParts(parts, {
    root,
    durationMs: 3_600_000,
    signal: end.signal,
    onPart: () => undefined,
    onResult,
  });
  const hungPid = () => (existsSync(join(root, "hung")) ? Number(readFileSync(join(root, "hung"), "utf8")) : 0);
  await until("only the hung job runs", () => outcomes.length >= jobs.length && hungPid() !== 0);
  // The event loop reads pipes before it runs immediates, so what the job printed before it wrote the file arrives.
  await setImmediate();
  end.abort();
  await running;
  assert.throws(() => process.kill(hungPid(), 0), /ESRCH/);
  return outcomes;
}

test("Soak: a job that outlasts its budget holds up no later part, and is cut off at the end", async (t) => {
  const outcomes = await runAfterHang(t, "busy", [jobOf("fail"), jobOf("pass")]);
  assert.deepEqual(outcomes, ["fail failed", "pass passed", "hang cut off"]);
});

test("Soak: a job that has reported a failure fails, even if it is cut off", async (t) => {
  assert.deepEqual(await runAfterHang(t, "  ✖ a test", []), ["hang failed"]);
});

test("Soak: it ends by itself when its time is up, although there are more jobs", async (t) => {
  const parts = [partOf("endless", [jobOf("hang"), jobOf("hang")])];
  const results: JobResult[] = [];
  const { signal } = new AbortController();
  const onResult = (result: JobResult) => void results.push(result);
  await runParts(parts, { root: project(t), durationMs: 50, signal, onPart: () => undefined, onResult });
  const { hasPassed, lines } = summarize(parts, results);
  assert.equal(hasPassed, false);
  assert.match(lines.join("\n"), /Finished nothing.*\n {2}endless/);
});

test("Soak: a job that has been silent for too long when it is cut off has hung, and fails", async (t) => {
  const parts = [{ ...partOf("silent", [jobOf("hang")]), maxSilenceMs: 0 }];
  const outcomes: string[] = [];
  const { signal } = new AbortController();
  const onResult = ({ outcome }: JobResult) => void outcomes.push(outcome);
  await runParts(parts, { root: project(t), durationMs: 50, signal, onPart: () => undefined, onResult });
  assert.deepEqual(outcomes, ["failed"]);
});

test("Soak: violated invariants, differences from the model and other failures are listed apart", () => {
  const part = partOf("model", []);
  const failed = (job: Job, output: string): JobResult => ({ part, job, outcome: "failed", output });
  const { hasPassed, lines } = summarize(
    [part],
    [
      { part, job: jobOf("test", "good"), outcome: "passed", output: "" },
      failed({ ...jobOf("test", "differs"), variables: { SEEDS: "1-2" } }, new Difference("size", "1").message),
      failed(jobOf("test", "loses"), new Violation("bytes disappear", "a").message),
      failed(jobOf("simulate", "--from", "7"), "✖ seed 7"),
      failed(jobOf("test", "other"), "✖ a test"),
    ],
  );
  assert.equal(hasPassed, false);
  assert.deepEqual(
    lines.filter((line) => line !== "").map((line) => line.replace(/,.*/, "")),
    [
      "model: 2 seeds passed",
      "Violated invariants",
      "  npm run test -- loses",
      "  npm run simulate -- --from 7",
      "Differences from the reference model",
      "  SEEDS=1-2 npm run test -- differs",
      "Failed tests:",
      "  npm run test -- other",
    ],
  );
});

test("Soak: the first job of every part follows from the first seed, and differs for another", () => {
  const firstJobs = (from: number) => soakParts(from).map(({ jobs }) => JSON.stringify(jobs.next().value));
  const [one, other] = [firstJobs(1000), firstJobs(2000)];
  assert.deepEqual(firstJobs(1000), one);
  assert.deepEqual(
    one.filter((job) => other.includes(job)),
    [],
  );
});
