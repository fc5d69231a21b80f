/** Returns the memory that a server does not need. */

import { flushCompileCache } from "node:module";
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { freeIdleBuffers } from "../base/buffer-pool.ts";
import { type Clock, repeatEvery } from "../base/clock.ts";

type Collect = (options: object) => void;

const checkEveryMs = 1000;
/** The process is idle if its event loop worked for less than this share of the last interval. */
const idleUtilization = 0.05;
/** Long enough that a pause between two bursts of requests keeps their compiled code. */
const idleChecksPerRelease = 60;
/** Less growth is not worth a full collection, which costs more than all else that an idle server does in a minute. */
const minGrowthBytes = 8 << 20;

let collect: Collect | undefined;

/**
 * Collects all garbage and shrinks the heap in the first idle second, and then after each idle minute if memory has
 * grown. V8 enlarges its young generation for the start and for any load, and even the garbage of timers fills all of it
 * in time.
 */
export function releaseMemoryWhenIdle(clock: Clock): void {
  let last = performance.eventLoopUtilization();
  let idleChecks = 0;
  let keptBytes: number | undefined;
  repeatEvery(clock, checkEveryMs, () => {
    idleChecks = performance.eventLoopUtilization(last).utilization > idleUtilization ? 0 : idleChecks + 1;
    if (idleChecks >= (keptBytes === undefined ? 1 : idleChecksPerRelease)) {
      idleChecks = 0;
      if (keptBytes === undefined || heldBytes() >= keptBytes + minGrowthBytes) {
        releaseMemory();
        keptBytes = heldBytes();
      }
    }
    last = performance.eventLoopUtilization();
  });
}

/** Shrinks V8's young generation, which loading the program has enlarged, and keeps it from growing again. */
export function keepYoungHeapSmall(): void {
  setFlagsFromString("--semi-space-growth-factor=1");
  releaseMemory();
}

/** The heap and the buffers. The process's resident size also has mapped files, which no collection frees. */
function heldBytes(): number {
  const heap = getHeapStatistics();
  return heap.total_physical_size + heap.external_memory;
}

function releaseMemory(): void {
  // Node holds the cache entries of newly loaded modules in memory until they are saved.
  flushCompileCache();
  freeIdleBuffers();
  collect ??= exposeCollector();
  collect({ type: "major", execution: "sync", flavor: "last-resort" });
}

/** Restores the flag, because cached compiled code is valid for only one set of flags. */
function exposeCollector(): Collect {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as Collect;
  setFlagsFromString("--no-expose-gc");
  return collect;
}
