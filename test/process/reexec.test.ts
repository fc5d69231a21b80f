import assert from "node:assert/strict";
import { test } from "node:test";
import { isNodeTooOld } from "../../node/process/reexec.ts";

test("Re-exec: a Node version that cannot change its trusted CAs at run time is too old, and newer ones are not", () => {
  const versions = ["v20.19.0", "v24.4.1", "v24.5.0", "v25.0.0"];
  assert.deepEqual(
    versions.map((version) => isNodeTooOld(version)),
    [true, true, false, false],
  );
});
