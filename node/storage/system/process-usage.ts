/** Reads what this process uses of the machine. */

import { readdirSync, readFileSync } from "node:fs";
import type { ProcessFigure, Usage } from "../../base/telemetry/node-counters.ts";

/** Without Linux's `/proc`, only processor time and memory are known. */
export function processUsage(): Usage {
  const { user, system } = process.cpuUsage();
  const usage: Usage = { cpuSeconds: (user + system) / 1e6 };
  try {
    usage.residentBytes = process.memoryUsage.rss();
    // Synchronous, because a hung disk may block the thread pool. The listing itself holds one descriptor.
    usage.openFiles = readdirSync("/proc/self/fd").length - 1;
    const io = readFileSync("/proc/self/io", "latin1");
    for (const [, name, value] of io.matchAll(/^([rw]char|sysc[rw]): (\d+)$/gm))
      usage[name as ProcessFigure] = Number(value);
  } catch {
    // A figure that the system does not give gets no sample.
  }
  return usage;
}
