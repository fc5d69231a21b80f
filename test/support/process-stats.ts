/** Reads the resource usage of a running node from Linux's /proc. */

import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { join } from "node:path";
import { isKeptOpen } from "./replicas-on-disk.ts";

/** The number of open file descriptors, except those that the blob store keeps open on purpose. */
export function descriptorsOf(pid: number): number {
  const folder = `/proc/${pid}/fd`;
  return readdirSync(folder).filter((name) => !isKeptOpen(targetOf(join(folder, name)))).length;
}

/** Empty if the descriptor was closed in the meantime. */
function targetOf(path: string): string {
  try {
    return readlinkSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return "";
    throw error;
  }
}

/** Peak resident memory. */
export function peakMemoryBytes(pid: number): number {
  return statusBytes(pid, "VmHWM");
}

/** The current resident memory without mapped files, which the kernel can reclaim at any time. */
export function anonymousMemoryBytes(pid: number): number {
  return statusBytes(pid, "RssAnon");
}

function statusBytes(pid: number, field: "VmHWM" | "RssAnon"): number {
  const kib = new RegExp(`^${field}:\\s+(\\d+) kB$`, "m").exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
  if (kib === undefined) throw new Error(`process ${pid} has no ${field} in its status`);
  return Number(kib) * 1024;
}

/** User and system CPU time so far. Linux counts it in hundredths of a second. */
export function cpuSecondsOf(pid: number): number {
  // The second field is the process name in parentheses, which may contain spaces.
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]?.split(" ") ?? [];
  return (Number(fields[11]) + Number(fields[12])) / 100;
}
