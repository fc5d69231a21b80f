import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";

/** A program that allocates 4 GB of short-lived buffers beside a node-sized heap, and prints its major GC count. */
const passing = `
  import { constants, PerformanceObserver } from "node:perf_hooks";
  import { countBuffersInHeapLimit } from ${JSON.stringify(new URL("../../node/process/buffer-gc.ts", import.meta.url).href)};
  countBuffersInHeapLimit();
  const heap = Array.from({ length: 800_000 }, (_, at) => ({ at, text: String(at) }));
  let majorCollections = 0;
  const lastCollection = Promise.withResolvers();
  const observer = new PerformanceObserver((list) => {
    for (const { detail } of list.getEntries()) {
      if (detail.flags & constants.NODE_PERFORMANCE_GC_FLAGS_FORCED) lastCollection.resolve();
      else if (detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR) majorCollections += 1;
    }
  });
  observer.observe({ entryTypes: ["gc"] });
  for (let at = 0; at < 20_000; at++) {
    Buffer.allocUnsafeSlow(200_000)[0] = at;
    if (at % 20 === 0) await new Promise((resolve) => setImmediate(resolve));
  }
  gc(); // once this GC is reported, all earlier ones have been
  const awake = setInterval(() => undefined, 1000);
  await lastCollection.promise;
  clearInterval(awake);
  console.log(JSON.stringify({ majorCollections, kept: heap.length }));
`;

for (const [when, flags] of [
  ["", []],
  // V8 enters this mode by itself when a process has been idle.
  [", even in memory saver mode", ["--memory-saver-mode"]],
] as const)
  test(`Buffer GC: short-lived buffers do not cause repeated major collections${when}`, async () => {
    const given = [...flags, "--expose-gc", "--input-type=module", "--eval", passing];
    const { stdout } = await promisify(execFile)(process.execPath, given);
    const { majorCollections } = JSON.parse(stdout) as { readonly majorCollections: number };
    assert.ok(majorCollections <= 8, `${majorCollections} major collections for 4 GB`);
  });

/** A program that keeps 170 MiB of buffers, each for a while, and prints the peak memory and the forced GC count. */
const keeping = `
  import { constants, PerformanceObserver } from "node:perf_hooks";
  import { getHeapStatistics } from "node:v8";
  import { startBufferGcMonitor, countBuffersInHeapLimit } from ${JSON.stringify(new URL("../../node/process/buffer-gc.ts", import.meta.url).href)};
  countBuffersInHeapLimit();
  let poll = () => undefined;
  if (process.argv[1] === "in time") startBufferGcMonitor({ after: (_ms, task) => ((poll = task), () => undefined) });
  let forced = 0;
  const observer = new PerformanceObserver((list) => {
    for (const { detail } of list.getEntries()) if (detail.flags & constants.NODE_PERFORMANCE_GC_FLAGS_FORCED) forced += 1;
  });
  observer.observe({ entryTypes: ["gc"] });
  const heap = Array.from({ length: 200_000 }, (_, at) => ({ at, text: String(at) }));
  const kept = [];
  let peakMiB = 0;
  for (let at = 0; at < 24_000; at++) {
    kept[at % 2700] = Buffer.allocUnsafeSlow(64 * 1024);
    // V8 marks between event loop ticks. With fewer ticks, the result would depend on the machine's speed.
    await new Promise((resolve) => setImmediate(resolve));
    poll();
    peakMiB = Math.max(peakMiB, getHeapStatistics().external_memory >> 20);
  }
  console.log(JSON.stringify({ peakMiB, forced, size: heap.length }));
`;

test("Buffer GC: with many live buffers, the monitor frees dead ones sooner, without a forced collection", async () => {
  const keep = async (how: string) => {
    // The progress of V8's background threads would depend on the machine's load.
    const flags = ["--single-threaded-gc", "--input-type=module"];
    const { stdout } = await promisify(execFile)(process.execPath, [...flags, "--eval", keeping, how]);
    return JSON.parse(stdout) as { readonly peakMiB: number; readonly forced: number };
  };
  const [late, inTime] = [await keep("late"), await keep("in time")];
  assert.ok(inTime.peakMiB < 0.9 * late.peakMiB, `${inTime.peakMiB} MiB instead of ${late.peakMiB}`);
  assert.equal(inTime.forced, 0);
});

/** A program that prints the flag that the monitor sets, if any, after each change of the buffers and the heap. */
const ebbing = `
  import { syncBuiltinESMExports } from "node:module";
  import v8 from "node:v8";
  import { startBufferGcMonitor } from ${JSON.stringify(new URL("../../node/process/buffer-gc.ts", import.meta.url).href)};
  let poll;
  startBufferGcMonitor({ monotonicMs: () => 0, wallMs: () => 0, after: (_ms, task) => void (poll = task) });
  for (const [buffers, heap] of [[150, 60], [170, 60], [80, 120], [130, 60], [110, 70], [150, 60]]) {
    v8.getHeapStatistics = () => ({ external_memory: buffers << 20, used_heap_size: heap << 20 });
    v8.setFlagsFromString = (flag) => console.log(buffers + " " + heap + " " + flag);
    syncBuiltinESMExports();
    poll();
  }
`;

test("Buffer GC: collections stay early until buffers and heap together are well below the watermark", async () => {
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", ebbing]);
  assert.match(stdout, /^170 60 \S+trigger=[1-9]\d?\n110 70 \S+trigger=0\n$/);
});
