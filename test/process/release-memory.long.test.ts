import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";

const urlOf = (path: string): string => JSON.stringify(new URL(`../../node/${path}`, import.meta.url).href);

/** Runs a program in which `tick` lets a second pass and `utilization` is the load, and returns what it prints. */
async function run(program: string): Promise<unknown> {
  const setup = `
    import { limitYoungHeap, releaseMemoryWhenIdle } from ${urlOf("process/release-memory.ts")};
    let tick, utilization = 0;
    performance.eventLoopUtilization = () => ({ utilization });
    const clock = { monotonicMs: () => 0, wallMs: () => 0, after: (_ms, task) => void (tick = task) };
  `;
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", setup + program]);
  return JSON.parse(stdout);
}

for (const [where, limitMiB, freeMiB, seconds] of [
  ["with plenty of memory", 1024, 4096, 600],
  ["under a low limit", 768, 4096, 60],
  ["on a full machine", 1024, 512, 60],
] as const)
  test(`Idle memory: ${where}, a server collects after its start, and ${seconds} s after it has grown`, async () => {
    const collections = await run(`
      import modules, { syncBuiltinESMExports } from "node:module";
      import os from "node:os";
      import { GCProfiler } from "node:v8";
      import { setMemoryLimit } from ${urlOf("base/memory-budgets.ts")};
      os.freemem = () => ${freeMiB} * 2 ** 20;
      // V8 may collect by itself at any time. Only the server's collection begins with this call.
      let hasReleased;
      modules.flushCompileCache = () => void (hasReleased = true);
      syncBuiltinESMExports();
      setMemoryLimit({ sizeBytes: ${limitMiB} * 2 ** 20, isChosen: true });
      releaseMemoryWhenIdle(clock);
      function collectsWithin(seconds, load = 0) {
        utilization = load;
        hasReleased = false;
        const profiler = new GCProfiler();
        profiler.start();
        for (let second = 0; second < seconds; second++) tick();
        return profiler.stop().statistics.some(({ gcType }) => gcType === "MarkSweepCompact") && hasReleased;
      }
      const found = { atStart: collectsWithin(1), unchanged: collectsWithin(700) };
      globalThis.kept = Buffer.alloc(10 << 20);
      found.busy = collectsWithin(700, 1);
      found.early = collectsWithin(${seconds - 1});
      found.due = collectsWithin(1);
      found.afterwards = collectsWithin(700);
      console.log(JSON.stringify(Object.keys(found).filter((when) => found[when])));
    `);

    assert.deepEqual(collections, ["atStart", "due"]);
  });

test("Young heap: it has its budget in each busy period, and no burst grows it further", async () => {
  const sizesMiB = await run(`
    import { getHeapSpaceStatistics } from "node:v8";
    function sizeAfterBurst() {
      globalThis.kept = Array.from({ length: 500_000 }, (_, at) => ({ at }));
      const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space");
      return Math.ceil((young.space_used_size + young.space_available_size) / 2 ** 20);
    }
    limitYoungHeap(clock, 5 << 20);
    const check = tick;
    const sizeAt = (load) => ((utilization = load), check(), sizeAfterBurst());
    const sizes = [sizeAt(0), sizeAt(1), sizeAt(1)];
    utilization = 0;
    releaseMemoryWhenIdle(clock);
    tick();
    console.log(JSON.stringify([...sizes, sizeAt(0), sizeAt(1)]));
  `);

  assert.deepEqual(sizesMiB, [1, 5, 5, 1, 5]);
});
