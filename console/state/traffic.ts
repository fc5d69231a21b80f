import { signal } from "@preact/signals";
import type { ClusterTrafficJson } from "../../client/index.ts";
import { statusClient } from "./session.ts";

export type Sample = ClusterTrafficJson["samples"][number];

const windowMs = 15 * 60_000;

/** The traffic samples of the node, the oldest first. */
export const samples = signal<readonly Sample[]>([]);

/** Asks for what is new, again and again, until the result is called. */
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
        const newest = Date.parse(all.at(-1)?.at ?? ""); // by the clock of the nodes, which may be another one than here
        samples.value = all.filter(({ at }) => Date.parse(at) > newest - windowMs);
      }
    } catch {
      // The strips stand still; the header says that the node does not answer.
    }
    await new Promise((resolve) => setTimeout(resolve, everyMs));
  }
}
