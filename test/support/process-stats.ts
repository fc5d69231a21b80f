import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { join } from "node:path";
import { isKeptOpen } from "./replicas-on-disk.ts";

// What Linux knows of a running node.

/** How many descriptors it has open, without those that its blob store keeps on purpose. */
export function descriptorsOf(pid: number): number {
  const folder = `/proc/${pid}/fd`;
  return readdirSync(folder).filter((name) => !isKeptOpen(targetOf(join(folder, name)))).length;
}

/** Empty for a descriptor that was closed meanwhile. */
function targetOf(path: string): string {
  try {
    return readlinkSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return "";
    throw error;
  }
}

/** The most memory it ever had in use, in bytes. */
export function peakMemoryBytes(pid: number): number {
  return statusBytes(pid, "VmHWM");
}

function statusBytes(pid: number, field: "VmHWM"): number {
  const kib = new RegExp(`^${field}:\\s+(\\d+) kB$`, "m").exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
  if (kib === undefined) throw new Error(`process ${pid} says nothing of its memory`);
  return Number(kib) * 1024;
}

/** Processor time it has taken so far, its system calls included; Linux counts it in hundredths of a second. */
export function cpuSecondsOf(pid: number): number {
  // Its name comes second, in parentheses, and may have spaces.
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]?.split(" ") ?? [];
  return (Number(fields[11]) + Number(fields[12])) / 100;
}
