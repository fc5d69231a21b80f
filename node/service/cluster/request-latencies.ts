/**
 * Latency histograms of the deposits and retrievals that this node has served. Each node publishes them in its status,
 * and `TrafficHistory` combines them into cluster-wide rates and percentiles.
 */

import type { Clock } from "../../base/clock.ts";
import type { TrafficReport } from "../../peers/streams/node-status.ts";

/** Two buckets per doubling of the latency, from 0.25 ms to over a minute. */
const bucketsPerDoubling = 2;
const minMs = 0.25;
const bucketCount = 36;

export class RequestLatencies {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #deposits = emptyHistogram();
  readonly #retrievals = emptyHistogram();

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** Records an acknowledged deposit. `ms` excludes the time spent waiting for the client's bytes. */
  recordDeposit(ms: number): void {
    observe(this.#deposits, ms);
  }

  /** Records a retrieval. `ms` is the time until the first bytes were ready to send. */
  recordRetrieval(ms: number): void {
    observe(this.#retrievals, ms);
  }

  report(): TrafficReport {
    return { atMs: this.#clock.monotonicMs(), deposits: [...this.#deposits], retrievals: [...this.#retrievals] };
  }
}

export function emptyHistogram(): number[] {
  return Array.from({ length: bucketCount }, () => 0);
}

function observe(histogram: number[], ms: number): void {
  const bucket = Math.floor(Math.log2(Math.max(ms, minMs) / minMs) * bucketsPerDoubling);
  const last = Math.min(bucket, bucketCount - 1);
  histogram[last] = (histogram[last] ?? 0) + 1;
}

/** Returns the latency in milliseconds at `quantile`, accurate to about 20 %; undefined for an empty histogram. */
export function latencyAt(histogram: readonly number[], quantile: number): number | undefined {
  const total = histogram.reduce((sum, count) => sum + count, 0);
  if (total === 0) return undefined;
  let remaining = total * quantile;
  const bucket = histogram.findIndex((count) => {
    remaining -= count;
    return remaining <= 0;
  });
  const within = 1 + remaining / (histogram[bucket] ?? 1); // the position within the bucket, from 0 to 1
  return minMs * 2 ** ((bucket + within) / bucketsPerDoubling);
}
