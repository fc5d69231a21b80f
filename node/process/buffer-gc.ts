import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { alignedDelay, type Clock } from "../base/clock.ts";

/**
 * Makes V8 count buffers and heap against one limit. By default it collects garbage in the whole heap for every 64 MiB of new
 * buffers, which takes a third of the processor time of a node that passes bytes on. Memory use stays the same. It holds for
 * the whole process; call it at the start.
 */
export function countBuffersInHeapLimit(): void {
  setFlagsFromString("--external-memory-accounted-in-global-limit");
  // After an idle time V8 puts that limit only 30 % above what is in use, which a large file fills every few megabytes.
  setFlagsFromString("--heap-growing-percent=200");
}

/** From here on buffers are collected sooner. */
const highWatermarkBytes = 160 << 20;
/** How much of its usual allowance V8 then uses before it collects. */
const earlyGcPercent = 30;
const pollEveryMs = 250;
/** While there are few buffers, and they have changed by less than `steadyBytes`. */
const idlePollEveryMs = 1000;
const steadyBytes = 256 << 10;

/**
 * Has V8 begin to collect sooner while there are many buffers: on a busy machine it otherwise ends so late that memory use
 * doubles. Collection stays incremental, since a pause for a full one could cost a leader its place. The result ends it.
 */
export function startBufferGcMonitor(clock: Clock): () => void {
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
