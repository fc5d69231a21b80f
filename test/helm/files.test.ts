import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { version } from "../../node/base/version.ts";

const read = (path: string) => readFileSync(new URL(`../../cluster-config/${path}`, import.meta.url), "utf8");

test("Chart: its version and its image are this release", () => {
  const named = read("helm/deposito/Chart.yaml").match(/(?<=^(?:version|appVersion): ).*/gm);
  assert.deepEqual(named, [version, version]);
});

// Helm reads no file outside a chart, and npm leaves symbolic links out of a package.
test("Chart: its alert rules are cluster-config/monitoring/alerts.yaml (copy that file to fix)", () => {
  assert.equal(read("helm/deposito/files/alerts.yaml"), read("monitoring/alerts.yaml"));
});
