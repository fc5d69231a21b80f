/**
 * Tunes V8's garbage collector for a node that streams many buffers: fewer full collections in general, but earlier
 * ones while buffers use much memory.
 */

import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { alignedDelay, type Clock } from "../base/clock.ts";
import { memoryBudgets } from "../base/memory-budgets.ts";

/**
 * Makes V8 count buffers and heap against one limit. By default V8 runs a full collection for every 64 MiB of new
 * buffers, which costs a third of the CPU time of a streaming node. Memory use stays the same. Affects the whole
 * process; call it at startup.
 */
export function countBuffersInHeapLimit(): void {
  setFlagsFromString("--external-memory-accounted-in-global-limit");
  // After an idle period V8 sets that limit only 30 % above current use, so a large file would reach it every few
  // megabytes.
  setFlagsFromString(`--heap-growing-percent=${memoryBudgets().heapGrowthPercent}`);
}

/** Above the watermark, V8 starts a collection at this percentage of its usual allowance. */
const earlyGcPercent = 30;
const pollEveryMs = 250;
/** The poll interval while buffer memory is below the watermark and has changed by less than `steadyBytes`. */
const idlePollEveryMs = 1000;
const steadyBytes = 256 << 10;

/**
 * Makes V8 start collecting earlier while buffers use much memory. Otherwise, on a busy machine, a collection finishes
 * so late that memory use doubles. Collection stays incremental, because a full pause could cost a leader its
 * leadership. Returns a function that stops the monitor.
 */
export function startBufferGcMonitor(clock: Clock): () => void {
  const highWatermarkBytes = memoryBudgets().earlyGcBytes;
  let lastBytes = 0;
  let cancel = clock.after(pollEveryMs, poll);
  function poll(): void {
    const bytes = getHeapStatistics().external_memory;
    const isAboveWatermark = bytes >= highWatermarkBytes;
    if (isAboveWatermark !== lastBytes >= highWatermarkBytes)
      setFlagsFromString(`--incremental-marking-hard-trigger=${isAboveWatermark ? earlyGcPercent : 0}`);
    const isIdle = !isAboveWatermark && Math.abs(bytes - lastBytes) < steadyBytes;
    lastBytes = bytes;
    cancel = clock.after(alignedDelay(clock, isIdle ? idlePollEveryMs : pollEveryMs), poll);
  }
  return () => cancel();
}
