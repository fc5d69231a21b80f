import assert from "node:assert/strict";
import { test } from "node:test";
import { Histogram } from "prom-client";
import { DurationHistogram } from "../../../node/base/telemetry/duration-histogram.ts";
import { createMetrics } from "../../../node/base/telemetry/metrics.ts";

test("Duration histogram: the output matches that of prom-client's histogram", async () => {
  const options = { name: "answer_seconds", help: "How long it took" };
  const bounds = [0.001, 0.5, 2];
  const [ours, theirs] = [createMetrics(), createMetrics()];
  const own = new DurationHistogram({ ...options, bounds, registry: ours });
  const reference = new Histogram({ ...options, buckets: bounds, labelNames: ["route"], registers: [theirs] });
  for (const route of ["/a", '/"b"']) {
    const durations = own.with({ route });
    for (const seconds of [0, 0.001, 0.0011, 0.5, 1, 2, 2.5, 100]) {
      durations.observe(seconds);
      reference.observe({ route }, seconds);
    }
  }
  assert.equal(await ours.metrics(), await theirs.metrics());
});
