import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { affectedFiles, suitesByPath } from "./affected.ts";
import { filesOfTiers } from "./tiers.ts";

const cwd = join(import.meta.dirname, "..");
const slow = [...filesOfTiers(["gate", "nightly"], "test"), ...filesOfTiers(["gate", "nightly"], "browser")];

test("Affected tests: each row names existing files, and each slow test is in a row", () => {
  const stalePaths = Object.keys(suitesByPath).filter((pattern) => globSync(pattern, { cwd }).length === 0);
  const suites = [...new Set(Object.values(suitesByPath).flat())].filter((suite) => suite !== "**");
  const filesBySuite = new Map(suites.map((suite) => [suite, globSync(`test/${suite}`, { cwd })]));
  const staleSuites = suites.filter((suite) => !filesBySuite.get(suite)?.some((file) => slow.includes(file)));
  const forgotten = [...new Set(slow).difference(new Set([...filesBySuite.values()].flat()))];
  assert.deepEqual({ stalePaths, staleSuites, forgotten }, { stalePaths: [], staleSuites: [], forgotten: [] });
});

test("Affected tests: a change selects its own suites, in Node and in Chromium, and not the others", () => {
  const affected = affectedFiles(["node/remote/s3/failures.ts"]);
  assert.ok(affected.includes("test/cluster/backup-in-use.test.ts"));
  assert.ok(affected.includes("test/console/remotes.browser.ts"));
  assert.ok(!affected.includes("test/helm/chart.long.test.ts"));
});

test("Affected tests: a test that imports the changed file is selected, whatever the table says", () => {
  assert.ok(affectedFiles(["node/remote/s3/s3-store.ts"]).includes("test/service/remotes/try-store.long.test.ts"));
});

test("Affected tests: a file that the table does not know selects every slow test", () => {
  assert.deepEqual(affectedFiles(["node/new-layer/file.ts"]), slow);
});

test("Affected tests: a changed fixture selects the tests that use it, also through other files or as a preload", () => {
  for (const [fixture, user] of [
    ["test/linearizability/checker.ts", "test/cluster/linearizability.test.ts"],
    ["test/support/short-log.ts", "test/cluster/rejoin.test.ts"],
  ] as const) {
    const affected = affectedFiles([fixture]);
    assert.ok(affected.includes(user), fixture);
    assert.ok(!affected.includes("test/storage/power-cut.long.test.ts"), fixture);
  }
});
