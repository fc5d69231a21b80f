import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as tick } from "node:timers/promises";
import { DepositoError } from "../../../node/base/errors.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { blobOverheadBytes, ClientPacer } from "../../../node/maintenance/remote/client-pacer.ts";
import { JobRunner } from "../../../node/maintenance/remote/job-runner.ts";
import { ManualClock } from "../../support/manual-clock.ts";

function start() {
  const clock = new ManualClock();
  const lines: string[] = [];
  const logger = Object.assign(Object.create(silentLogger) as typeof silentLogger, {
    warn: () => void lines.push("fails"),
    info: () => void lines.push("works"),
  });
  const stopper = new AbortController();
  const tuning = { retryMs: 1000, maxRetryMs: 4000 };
  const runner = new JobRunner({ clock, logger, tuning, signal: stopper.signal, random: { random: () => 0 } });
  return { clock, lines, stopper, runner };
}

test("JobRunner: a failing job backs off up to a limit, and an outage takes two lines of the log", async () => {
  const { clock, lines, stopper, runner } = start();
  const startedMs = clock.monotonicMs();
  const attempts: number[] = [];
  const running = runner.run("upload", async () => {
    if (attempts.push((clock.monotonicMs() - startedMs) / 1000) <= 4) throw new DepositoError("remote-full", "full");
    return 60_000;
  });
  for (let second = 0; second < 20; second++) {
    await tick();
    clock.advance(1000);
  }
  stopper.abort();
  await running;
  assert.deepEqual(attempts, [0, 1, 3, 7, 11]);
  assert.deepEqual(lines, ["fails", "works"]);
});

test("JobRunner: a bug ends the job", async () => {
  await assert.rejects(
    start().runner.run("upload", () => Promise.reject(new TypeError("a bug"))),
    TypeError,
  );
});

test("ClientPacer: transfers wait only while the node serves clients", async () => {
  const { clock, stopper } = start();
  const clients = { isIdle: true, isCrowded: false };
  const pacer = new ClientPacer(clock, clients);
  await pacer.pace(2 ** 30, stopper.signal);
  clients.isIdle = false;
  const paced = pacer.pace(2 ** 20, stopper.signal).then(() => "done");
  assert.equal(await Promise.race([paced, tick("waiting")]), "waiting");
  clock.advance(1000);
  assert.equal(await paced, "done");
});

test("ClientPacer: transfers wait four times as long while requests queue", async () => {
  const waitOf = async (isCrowded: boolean) => {
    const { clock, stopper } = start();
    const paced = new ClientPacer(clock, { isIdle: false, isCrowded }).pace(32 * 2 ** 20, stopper.signal);
    let seconds = 0;
    for (; await Promise.race([paced, tick(true)]); seconds++) clock.advance(1000);
    return seconds;
  };
  assert.deepEqual([await waitOf(false), await waitOf(true)], [1, 4]);
});

test("ClientPacer: on an idle node, a long run of work lets other events through", async () => {
  const { clock, stopper } = start();
  const pacer = new ClientPacer(clock, { isIdle: true, isCrowded: false });
  let blobs = 0;
  const seen = tick().then(() => blobs);
  for (; blobs < 100; blobs++) await pacer.pace(blobOverheadBytes, stopper.signal);
  assert.ok((await seen) < 20);
});
