import assert from "node:assert/strict";
import { test } from "node:test";
import { inParallel } from "../../../cli/transfer/in-parallel.ts";

test("Command line: a failure is thrown only after the transfers in flight have finished", async () => {
  const events: string[] = [];
  const late = Promise.withResolvers<void>();
  const all = inParallel(["late", "failing", "never begun"], 2, async (name) => {
    events.push(name);
    if (name === "failing") throw new Error("the first");
    await late.promise;
    events.push("late has ended");
    throw new Error("the second");
  });
  all.catch(() => events.push("thrown"));
  await new Promise(setImmediate);
  late.resolve();
  await assert.rejects(all, /the first/);
  assert.deepEqual(events, ["late", "failing", "late has ended", "thrown"]);
});
