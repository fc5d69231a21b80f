import assert from "node:assert/strict";
import { test } from "node:test";
import { lacks } from "../../support/needs.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { runAt, startStore, user } from "./store.ts";

test("WebDAV: all five suites of litmus pass, without a warning", { skip: lacks("litmus") }, async (t) => {
  const { url } = await startStore(t);

  // With this flag, litmus exits with 0 and reports every suite.
  const report = await runAt(temporaryFolder(t), ["litmus", "--keep-going", url, user.name, user.password]);

  const passed = report.matchAll(/summary for `(\w+)': of (\d+) tests run: \2 passed, 0 failed/g);
  assert.deepEqual(
    Array.from(passed, ([, suite]) => suite),
    ["basic", "copymove", "props", "locks", "http"],
    report,
  );
  assert.doesNotMatch(report, /warning|skipped/i);
});
