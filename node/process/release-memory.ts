/** Returns the memory that a server needed only to start. */

import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { type Clock, repeatEvery } from "../base/clock.ts";

const checkEveryMs = 1000;
/** The process is idle if its event loop worked for less than this share of the last interval. */
const idleUtilization = 0.05;

/**
 * Collects all garbage and shrinks the heap, once, in the first idle second. Starting makes V8 enlarge its young
 * generation, and it would keep that size for 10 minutes (`v8-flags.ts`).
 */
export function releaseMemoryWhenIdle(clock: Clock): void {
  let last = performance.eventLoopUtilization();
  const stop = repeatEvery(clock, checkEveryMs, () => {
    const { utilization } = performance.eventLoopUtilization(last);
    last = performance.eventLoopUtilization();
    if (utilization > idleUtilization) return;
    stop();
    setFlagsFromString("--expose-gc");
    const collect = runInNewContext("gc") as (options: object) => void;
    collect({ type: "major", execution: "sync", flavor: "last-resort" });
  });
}
