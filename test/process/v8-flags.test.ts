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

test("V8 flags: a function that is hot while modules load is optimized only afterwards", async () => {
  const program = `
    import { loadUnoptimized } from ${JSON.stringify(new URL("../../node/process/v8-flags.ts", import.meta.url).href)};
    function hot(count) { let sum = 0; for (let i = 0; i < count; i++) sum += i % 7; return sum; }
    const run = () => { for (let i = 0; i < 30_000; i++) hot(50); };
    await loadUnoptimized(async () => run());
    if (process.argv[1] === "again") run();
  `;
  const flags = ["--trace-opt", "--no-concurrent-recompilation", "--input-type=module", "--eval", program];
  const trace = (argument: string) => promisify(execFile)(process.execPath, [...flags, argument]);
  const [during, after] = await Promise.all([trace("once"), trace("again")]);
  assert.doesNotMatch(during.stdout, /JSFunction hot /);
  assert.match(after.stdout, /JSFunction hot .*TURBOFAN/);
  assert.equal(after.stderr, "", "V8 knows the flags");
});
