/** Measures how long a server holds up other requests. It counts processor time, which a busy machine does not add to. */

import { readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";

export interface Probe {
  readonly pid: number;
  readonly url: string;
  /** A pause between the probe's requests keeps their cost small, but can hide that much of a stall. */
  readonly pauseMs: number;
}

/** Returns the longest that the server's main thread works while one request of the probe waits, during `task`. */
export async function longestStallMs({ pid, url, pauseMs }: Probe, task: () => Promise<unknown>): Promise<number> {
  const workedMs = () => Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, "utf8"), 10) / 1e6;
  const ended = new AbortController();
  let longestMs = 0;
  const probe = async (): Promise<void> => {
    while (!ended.signal.aborted) {
      const beforeMs = workedMs();
      await (await fetch(url)).arrayBuffer();
      longestMs = Math.max(longestMs, workedMs() - beforeMs);
      if (pauseMs > 0) await delay(pauseMs);
    }
  };
  await Promise.all([probe(), task().finally(() => ended.abort())]);
  return longestMs;
}
