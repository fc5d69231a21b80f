import assert from "node:assert/strict";
import { test } from "node:test";
import { hangTimeoutMs } from "./cluster-options.ts";
import { until } from "./until.ts";

test("Waiting: an error counts as not yet, unless the condition must never throw", async () => {
  let checks = 0;
  const isThird = () => ++checks % 3 === 0 || Promise.reject(new Error("too early"));
  await until("the third check", isThird);
  assert.equal(checks, 3);
  await assert.rejects(until("the third check", isThird, { rethrows: true }), { message: "too early" });
});

test("Waiting: a failed assertion is never retried", async () => {
  let checks = 0;
  const isRightLater = () => ++checks > 1 || assert.fail("wrong bytes");
  await assert.rejects(until("the file is served", isRightLater), { name: "AssertionError", message: "wrong bytes" });
  assert.equal(checks, 1);
});

test("Waiting: a timeout reports what was awaited, the last error and the details", async (t) => {
  const errors = [new Error("refused"), new Error("no leader")];
  let checks = 0;
  t.mock.method(performance, "now", () => checks);
  const isReady = () => ++checks <= errors.length && Promise.reject(errors[checks - 1] as Error);
  await assert.rejects(until("it is ready", isReady, { timeoutMs: 2, details: () => "the log" }), {
    message: "timed out after 2 ms waiting until it is ready\nlast error: Error: no leader\nthe log",
    cause: errors[1],
  });
});

test("Waiting: a check that never returns fails the wait", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const waiting = until("it answers", () => new Promise(() => undefined));
  t.mock.timers.tick(hangTimeoutMs);
  await assert.rejects(waiting, /a check hung while waiting until it answers/);
});

test("Waiting: a process that has ended gets exactly one more check", async () => {
  let checks = 0;
  const waiting = until("it is ready", () => ++checks > 2, { hasEnded: () => checks > 0 });
  await assert.rejects(waiting, /the process ended while waiting until it is ready/);
  assert.equal(checks, 2);
});
