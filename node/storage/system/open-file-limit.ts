/** Reads the process's limit on open file descriptors (`ulimit -n`), which files and network connections share. */

import { readFileSync } from "node:fs";

/** Assumed on systems that do not report the limit. */
const defaultLimit = 4096;

/** Returns the soft limit. */
export function maxOpenFiles(): number {
  try {
    const soft = /^Max open files\s+(\d+)/m.exec(readFileSync("/proc/self/limits", "latin1"))?.[1];
    return soft === undefined ? defaultLimit : Number(soft);
  } catch {
    return defaultLimit; // not on Linux
  }
}
