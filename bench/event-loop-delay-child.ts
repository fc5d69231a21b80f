/**
 * Preloaded into each node by `event-loop-delay.ts`. On SIGUSR2, it writes the longest event-loop delay since the
 * previous signal to a file.
 */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { isMainThread } from "node:worker_threads";

/** The longest time between two runs of a timer. */
export interface EventLoopDelay {
  /** CPU time of the event loop's thread. */
  readonly cpuMs: number;
  /** Wall-clock time, which includes waiting for a core. */
  readonly wallMs: number;
}

const intervalMs = 5;
const none: EventLoopDelay = { cpuMs: 0, wallMs: 0 };

function now(): EventLoopDelay {
  const { user, system } = process.threadCpuUsage();
  return { cpuMs: (user + system) / 1000, wallMs: performance.now() };
}

if (isMainThread) {
  let [longest, before] = [none, now()];
  setInterval(() => {
    const after = now();
    const longer = (field: keyof EventLoopDelay) => Math.max(longest[field], after[field] - before[field]);
    [longest, before] = [{ cpuMs: longer("cpuMs"), wallMs: longer("wallMs") }, after];
  }, intervalMs).unref();
  process.on("SIGUSR2", () => {
    writeFileSync(join(process.env["DEPOSITO_BENCH_TURNS"] ?? "", `${process.pid}.json`), JSON.stringify(longest));
    longest = none;
  });
}
