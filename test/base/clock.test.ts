import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { type Clock, repeatEvery, systemClock } from "../../node/base/clock.ts";
import { ManualClock } from "../support/manual-clock.ts";

test("Clock: a timer for a month, such as the expiry of an idle upload, does not fire immediately", async () => {
  let hasHappened = false;
  const cancel = systemClock.after(30 * 86_400_000, () => {
    hasHappened = true;
  });
  await setTimeout(20);
  cancel();
  assert.equal(hasHappened, false);
});

test("Clock: periodic tasks are aligned, even if they start at different times", () => {
  let nowMs = 1017;
  const due: number[] = [];
  const clock: Clock = {
    ...systemClock,
    alignMs: 250,
    monotonicMs: () => nowMs,
    after: (delayMs) => {
      due.push(nowMs + delayMs);
      return () => undefined;
    },
  };
  repeatEvery(clock, 1000, () => undefined);
  nowMs = 1093;
  repeatEvery(clock, 1000, () => undefined);
  repeatEvery(clock, 100, () => undefined);
  assert.deepEqual(due, [2000, 2000, 1193]);
});

test("Clock: a task that repeats every second moves to whole seconds after its first run", () => {
  const clock = Object.assign(new ManualClock(), { alignMs: 250 });
  const ranAt: number[] = [];
  clock.advance(260);
  repeatEvery(clock, 1000, () => ranAt.push(clock.monotonicMs() % 10_000));
  clock.advance(3000);
  assert.deepEqual(ranAt, [1250, 2000, 3000]);
});

test("Clock: aligned timers fire in order, except cancelled ones, even if an earlier timer cancels them", async (t) => {
  const ran: string[] = [];
  const { promise, resolve } = Promise.withResolvers<void>();
  const awake = setInterval(() => undefined, 1000);
  // A pause of the process between two calls would move a timer off the beat.
  const nowMs = performance.now();
  const frozen = t.mock.method(performance, "now", () => nowMs);
  const beatMs = Math.ceil(systemClock.monotonicMs() / 250) * 250 + 250;
  const onBeat = (task: () => void) => systemClock.after(beatMs + 0.5 - systemClock.monotonicMs(), task);
  onBeat(() => ran.push("cancelled"))();
  onBeat(() => {
    ran.push("first");
    cancelSecond();
  });
  const cancelSecond = onBeat(() => ran.push("second"));
  onBeat(() => ran.push("third"));
  onBeat(resolve);
  frozen.mock.restore();
  await promise;
  clearInterval(awake);
  assert.deepEqual(ran, ["first", "third"]);
});
