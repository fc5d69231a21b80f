import type { Clock } from "../../base/clock.ts";
import type { TrafficReport } from "../../peers/streams/node-status.ts";

/** Two places for each doubling of the delay, from a quarter of a millisecond to beyond a minute. */
const bucketsPerDoubling = 2;
const minMs = 0.25;
const bucketCount = 36;

/** Counts the requests that this door has answered, by their delay. */
export class RequestLatencies {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #deposits = emptyHistogram();
  readonly #retrievals = emptyHistogram();

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** A deposit was acknowledged; `ms` is without the time in which its bytes were awaited from the client. */
  recordDeposit(ms: number): void {
    observe(this.#deposits, ms);
  }

  /** The first bytes of a file were ready for the client. */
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

/** The delay in milliseconds that `quantile` of all requests stayed below, precise to a fifth; undefined without requests. */
export function latencyAt(histogram: readonly number[], quantile: number): number | undefined {
  const total = histogram.reduce((sum, count) => sum + count, 0);
  if (total === 0) return undefined;
  let remaining = total * quantile;
  const bucket = histogram.findIndex((count) => {
    remaining -= count;
    return remaining <= 0;
  });
  const within = 1 + remaining / (histogram[bucket] ?? 1); // how far into its place, from 0 to 1
  return minMs * 2 ** ((bucket + within) / bucketsPerDoubling);
}
