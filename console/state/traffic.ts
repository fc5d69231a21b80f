/** Polls the cluster's traffic samples and keeps those of the last 15 minutes, for the charts on the Cluster page. */

import { signal } from "@preact/signals";
import type { ClusterTrafficJson } from "../../client/index.ts";
import { statusClient } from "./session.ts";

type Sample = ClusterTrafficJson["samples"][number];

const windowMs = 15 * 60_000;

/** Oldest first. */
export const samples = signal<readonly Sample[]>([]);

/** Starts polling for new samples. Returns a function that stops polling. */
export function followTraffic(): () => void {
  const controller = new AbortController();
  void follow(controller.signal);
  return () => controller.abort();
}

async function follow(signal: AbortSignal): Promise<void> {
  let everyMs = 2000;
  while (!signal.aborted) {
    const last = samples.value.at(-1);
    try {
      const response = await statusClient.value?.traffic({ after: last?.at, signal });
      if (response !== undefined && !signal.aborted) {
        everyMs = response.everyMs;
        const all = [...samples.value, ...response.samples];
        const newest = Date.parse(all.at(-1)?.at ?? ""); // the nodes' clock may differ from the browser's
        samples.value = all.filter(({ at }) => Date.parse(at) > newest - windowMs);
      }
    } catch {
      // The charts pause, and the header reports the connection error.
    }
    await new Promise((resolve) => setTimeout(resolve, everyMs));
  }
}
