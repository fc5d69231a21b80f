/** What the scrapes of both ports share: a queue, and the rounding of byte counts for callers other than operators. */

import { approximateBytes } from "../../base/approximate-bytes.ts";
import type { Clock } from "../../base/clock.ts";
import { FairSharePool } from "../../base/flow/fair-share-pool.ts";
import { RequestQueue, waitingRequestBytes } from "../admission/request-queue.ts";

/** Enough concurrency for all scrapers. Further requests wait in the queue without holding a response in memory. */
export function scrapeQueue(clock: Clock): RequestQueue {
  const memory = new FairSharePool(1024 * waitingRequestBytes);
  return new RequestQueue({ concurrency: 64, waitLimits: { memory, clock } });
}

/**
 * Matches a sample of a metric measured in bytes. Captures the series (name and labels), the `_total` suffix and the
 * value.
 */
const bytesSample = /^(deposito_(?!node_takes_)\w*_bytes(_total)?(?:\{.*\})?) (\d+)$/gm;
/**
 * Byte counters are rounded down to this step: fine enough for a busy node's throughput, too coarse to reveal a file's
 * size.
 */
const counterStep = 10_000_000;

/**
 * Returns the metrics with byte counts rounded down, for callers other than operators. Exact values would reveal the
 * size of a client's deposit, and the order of magnitude is enough for graphs and alerts.
 */
export function publicMetrics(exact: string): string {
  return exact.replaceAll(bytesSample, (_, series: string, isCounter: string | undefined, value: string) => {
    const bytes = Number(value);
    return `${series} ${isCounter === undefined ? approximateBytes(bytes) : roundToStep(bytes)}`;
  });
}

export function roundToStep(bytes: number): number {
  return bytes - (bytes % counterStep);
}
