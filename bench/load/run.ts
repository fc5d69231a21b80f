/**
 * The benchmark's closed-loop load generator. It runs concurrent clients for a given time, and reports throughput,
 * latency percentiles and failures.
 */

import { Connection } from "./connection.ts";

/** Describes a load: concurrent clients, each with its own connections. */
export interface Load {
  readonly urls: readonly string[];
  readonly clients: number;
  readonly seconds: number;
  /** Stops the load early, after this many requests. */
  readonly maxRequests?: number;
  /** The bytes of the n-th request, from 0. */
  readonly request: (number: number) => readonly Uint8Array[];
}

export interface Failure {
  /** The number of the failed request, from 0. */
  readonly number: number;
  readonly reason: string;
}

/** The rate and the latencies are those of the requests that succeeded. */
export interface Outcome {
  readonly requests: number;
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p90Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
  readonly failures: readonly Failure[];
}

/** Runs the load. Each client sends its next request as soon as the previous one has succeeded or failed. */
export async function run({ urls, clients, seconds, maxRequests = Infinity, request }: Load): Promise<Outcome> {
  const stats = new LoadStats(seconds);
  let started = 0;
  const client = async (index: number) => {
    const connections = await Promise.all(urls.map((url) => Connection.open(url)));
    // Each client rotates through the nodes, so that no client measures only the leader.
    for (let attempt = index; stats.hasTime() && started < maxRequests; attempt++) {
      const [at, number] = [attempt % urls.length, started++];
      const parts = request(number);
      const sentMs = performance.now();
      try {
        await connections[at]?.send(parts);
        stats.succeed(sentMs);
      } catch (error) {
        stats.fail(number, error);
        connections[at] = await Connection.open(urls[at] ?? "");
      }
    }
    for (const connection of connections) connection.close();
  };
  await Promise.all(Array.from({ length: clients }, (_, index) => client(index)));
  return stats.outcome();
}

/**
 * Repeats a job of several requests for `seconds`, and at least once. Each run counts as one request. A job calls
 * `resetLatency` to leave the time until then out of its latency.
 */
export async function repeat(seconds: number, job: (resetLatency: () => void) => Promise<void>): Promise<Outcome> {
  const stats = new LoadStats(seconds);
  for (let number = 0; number === 0 || stats.hasTime(); number++) {
    let startMs = performance.now();
    const resetLatency = () => {
      startMs = performance.now();
    };
    await job(resetLatency).then(
      () => stats.succeed(startMs),
      (error: unknown) => stats.fail(number, error),
    );
  }
  return stats.outcome();
}

/** Collects the latencies and failures of a load that starts now. */
export class LoadStats {
  readonly #latenciesMs: number[] = [];
  readonly #failures: Failure[] = [];
  readonly #startMs = performance.now();
  readonly #endMs: number;

  constructor(seconds: number) {
    this.#endMs = this.#startMs + seconds * 1000;
  }

  hasTime(): boolean {
    return performance.now() < this.#endMs;
  }

  succeed(sentMs: number): void {
    this.#latenciesMs.push(performance.now() - sentMs);
  }

  fail(number: number, error: unknown): void {
    this.#failures.push({ number, reason: (error as Error).message });
  }

  outcome(): Outcome {
    const sorted = Float64Array.from(this.#latenciesMs).sort();
    return {
      requests: sorted.length,
      perSecond: (1000 * sorted.length) / (performance.now() - this.#startMs),
      p50Ms: percentile(sorted, 0.5),
      p90Ms: percentile(sorted, 0.9),
      p99Ms: percentile(sorted, 0.99),
      maxMs: percentile(sorted, 1),
      failures: this.#failures,
    };
  }
}

/** The nearest-rank percentile; NaN if there are no values. */
export function percentile(sorted: ArrayLike<number>, quantile: number): number {
  return sorted[Math.max(1, Math.ceil(sorted.length * quantile)) - 1] ?? Number.NaN;
}
