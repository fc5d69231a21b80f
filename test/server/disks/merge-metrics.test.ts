import assert from "node:assert/strict";
import { test } from "node:test";
import { createMetrics, meterOf } from "../../../node/base/telemetry/metrics.ts";
import { mergeMetrics } from "../../../node/server/disks/supervisor.ts";

async function pageOf(nodeId: string, value: number) {
  const metrics = createMetrics();
  meterOf(metrics).gauge("free_bytes", "free space", () => value);
  meterOf(metrics).counter("requests_total", "requests", ["route"]).inc({ route: "/a {b}" }, value);
  return { nodeId, text: await metrics.metrics() };
}

test("Merged metrics: each metric appears once, with one series for each disk", async () => {
  assert.deepEqual(mergeMetrics([await pageOf("n1", 1), await pageOf("n2", 2)]).split("\n"), [
    "# HELP free_bytes free space",
    "# TYPE free_bytes gauge",
    'free_bytes{disk="n1"} 1',
    'free_bytes{disk="n2"} 2',
    "",
    "# HELP requests_total requests",
    "# TYPE requests_total counter",
    'requests_total{disk="n1",route="/a {b}"} 1',
    'requests_total{disk="n2",route="/a {b}"} 2',
    "",
  ]);
});
