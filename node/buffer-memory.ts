import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { type Clock, untilBeat } from "./base/clock.ts";

/**
 * Makes V8 count buffers and heap against one limit. By default it collects garbage in the whole heap for every 64 MiB of new
 * buffers, which takes a third of the processor time of a node that passes bytes on. Memory use stays the same. It holds for
 * the whole process; call it at the start.
 */
export function judgeBuffersWithHeap(): void {
  setFlagsFromString("--external-memory-accounted-in-global-limit");
  // After an idle time V8 puts that limit only 30 % above what is in use, which a large file fills every few megabytes.
  setFlagsFromString("--heap-growing-percent=200");
}

/** From here on buffers are collected sooner. */
const plentyBytes = 160 << 20;
/** How much of its usual allowance V8 then uses before it collects. */
const soonerPercent = 30;
const lookEveryMs = 250;
/** While there are few buffers, and they have changed by less than `steadyBytes`. */
const idleLookEveryMs = 1000;
const steadyBytes = 256 << 10;

/**
 * Has V8 begin to collect sooner while there are many buffers: on a busy machine it otherwise ends so late that memory use
 * doubles. Collection stays incremental, since a pause for a full one could cost a leader its place. The result ends it.
 */
export function collectBuffersInTime(clock: Clock): () => void {
  let lastBytes = 0;
  let cancel = clock.after(lookEveryMs, look);
  function look(): void {
    const bytes = getHeapStatistics().external_memory;
    const areMany = bytes >= plentyBytes;
    if (areMany !== lastBytes >= plentyBytes)
      setFlagsFromString(`--incremental-marking-hard-trigger=${areMany ? soonerPercent : 0}`);
    const isIdle = !areMany && Math.abs(bytes - lastBytes) < steadyBytes;
    lastBytes = bytes;
    cancel = clock.after(untilBeat(clock, isIdle ? idleLookEveryMs : lookEveryMs), look);
  }
  return () => cancel();
}
