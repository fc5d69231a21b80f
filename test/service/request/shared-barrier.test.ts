import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { SharedBarrier } from "../../../node/service/request/shared-barrier.ts";
import { ManualClock } from "../../support/manual-clock.ts";

/** Creates a shared barrier whose underlying barrier calls the test can observe and settle. */
function controlledBarrier() {
  const clock = new ManualClock();
  const calls: PromiseWithResolvers<void>[] = [];
  const barrier = () => {
    const call = Promise.withResolvers<void>();
    calls.push(call);
    return call.promise;
  };
  /** Waits for the next barrier call. */
  const next = async () => {
    const count = calls.length;
    while (calls.length === count) await tick();
    return calls[count] as PromiseWithResolvers<void>;
  };
  return { clock, calls, next, shared: new SharedBarrier({ clock, barrier }) };
}

const tick = () => new Promise((resolve) => setImmediate(resolve));

test("Shared barrier: requests of the same tick share a barrier, and later requests get a new one", async () => {
  const { next, shared } = controlledBarrier();
  const passing = [shared.pass(), shared.pass()];
  const first = await next();
  let hasPassed = false;
  const late = shared.pass().then(() => {
    hasPassed = true;
  });
  first.resolve();
  await Promise.all(passing);
  const second = await next();
  assert.equal(hasPassed, false, "the first barrier started before the request");
  second.resolve();
  await late;
});

test("Shared barrier: after a slow barrier with several requests, the next one collects requests for 1 ms", async () => {
  const { clock, calls, next, shared } = controlledBarrier();
  const passBarrier = async (requests: number, tookMs: number) => {
    const passing = Array.from({ length: requests }, () => shared.pass());
    const call = await next();
    clock.advance(tookMs);
    call.resolve();
    await Promise.all(passing);
  };
  await passBarrier(2, 0.5);
  await passBarrier(1, 5); // a lone client is never delayed
  await passBarrier(2, 5);
  const passing = [shared.pass()];
  for (let ticks = 0; ticks < 5; ticks++) await tick();
  passing.push(shared.pass());
  assert.equal(calls.length, 3);
  clock.advance(1);
  assert.equal(calls.length, 4);
  calls[3]?.resolve();
  await Promise.all(passing);
});

test("Shared barrier: all waiters fail without a quorum, and the next request gets a new barrier", async () => {
  const { next, shared } = controlledBarrier();
  const passing = [shared.pass(), shared.pass()];
  (await next()).reject(new DepositoError("no-quorum", "no node answers"));
  for (const each of passing) await assert.rejects(each, { code: "no-quorum" });
  const later = shared.pass();
  (await next()).resolve();
  await later;
});
