/** Measures the queues of the consensus layer in items and bytes, for backpressure and metrics. */

import type { Entry } from "../raft/types.ts";

export interface QueueDepth {
  readonly count: number;
  readonly sizeBytes: number;
}

/** The number of entries and the total size of their payloads. */
export function depthOf(entries: Iterable<Entry>): QueueDepth {
  let count = 0;
  let sizeBytes = 0;
  for (const { data } of entries) {
    count += 1;
    sizeBytes += data.byteLength;
  }
  return { count, sizeBytes };
}
