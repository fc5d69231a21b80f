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

/**
 * A heap beyond this size counts towards the watermark. The allocator keeps the memory of freed buffers, and the heap
 * cannot use it. So the heap's garbage would add to the peak even while an overload ebbs.
 */
const usualHeapBytes = 64 << 20;
/** Early collections themselves take memory use below the watermark, so they go on down to this share of it. */
const ebbShare = 3 / 4;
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
  const { earlyGcBytes: highWatermarkBytes, earlyGcPercent } = memoryBudgets();
  let lastBytes = 0;
  let wasAboveWatermark = false;
  let cancel = clock.after(pollEveryMs, poll);
  function poll(): void {
    const { external_memory: bytes, used_heap_size: heapBytes } = getHeapStatistics();
    const watermarkBytes = wasAboveWatermark ? ebbShare * highWatermarkBytes : highWatermarkBytes;
    const isAboveWatermark = bytes + Math.max(0, heapBytes - usualHeapBytes) >= watermarkBytes;
    if (isAboveWatermark !== wasAboveWatermark)
      setFlagsFromString(`--incremental-marking-hard-trigger=${isAboveWatermark ? earlyGcPercent : 0}`);
    const isIdle = !isAboveWatermark && Math.abs(bytes - lastBytes) < steadyBytes;
    lastBytes = bytes;
    wasAboveWatermark = isAboveWatermark;
    cancel = clock.after(alignedDelay(clock, isIdle ? idlePollEveryMs : pollEveryMs), poll);
  }
  return () => cancel();
}
