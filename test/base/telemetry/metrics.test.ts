import assert from "node:assert/strict";
import { test } from "node:test";
import { createMetrics, createProcessMetrics, meterOf } from "../../../node/base/telemetry/metrics.ts";
import { version } from "../../../node/base/version.ts";
import { retainedBytes } from "../../support/retained-bytes.ts";

test("Process metrics: they keep nothing of a node that has ended, and are there for the next one", async () => {
  const ended = new WeakRef(createProcessMetrics());
  await new Promise((resolve) => setImmediate(resolve));
  retainedBytes(); // collects
  assert.equal(ended.deref(), undefined);
  assert.match(await createProcessMetrics().metrics(), /^process_resident_memory_bytes \d/m);
});

test("Process metrics: the release is a label, by which a graph tells upgraded nodes from the others", async () => {
  const shown = await createProcessMetrics().metrics();
  assert.ok(shown.includes(`\ndeposito_build_info{version="${version}"} 1\n`), shown);
});

test("Process metrics: a turn of the event loop that took long is shown, and others as short as they were", async () => {
  await createProcessMetrics().metrics(); // what was before counts no more
  const busyMs = 50;
  const startMs = performance.now();
  while (performance.now() - startMs < busyMs);
  for (let turn = 0; turn < 100; turn++) await new Promise((resolve) => setImmediate(resolve));
  const shown = await createProcessMetrics().metrics();
  const secondsOf = (what: string) =>
    Number(new RegExp(`^nodejs_eventloop_lag_${what}_seconds (.*)$`, "m").exec(shown)?.[1]);
  assert.ok(secondsOf("max") >= busyMs / 1000, shown);
  assert.ok(secondsOf("min") < 0.005, shown);
});

test("Metrics: what a node has nothing to say of is described, and is not 0", async () => {
  const registry = createMetrics();
  meterOf(registry).labeledGauge("a_certificate_ends_seconds", "When it ends", [], () => []);
  assert.doesNotMatch(await registry.metrics(), /^a_certificate/m);
  assert.match(await registry.metrics(), /^# TYPE a_certificate_ends_seconds gauge$/m);
});
