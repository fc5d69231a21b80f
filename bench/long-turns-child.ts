// Loaded into each node of `long-turns.ts`: on SIGUSR2 it writes down its longest turn since the last one.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { isMainThread } from "node:worker_threads";

/** The longest time between two runs of a timer. */
export interface Turn {
  /** Processor time of the event loop's thread. */
  readonly workedMs: number;
  /** By the clock, which also counts waiting for a core. */
  readonly lastedMs: number;
}

const everyMs = 5;
const none: Turn = { workedMs: 0, lastedMs: 0 };

function now(): Turn {
  const { user, system } = process.threadCpuUsage();
  return { workedMs: (user + system) / 1000, lastedMs: performance.now() };
}

if (isMainThread) {
  let [longest, before] = [none, now()];
  setInterval(() => {
    const after = now();
    const longer = (what: keyof Turn) => Math.max(longest[what], after[what] - before[what]);
    [longest, before] = [{ workedMs: longer("workedMs"), lastedMs: longer("lastedMs") }, after];
  }, everyMs).unref();
  process.on("SIGUSR2", () => {
    writeFileSync(join(process.env["DEPOSITO_BENCH_TURNS"] ?? "", `${process.pid}.json`), JSON.stringify(longest));
    longest = none;
  });
}
