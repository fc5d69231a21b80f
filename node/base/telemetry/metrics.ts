/**
 * The Prometheus registry behind `/metrics`, the process-wide metrics, and `meterOf`, with which components define
 * their own metrics.
 */

import { monitorEventLoopDelay } from "node:perf_hooks";
import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from "prom-client";
import { version } from "../version.ts";

/** The registry in which each component registers its counters, gauges and histograms. */
export type Metrics = Registry;

export function createMetrics(): Metrics {
  return new Registry();
}

/** About 25 days, the longest delay of a timer. */
const maxTimerMs = 2 ** 31 - 1;

/** Lives as long as the process. It must not reference a node, because a node can restart within the process. */
let processMetrics: Metrics | undefined;

/**
 * Creates a registry with the process metrics: release, memory, CPU, file descriptors, and event loop delay since the
 * last scrape.
 */
export function createProcessMetrics(): Metrics {
  if (processMetrics === undefined) {
    processMetrics = createMetrics();
    collectDefaultMetrics({ register: processMetrics, eventLoopMonitoringPrecision: maxTimerMs });
    registerEventLoopMetrics(processMetrics);
    const release = [{ version }, 1] as const;
    meterOf(processMetrics).labeledGauge(
      "deposito_build_info",
      "always 1; the label is the running release",
      ["version"],
      () => [release],
    );
  }
  return Registry.merge([processMetrics]);
}

/**
 * Replaces prom-client's event loop metrics, and keeps the names that dashboards expect. prom-client measures with a
 * timer that wakes an idle process a hundred times per second.
 */
function registerEventLoopMetrics(metrics: Metrics): void {
  const delays = monitorEventLoopDelay({ samplePerIteration: true });
  delays.enable();
  const values = {
    min: () => delays.min,
    max: () => delays.max,
    mean: () => delays.mean,
    stddev: () => delays.stddev,
    p50: () => delays.percentile(50),
    p90: () => delays.percentile(90),
    p99() {
      const value = delays.percentile(99);
      delays.reset(); // p99 is the last value that a scrape reads
      return value;
    },
  };
  for (const [name, read] of Object.entries(values)) {
    const metric = `nodejs_eventloop_lag_${name}_seconds`;
    metrics.removeSingleMetric(metric);
    const help = `duration of event loop ticks since the last scrape, ${name}`;
    meterOf(metrics).gauge(metric, help, () => (delays.count === 0 ? 0 : read() / 1e9));
  }
}

type LabeledValue<Label extends string> = readonly [labels: Readonly<Partial<Record<Label, string>>>, value: number];

/** Returns factories for a component's metrics. Without a registry, the metrics work but are not exported. */
export function meterOf(metrics: Metrics | undefined) {
  const registers = metrics === undefined ? [] : [metrics];
  const collector =
    (Kind: typeof Gauge | typeof Counter) =>
    <Label extends string>(
      name: string,
      help: string,
      labelNames: Label[],
      values: () => Iterable<LabeledValue<Label>>,
    ) =>
      void new Kind<Label>({
        name,
        help,
        labelNames,
        registers,
        collect() {
          this.reset();
          if (labelNames.length === 0) this.remove(); // an unlabeled metric would otherwise report 0 when it has no value
          for (const [labels, value] of values()) this.inc(labels as Record<Label, string>, value);
        },
      });
  return {
    counter: <Label extends string>(name: string, help: string, labelNames: Label[] = []) =>
      new Counter<Label>({ name, help, labelNames, registers }),
    histogram: (name: string, help: string, buckets: number[]) => new Histogram({ name, help, buckets, registers }),
    /** A gauge whose value is read at each scrape. */
    gauge: (name: string, help: string, value: () => number) => collector(Gauge)(name, help, [], () => [[{}, value()]]),
    /** Like `gauge`, with several labeled values. */
    labeledGauge: collector(Gauge),
    labeledCounter: collector(Counter),
  };
}

export type Meter = ReturnType<typeof meterOf>;
