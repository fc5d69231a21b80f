import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { orAborted } from "../../../client/base/abortable.ts";

test("orAborted: calls share one listener per signal, which is removed when the last call settles", async () => {
  const { signal } = new AbortController();
  const calls = [0, 1, 2].map(() => Promise.withResolvers<number>());
  const results = Promise.allSettled(calls.map(({ promise }) => orAborted(promise, signal)));
  assert.equal(getEventListeners(signal, "abort").length, 1);
  for (const [at, { resolve, reject }] of calls.entries()) (at === 1 ? reject : resolve)(at);
  assert.deepEqual(
    (await results).map(({ status }) => status),
    ["fulfilled", "rejected", "fulfilled"],
  );
  await setImmediate();
  assert.equal(getEventListeners(signal, "abort").length, 0);
});

test("orAborted: an abort rejects all pending and later calls, even after other calls have settled", async () => {
  const controller = new AbortController();
  const never = () => orAborted(Promise.withResolvers<never>().promise, controller.signal);
  await orAborted(Promise.resolve(), controller.signal);
  await setImmediate();
  const waiting = [never(), never()];
  await orAborted(Promise.resolve(), controller.signal);
  controller.abort(new Error("stop"));
  await Promise.all([...waiting, never()].map((call) => assert.rejects(call, /stop/)));
});
