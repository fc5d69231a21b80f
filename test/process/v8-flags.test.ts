import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";

test("V8 flags: setting them does not stop V8 from inlining promises", async () => {
  const program = `
    import { setV8Flags } from ${JSON.stringify(new URL("../../node/process/v8-flags.ts", import.meta.url).href)};
    setV8Flags();
  `;
  const flags = ["--trace-protector-invalidation", "--input-type=module", "--eval", program];
  const { stdout } = await promisify(execFile)(process.execPath, flags);
  assert.doesNotMatch(stdout, /PromiseHook/);
});
