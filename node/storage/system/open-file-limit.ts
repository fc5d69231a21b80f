import { readFileSync } from "node:fs";

/** For systems that do not report it. */
const defaultLimit = 4096;

/** How many files and connections this process may have open together. */
export function maxOpenFiles(): number {
  try {
    const soft = /^Max open files\s+(\d+)/m.exec(readFileSync("/proc/self/limits", "latin1"))?.[1];
    return soft === undefined ? defaultLimit : Number(soft);
  } catch {
    return defaultLimit; // not on Linux
  }
}
