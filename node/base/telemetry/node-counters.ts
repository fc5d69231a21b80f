/** What a node has counted since it started: its S3 requests, and what its process uses of the machine. */

import { readdirSync, readFileSync } from "node:fs";

export type ProcessFigure = "cpuSeconds" | "residentBytes" | "openFiles" | "rchar" | "wchar" | "syscr" | "syscw";
type Usage = Partial<Record<ProcessFigure, number>>;

export type Traffic = Record<"receivedBytes" | "sentBytes", number>;

/** The field names are part of the peer protocol. */
export interface NodeCounters {
  readonly responses: readonly { readonly route: string; readonly status: number; readonly count: number }[];
  /** Cumulative. The bound of a route's last bucket is null. */
  readonly durations: readonly { readonly route: string; readonly maxSeconds: number | null; readonly count: number }[];
  readonly traffic: Traffic;
  /** The part of `traffic` that belongs to the client that was asked for. */
  readonly clientTraffic: Traffic;
  readonly process: Usage;
}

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
