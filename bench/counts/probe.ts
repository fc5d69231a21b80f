/**
 * Preloaded into the server that `count-requests.ts` starts. When a request begins, it prints what the event loop has
 * allocated and synced since the previous one began, which includes the work that follows a response.
 */

import { subscribe } from "node:diagnostics_channel";
import { getHeapSpaceStatistics, promiseHooks, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { isMainThread } from "node:worker_threads";
import { systemClock } from "../../node/base/clock.ts";
import { onEachSync } from "./count-syncs.ts";
import type { Sample } from "./record.ts";

/** A request may wait for a timer this short. Longer ones are timeouts and periodic work. */
const maxAwaitedMs = 10;

/**
 * Returns a function that stops the node's time. Otherwise a slow machine would count more background work and expired
 * caches in each request.
 */
function makeClockStoppable(): () => void {
  const running = { ...systemClock };
  let stoppedMs: number | undefined;
  systemClock.monotonicMs = () => stoppedMs ?? running.monotonicMs();
  systemClock.after = (delayMs, task) =>
    running.after(delayMs, () => {
      if (stoppedMs === undefined || delayMs <= maxAwaitedMs) task();
    });
  return () => {
    stoppedMs ??= running.monotonicMs();
  };
}

/** Exact between two collections, unlike V8's `total_allocated_bytes`. */
function youngBytes(): number {
  const spaces = getHeapSpaceStatistics().filter((space) => space.space_name.startsWith("new_"));
  return spaces.reduce((sum, space) => sum + space.space_used_size, 0);
}

/**
 * Returns a function that moves all live objects to the old generation. V8 allocates a `Map`'s new table in the
 * generation of the previous one, so a request's count would depend on when the collections before it happened.
 */
function makeYoungGenerationEmptiable(): () => void {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as (options: { readonly type: "minor" }) => void;
  return () => {
    // An object moves when it survives its second collection.
    collect({ type: "minor" });
    collect({ type: "minor" });
  };
}

if (isMainThread) {
  // The optimizing compilers remove allocations, from a moment that depends on the machine's load.
  setFlagsFromString("--no-turbofan");
  setFlagsFromString("--no-maglev");
  const stopClock = makeClockStoppable();
  const emptyYoungGeneration = makeYoungGenerationEmptiable();
  let [promises, syncs, startBytes] = [0, 0, 0];
  onEachSync(() => {
    syncs += 1;
  });
  promiseHooks.onInit(() => {
    promises += 1;
  });
  subscribe("http.server.request.start", (message) => {
    const { request } = message as { readonly request: { readonly url: string } };
    if (!/^\/small[/?]/.test(request.url)) return; // the buckets are still being created
    const counts: Sample = { heapBytes: youngBytes() - startBytes, promises, syncs };
    process.stdout.write(`counts ${JSON.stringify(counts)}\n`);
    stopClock();
    emptyYoungGeneration();
    [promises, syncs, startBytes] = [0, 0, youngBytes()];
  });
}
