import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { test } from "node:test";
import { temporaryFolder } from "./serve.ts";

test("Temporary folders: one is removed only after the test's other cleanups", async (t) => {
  let folder = "";
  let existedAtCleanup = false;
  await t.test("a test that starts something in the folder", (sub) => {
    folder = temporaryFolder(sub);
    sub.after(() => {
      existedAtCleanup = existsSync(folder);
    });
  });
  assert.deepEqual([existedAtCleanup, existsSync(folder)], [true, false]);
});
