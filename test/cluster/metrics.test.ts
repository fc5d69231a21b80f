import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { startCluster } from "../support/cluster.ts";

test("Metrics: the manual documents every metric, and the manual, alerts and dashboard name only metrics that exist", async (t) => {
  const cluster = await startCluster(t, { nodes: 1 });
  const text = await cluster.metricsOf("n1");
  const manual = readFileSync(new URL("../../docs/metrics.md", import.meta.url), "utf8");
  const exported = new Set(text.matchAll(/^# TYPE (deposito_\w+) /gm).map(([, name]) => name));
  const documented = new Set(manual.matchAll(/`(deposito_\w+)/g).map(([, name]) => name));
  assert.ok(exported.size > 60, `${exported.size} metrics`);
  const lacking = [...exported].filter((name) => !documented.has(name));
  const gone = [...documented].filter((name) => !exported.has(name));
  assert.deepEqual({ lacking, gone }, { lacking: [], gone: [] });
  for (const file of ["alerts.yaml", "dashboard.json"]) {
    const content = readFileSync(new URL(`../../cluster-config/monitoring/${file}`, import.meta.url), "utf8");
    const names = Array.from(content.matchAll(/deposito_\w+/g), ([name]) => name.replace(/_(bucket|sum|count)$/, ""));
    assert.deepEqual(
      [...new Set(names)].filter((name) => !exported.has(name)),
      [],
      `${file} uses metrics that no node exports`,
    );
  }
});
