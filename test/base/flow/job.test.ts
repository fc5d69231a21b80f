import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as tick } from "node:timers/promises";
import { DepositoError } from "../../../node/base/errors.ts";
import { Jobs } from "../../../node/base/flow/job.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { ManualClock } from "../../support/manual-clock.ts";

function start() {
  const clock = new ManualClock();
  const startedMs = clock.monotonicMs();
  const lines: string[] = [];
  const fatal: unknown[] = [];
  const logger = Object.assign(Object.create(silentLogger) as typeof silentLogger, {
    warn: () => void lines.push("fails"),
    info: () => void lines.push("works"),
  });
  const jobs = new Jobs({ clock, logger, onFatal: (error) => fatal.push(error) });
  const pass = async (seconds: number) => {
    await tick();
    for (let second = 0; second < seconds; second++) {
      clock.advance(1000);
      await tick();
    }
  };
  return { jobs, lines, fatal, pass, seconds: () => (clock.monotonicMs() - startedMs) / 1000 };
}

test("Job: failures back off up to a limit, and the outage of a remote takes two lines of the log", async () => {
  const { jobs, lines, pass, seconds } = start();
  const attempts = new Set<number>();
  const step = async () => {
    attempts.add(seconds());
    if (seconds() < 10) throw new DepositoError("remote-full", "full");
    return 60_000;
  };
  for (const name of ["repack", "backup"] as const)
    jobs.add({ name, remote: "far", step, backoff: () => ({ firstMs: 1000, maxMs: 4000 }) }).wake();
  const shown = () => jobs.list().map(({ state, failures, lastError }) => `${state} ${failures} ${lastError?.code}`)[0];
  await pass(5);
  assert.equal(shown(), "retrying 3 remote-full");
  const failing = jobs.failing();
  assert.equal(failing.length, 2);
  await pass(4);
  assert.deepEqual(jobs.failing(), failing, "a further failure keeps the start");
  await pass(11);
  assert.deepEqual(jobs.failing(), []);
  assert.equal(shown(), "idle 0 remote-full");
  assert.deepEqual([...attempts], [0, 1, 3, 7, 11]);
  assert.deepEqual(lines, ["fails", "works"]);
});

test("Job: a bug, a failed disk and a damaged catalog stop the node", async () => {
  const { jobs, fatal, pass } = start();
  const errors = [new TypeError(), new DepositoError("storage-failed", ""), new DepositoError("catalog-damaged", "")];
  for (const error of errors) jobs.add({ name: "scrub", step: () => Promise.reject(error) }).wake();
  await pass(5);
  assert.deepEqual(fatal, errors);
});

test("Job: the earliest wake counts, and wakes during a step cause one more", async () => {
  const { jobs, pass, seconds } = start();
  const steps: number[] = [];
  const work = Promise.withResolvers<undefined>();
  const step = () => {
    steps.push(seconds());
    return work.promise;
  };
  const job = jobs.add({ name: "compaction", step });
  for (const delayMs of [5000, 2000, 3000]) job.wake(delayMs);
  await pass(6);
  job.wake();
  job.wake();
  assert.equal(job.status().state, "running");
  work.resolve(undefined);
  await pass(60);
  assert.deepEqual(steps, [2, 6]);
});

test("Job: a step that waits for work is idle, and closing aborts it and takes it off the list", async () => {
  const { jobs, fatal } = start();
  const closing = new AbortController();
  const job = jobs.add({
    name: "repack",
    step: (signal, self) => self.idleUntil(new Promise((_, reject) => signal.addEventListener("abort", reject))),
    until: closing.signal,
  });
  job.wake();
  assert.equal(jobs.list()[0]?.state, "idle");
  closing.abort();
  await job.stepEnded;
  assert.deepEqual([jobs.list(), fatal], [[], []]);
});

test("Job: a retry is not aligned, so it never comes before the time that was asked for", async () => {
  const clock = Object.assign(new ManualClock(), { alignMs: 100 });
  const jobs = new Jobs({ clock, logger: silentLogger, onFatal: assert.ifError });
  let attempts = 0;
  const step = async () => {
    attempts += 1;
    throw new DepositoError("remote-full", "full", { retryAfterSeconds: 1 });
  };
  clock.advance(1400 - (clock.monotonicMs() % 1000));
  jobs.add({ name: "repack", step }).wake();
  const seen = [];
  for (const elapsedMs of [0, 999, 1]) {
    clock.advance(elapsedMs);
    await tick();
    seen.push(attempts);
  }
  assert.deepEqual(seen, [1, 1, 2]);
});
