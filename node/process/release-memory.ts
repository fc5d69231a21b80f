/** Returns the memory that a server does not need. */

import { flushCompileCache } from "node:module";
import { freemem } from "node:os";
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { freeIdleBuffers } from "../base/buffer-pool.ts";
import { type Clock, repeatEvery } from "../base/clock.ts";
import { invariant } from "../base/invariant.ts";
import { memoryBudgets } from "../base/memory-budgets.ts";

type Collect = (options: object) => void;

const checkEveryMs = 1000;
/** The process is idle if its event loop worked for less than this share of the last interval. */
const idleUtilization = 0.05;
const idleChecksPerRelease = 60;
/** A machine with less available memory has a better use for a server's garbage. */
const plentifulBytes = 1 << 30;
/** Less growth is not worth a full collection, which costs more than all else that an idle server does in a minute. */
const minGrowthBytes = 8 << 20;
const heapPageBytes = 256 << 10;
const survivorBytes = 32 << 10;

let collect: Collect | undefined;

/**
 * Collects all garbage and shrinks the heap in the first idle second, and then in each long pause if memory has
 * grown. V8 enlarges its young generation for the start and for any load, and even the garbage of timers fills all of it
 * in time.
 */
export function releaseMemoryWhenIdle(clock: Clock): void {
  let idleChecks = 0;
  let keptBytes: number | undefined;
  watchLoad(clock, (isBusy) => {
    idleChecks = isBusy ? 0 : idleChecks + 1;
    if (isBusy) return;
    if (keptBytes !== undefined && (!isReleaseDue(idleChecks) || heldBytes() < keptBytes + minGrowthBytes)) return;
    releaseMemory();
    keptBytes = heldBytes();
  });
}

/** A release also discards optimized code, which takes thousands of requests to come back. So it waits if it can. */
function isReleaseDue(idleChecks: number): boolean {
  if (idleChecks % idleChecksPerRelease !== 0) return false;
  return idleChecks * checkEveryMs >= memoryBudgets().keepWarmMs || freemem() < plentifulBytes;
}

/**
 * Keeps each half of V8's young generation within a size. A running V8 accepts no new maximum, so it is forbidden to
 * grow the generation by itself. It still shrinks it to 1 MiB in a pause, where most objects of concurrent requests
 * would survive and grow old. So the generation is enlarged again whenever the process is busy.
 */
export function limitYoungHeap(clock: Clock, maxSemiSpaceBytes: number): void {
  setYoungGrowthFactor(1);
  releaseMemory(); // loading the program has enlarged the generation
  watchLoad(clock, (isBusy) => {
    if (isBusy) growYoungHeap(maxSemiSpaceBytes);
  });
}

/**
 * V8 grows the generation once more bytes have survived than it holds. This function provokes exactly one such step.
 * If requests ran while growth is allowed, one long turn of the event loop could cause several.
 */
function growYoungHeap(maxSemiSpaceBytes: number): void {
  const startBytes = semiSpaceBytes();
  const factor = Math.floor(maxSemiSpaceBytes / startBytes);
  if (factor < 2) return;
  setYoungGrowthFactor(factor);
  const survivors: unknown[] = [];
  while (semiSpaceBytes() === startBytes && survivors.length * survivorBytes < 4 * startBytes)
    survivors.push(Array.from({ length: survivorBytes / 8 }));
  setYoungGrowthFactor(1);
}

function setYoungGrowthFactor(factor: number): void {
  setFlagsFromString(`--semi-space-growth-factor=${factor}`);
}

/** Rounded to whole pages, because V8 does not report their headers. */
function semiSpaceBytes(): number {
  const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space");
  invariant(young !== undefined, () => "V8 reports no young generation");
  return Math.ceil((young.space_used_size + young.space_available_size) / heapPageBytes) * heapPageBytes;
}

/** Reports once in each interval whether the process was busy. The time that `onCheck` takes does not count. */
function watchLoad(clock: Clock, onCheck: (isBusy: boolean) => void): void {
  let last = performance.eventLoopUtilization();
  repeatEvery(clock, checkEveryMs, () => {
    onCheck(performance.eventLoopUtilization(last).utilization > idleUtilization);
    last = performance.eventLoopUtilization();
  });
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
