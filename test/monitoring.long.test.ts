import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

const folder = fileURLToPath(new URL("../cluster-config/monitoring/", import.meta.url));
const tool = "promtool";

test("Alerts: each alert fires on its condition, and none fires for a healthy cluster", (t) => {
  const checked = spawnSync(tool, ["test", "rules", "alerts.test.yaml"], { cwd: folder, encoding: "utf8" });
  if (checked.error !== undefined) return t.skip(`NOT RUN: there is no ${tool}`);
  assert.equal(checked.status, 0, checked.stdout + checked.stderr);
});
