/**
 * A Prometheus histogram of durations for hot paths. It resolves labels once per series, whereas prom-client's
 * histogram looks them up for every observation.
 */

import type { Histogram } from "prom-client";
import type { Metrics } from "./metrics.ts";

export interface DurationHistogramOptions {
  readonly name: string;
  readonly help: string;
  /** Upper bounds of the buckets in seconds, ascending. */
  readonly bounds: readonly number[];
  readonly registry: Metrics;
}

type Labels = Readonly<Record<string, string>>;

export class DurationHistogram {
  readonly name: string;
  readonly #help: string;
  readonly #bounds: readonly number[];
  readonly #series: DurationSeries[] = [];

  constructor({ name, help, bounds, registry }: DurationHistogramOptions) {
    this.name = name;
    this.#help = help;
    this.#bounds = bounds;
    // The registry uses only `name` and `get` of a metric.
    registry.registerMetric(this as unknown as Histogram);
  }

  /** Creates the series with these labels. Call it only once for each set of labels. */
  with(labels: Labels): DurationSeries {
    const durations = new DurationSeries(labels, this.#bounds);
    this.#series.push(durations);
    return durations;
  }

  async get() {
    const values = this.#series.flatMap((durations) => durations.samples(this.name));
    return { name: this.name, help: this.#help, type: "histogram", aggregator: "sum", values };
  }
}

export class DurationSeries {
  readonly #labels: Labels;
  readonly #bounds: readonly number[];
  /** One count per bound, plus a final count for longer durations. */
  readonly #counts: Float64Array;
  #sum = 0;

  constructor(labels: Labels, bounds: readonly number[]) {
    this.#labels = labels;
    this.#bounds = bounds;
    this.#counts = new Float64Array(bounds.length + 1);
  }

  observe(seconds: number): void {
    const bucket = this.#bounds.findIndex((bound) => seconds <= bound);
    const index = bucket === -1 ? this.#bounds.length : bucket;
    this.#counts[index] = (this.#counts[index] ?? 0) + 1;
    this.#sum += seconds;
  }

  /** The counts are cumulative, and the last bucket has no bound. */
  buckets(): { maxSeconds: number | null; count: number }[] {
    let count = 0;
    return Array.from(this.#counts, (bucketCount, index) => {
      count += bucketCount;
      return { maxSeconds: this.#bounds[index] ?? null, count };
    });
  }

  /** Returns the samples for `/metrics`. */
  samples(name: string) {
    const labels = this.#labels;
    const buckets = this.buckets().map(({ maxSeconds, count }) => ({
      metricName: `${name}_bucket`,
      labels: { le: maxSeconds ?? "+Inf", ...labels },
      value: count,
    }));
    return [
      ...buckets,
      { metricName: `${name}_sum`, labels, value: this.#sum },
      { metricName: `${name}_count`, labels, value: buckets.at(-1)?.value ?? 0 },
    ];
  }
}
