import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";

const program = `
  import { GCProfiler } from "node:v8";
  import { releaseMemoryWhenIdle } from ${JSON.stringify(new URL("../../node/process/release-memory.ts", import.meta.url).href)};
  performance.eventLoopUtilization = () => ({ utilization: 0 });
  let tick;
  releaseMemoryWhenIdle({ monotonicMs: () => 0, wallMs: () => 0, after: (_ms, task) => void (tick = task) });
  function collectsWithin(seconds) {
    const profiler = new GCProfiler();
    profiler.start();
    for (let second = 0; second < seconds; second++) tick();
    return profiler.stop().statistics.some(({ gcType }) => gcType === "MarkSweepCompact");
  }
  const [atStart, unchanged] = [collectsWithin(1), collectsWithin(180)];
  globalThis.kept = Buffer.alloc(10 << 20);
  console.log(JSON.stringify({ atStart, unchanged, grown: collectsWithin(60), afterwards: collectsWithin(180) }));
`;

test("Idle memory: a server collects all garbage after its start, and later only if its memory has grown", async () => {
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", program]);

  assert.deepEqual(JSON.parse(stdout), { atStart: true, unchanged: false, grown: true, afterwards: false });
});
