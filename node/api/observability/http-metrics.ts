/** Prometheus metrics for client requests: counts, latencies and file bytes transferred. */

import type { ClientId } from "../../base/ids.ts";
import { DurationHistogram, type DurationSeries } from "../../base/telemetry/duration-histogram.ts";
import { type Metrics, meterOf } from "../../base/telemetry/metrics.ts";
import type { NodeCounters, Traffic } from "../../base/telemetry/node-counters.ts";
import { processUsage } from "../../storage/system/process-usage.ts";

/** The routes of S3 itself, without probes, scrapes, STS and admin calls. */
const s3Route = /^s3 (?:public )?[A-Z]+ \/(?!minio)/;
const noTraffic: Readonly<Traffic> = { receivedBytes: 0, sentBytes: 0 };

/** The responses with one route, method and status. */
interface ResponseSeries {
  readonly labels: { readonly route: string; readonly method: string; readonly status: string };
  /** The latency histogram, shared by all responses of the route. */
  readonly seconds: DurationSeries;
  readonly isS3: boolean;
  count: number;
}

/** Counts in plain numbers, which are converted to series only when `/metrics` is scraped. */
export class HttpMetrics {
  readonly #seconds: DurationHistogram;
  readonly #series = new Map<string, Map<string, Map<number, ResponseSeries>>>();
  readonly #fileBytes = { in: 0, out: 0 };
  /** By client, because a reader who is no operator may know only its own bytes exactly. */
  readonly #s3Traffic = new Map<ClientId | undefined, Traffic>();

  constructor(registry: Metrics) {
    const { labeledCounter } = meterOf(registry);
    labeledCounter(
      "deposito_http_requests_total",
      "Requests completed or aborted, by route, method and status (0: no response)",
      ["route", "method", "status"],
      () => Array.from(this.#allSeries(), ({ labels, count }) => [labels, count]),
    );
    this.#seconds = new DurationHistogram({
      name: "deposito_http_request_seconds",
      help: "Time from receiving a request's headers to the end of its response",
      bounds: [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 60],
      registry,
    });
    labeledCounter(
      "deposito_http_file_bytes_total",
      "File bytes that clients uploaded (in) and downloaded (out)",
      ["direction"],
      () => Object.entries(this.#fileBytes).map(([direction, count]) => [{ direction }, count]),
    );
  }

  recordResponse(
    route: string,
    method: string,
    status: number,
    seconds: number,
    receivedBytes: number,
    sentBytes: number,
    client: ClientId | undefined,
  ): void {
    const series = this.#series.get(route)?.get(method)?.get(status) ?? this.#createSeries(route, method, status);
    series.count += 1;
    series.seconds.observe(seconds);
    if (!series.isS3) return;
    const traffic = this.#s3Traffic.get(client);
    if (traffic === undefined) this.#s3Traffic.set(client, { receivedBytes, sentBytes });
    else {
      traffic.receivedBytes += receivedBytes;
      traffic.sentBytes += sentBytes;
    }
  }

  counters(client: ClientId | undefined): NodeCounters {
    const series = [...this.#allSeries()].filter(({ isS3 }) => isS3);
    // A listener's response lasts for as long as it listens, which is no latency.
    const timed = series.filter(({ labels }) => !labels.route.endsWith("?events"));
    const histograms = new Map(timed.map(({ labels, seconds }) => [labels.route, seconds]));
    const total = (field: keyof Traffic) => this.#s3Traffic.values().reduce((sum, each) => sum + each[field], 0);
    return {
      responses: series.map(({ labels: { route, status }, count }) => ({ route, status: Number(status), count })),
      durations: [...histograms].flatMap(([route, seconds]) =>
        seconds.buckets().map((bucket) => ({ route, ...bucket })),
      ),
      traffic: { receivedBytes: total("receivedBytes"), sentBytes: total("sentBytes") },
      clientTraffic: { ...((client === undefined ? undefined : this.#s3Traffic.get(client)) ?? noTraffic) },
      process: processUsage(),
    };
  }

  countFileBytes(direction: "in" | "out", count: number): void {
    this.#fileBytes[direction] += count;
  }

  #createSeries(route: string, method: string, status: number): ResponseSeries {
    const labels = { route, method, status: String(status) };
    const [sibling] = this.#seriesOf(route);
    const series = {
      labels,
      seconds: sibling?.seconds ?? this.#seconds.with({ route }),
      isS3: s3Route.test(route),
      count: 0,
    };
    const byMethod = this.#series.get(route) ?? new Map<string, Map<number, ResponseSeries>>();
    const byStatus = byMethod.get(method) ?? new Map<number, ResponseSeries>();
    this.#series.set(route, byMethod.set(method, byStatus.set(status, series)));
    return series;
  }

  *#allSeries(): Generator<ResponseSeries> {
    for (const route of this.#series.keys()) yield* this.#seriesOf(route);
  }

  *#seriesOf(route: string): Generator<ResponseSeries> {
    for (const byStatus of this.#series.get(route)?.values() ?? []) yield* byStatus.values();
  }
}
