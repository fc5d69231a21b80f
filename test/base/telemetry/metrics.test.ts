import assert from "node:assert/strict";
import { test } from "node:test";
import { createMetrics, createProcessMetrics, meterOf } from "../../../node/base/telemetry/metrics.ts";
import { version } from "../../../node/base/version.ts";
import { retainedBytes } from "../../support/retained-bytes.ts";

test("Process metrics: a stopped node's registry is garbage-collected, and the next node gets the metrics too", async () => {
  const ended = new WeakRef(createProcessMetrics());
  await new Promise((resolve) => setImmediate(resolve));
  retainedBytes(); // forces a garbage collection
  assert.equal(ended.deref(), undefined);
  assert.match(await createProcessMetrics().metrics(), /^process_resident_memory_bytes \d/m);
});

test("Process metrics: the release is a label, so that a graph can distinguish upgraded nodes", async () => {
  const shown = await createProcessMetrics().metrics();
  assert.ok(shown.includes(`\ndeposito_build_info{version="${version}"} 1\n`), shown);
});

test("Process metrics: a slow event loop tick raises the maximum lag, and leaves the minimum low", async () => {
  await createProcessMetrics().metrics(); // resets the lag statistics
  const busyMs = 50;
  const startMs = performance.now();
  while (performance.now() - startMs < busyMs);
  for (let tick = 0; tick < 100; tick++) await new Promise((resolve) => setImmediate(resolve));
  const shown = await createProcessMetrics().metrics();
  const secondsOf = (what: string) =>
    Number(new RegExp(`^nodejs_eventloop_lag_${what}_seconds (.*)$`, "m").exec(shown)?.[1]);
  assert.ok(secondsOf("max") >= busyMs / 1000, shown);
  assert.ok(secondsOf("min") < 0.005, shown);
});

test("Metrics: a gauge without values is declared, but not reported as 0", async () => {
  const registry = createMetrics();
  meterOf(registry).labeledGauge("a_certificate_ends_seconds", "When it ends", [], () => []);
  assert.doesNotMatch(await registry.metrics(), /^a_certificate/m);
  assert.match(await registry.metrics(), /^# TYPE a_certificate_ends_seconds gauge$/m);
});
