import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sleep, unlessAborted } from "../../../node/base/flow/abort.ts";
import { ManualClock } from "../../support/manual-clock.ts";

describe("abortable waits", () => {
  test("sleep resolves after its delay, on abort, or immediately if already aborted", async () => {
    const clock = new ManualClock();
    const stop = new AbortController();
    const [short, long] = [sleep(clock, 10, stop.signal), sleep(clock, 1000, stop.signal)];
    clock.advance(10);
    await short;
    stop.abort();
    await long;
    await sleep(clock, 1000, stop.signal);
  });

  test("unlessAborted throws the abort reason, and ignores a later rejection of the promise", async () => {
    const stop = new AbortController();
    assert.equal(await unlessAborted(stop.signal, Promise.resolve(1)), 1);
    await assert.rejects(unlessAborted(stop.signal, Promise.reject(new Error("its own"))), /its own/);
    const late = Promise.withResolvers<void>();
    const waiting = unlessAborted(stop.signal, late.promise);
    stop.abort(new Error("enough"));
    await assert.rejects(waiting, /enough/);
    await assert.rejects(unlessAborted(stop.signal, late.promise), /enough/);
    late.reject(new Error("late"));
    await new Promise((resolve) => setImmediate(resolve)); // an unhandled rejection would fail the test here
  });
});
