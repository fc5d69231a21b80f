/** Measures the queues of the consensus layer in items and bytes, for backpressure and metrics. */

import type { Entry } from "../raft/types.ts";

export interface QueueDepth {
  readonly count: number;
  readonly sizeBytes: number;
}

/** The number of entries and the total size of their payloads. */
export function depthOf(entries: readonly Entry[]): QueueDepth {
  return { count: entries.length, sizeBytes: entries.reduce((sum, { data }) => sum + data.byteLength, 0) };
}
