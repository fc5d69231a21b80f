import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";

/** Passes 4 GB through buffers beside a heap as large as that of a node; prints how often all of that heap was looked through. */
const passing = `
  import { constants, PerformanceObserver } from "node:perf_hooks";
  import { countBuffersInHeapLimit } from ${JSON.stringify(new URL("../../node/process/buffer-gc.ts", import.meta.url).href)};
  countBuffersInHeapLimit();
  const heap = Array.from({ length: 800_000 }, (_, at) => ({ at, text: String(at) }));
  let looks = 0;
  const lastLook = Promise.withResolvers();
  const observer = new PerformanceObserver((list) => {
    for (const { detail } of list.getEntries()) {
      if (detail.flags & constants.NODE_PERFORMANCE_GC_FLAGS_FORCED) lastLook.resolve();
      else if (detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR) looks += 1;
    }
  });
  observer.observe({ entryTypes: ["gc"] });
  for (let at = 0; at < 20_000; at++) {
    Buffer.allocUnsafeSlow(200_000)[0] = at;
    if (at % 20 === 0) await new Promise((resolve) => setImmediate(resolve));
  }
  gc(); // what came before it has been told when this is
  const awake = setInterval(() => undefined, 1000);
  await lastLook.promise;
  clearInterval(awake);
  console.log(JSON.stringify({ looks, kept: heap.length }));
`;

for (const [when, flags] of [
  ["", []],
  // The mode that the engine enters by itself when a process has been idle.
  [", also while it saves memory", ["--memory-saver-mode"]],
] as const)
  test(`Collector: bytes that only pass through do not make the engine look through the whole heap again and again${when}`, async () => {
    const given = [...flags, "--expose-gc", "--input-type=module", "--eval", passing];
    const { stdout } = await promisify(execFile)(process.execPath, given);
    const { looks } = JSON.parse(stdout) as { readonly looks: number };
    assert.ok(looks <= 8, `${looks} times for 4 GB`);
  });

/** Keeps 170 MiB of buffers, each for a while; prints the most that there was, and how often all else stood still for the engine to look. */
const keeping = `
  import { constants, PerformanceObserver } from "node:perf_hooks";
  import { getHeapStatistics } from "node:v8";
  import { startBufferGcMonitor, countBuffersInHeapLimit } from ${JSON.stringify(new URL("../../node/process/buffer-gc.ts", import.meta.url).href)};
  countBuffersInHeapLimit();
  let look = () => undefined;
  if (process.argv[1] === "in time") startBufferGcMonitor({ after: (_ms, task) => ((look = task), () => undefined) });
  let forced = 0;
  const observer = new PerformanceObserver((list) => {
    for (const { detail } of list.getEntries()) if (detail.flags & constants.NODE_PERFORMANCE_GC_FLAGS_FORCED) forced += 1;
  });
  observer.observe({ entryTypes: ["gc"] });
  const heap = Array.from({ length: 200_000 }, (_, at) => ({ at, text: String(at) }));
  const kept = [];
  let mostMiB = 0;
  for (let at = 0; at < 24_000; at++) {
    kept[at % 2700] = Buffer.allocUnsafeSlow(64 * 1024);
    // The engine marks in turns of the event loop: with fewer of them, the speed of the machine would decide.
    await new Promise((resolve) => setImmediate(resolve));
    look();
    mostMiB = Math.max(mostMiB, getHeapStatistics().external_memory >> 20);
  }
  console.log(JSON.stringify({ mostMiB, forced, size: heap.length }));
`;

test("Collector: where there are many buffers, those that are used no more are given back sooner, and nothing stands still for it", async () => {
  const keep = async (how: string) => {
    // How far threads of its own come, the engine leaves to what else the machine does.
    const flags = ["--single-threaded-gc", "--input-type=module"];
    const { stdout } = await promisify(execFile)(process.execPath, [...flags, "--eval", keeping, how]);
    return JSON.parse(stdout) as { readonly mostMiB: number; readonly forced: number };
  };
  const [late, inTime] = [await keep("late"), await keep("in time")];
  assert.ok(inTime.mostMiB < 0.9 * late.mostMiB, `${inTime.mostMiB} MiB instead of ${late.mostMiB}`);
  assert.equal(inTime.forced, 0);
});
