import { monitorEventLoopDelay } from "node:perf_hooks";
import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from "prom-client";
import { version } from "../version.ts";

/** Where every part registers its own counters, gauges and histograms; served at `/metrics`. */
export type Metrics = Registry;

export function createMetrics(): Metrics {
  return new Registry();
}

/** 25 days, the longest time of a timer. */
const maxTimerMs = 2 ** 31 - 1;

/** What measures the process is never let go, and so must not know of a node, which may begin anew in it. */
let processMetrics: Metrics | undefined;

/** With the metrics of the process: its release, memory, CPU, descriptors, and the delay of its event loop since the last request. */
export function createProcessMetrics(): Metrics {
  if (processMetrics === undefined) {
    processMetrics = createMetrics();
    collectDefaultMetrics({ register: processMetrics, eventLoopMonitoringPrecision: maxTimerMs });
    registerEventLoopMetrics(processMetrics);
    const release = [{ version }, 1] as const;
    meterOf(processMetrics).labeledGauge("deposito_build_info", "1, with the release that runs", ["version"], () => [
      release,
    ]);
  }
  return Registry.merge([processMetrics]);
}

/**
 * How long the turns of the event loop take, by the names that dashboards know. prom-client measures them with a timer, which wakes an idle
 * process a hundred times a second.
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
      delays.reset(); // it is the last one that is read
      return value;
    },
  };
  for (const [name, read] of Object.entries(values)) {
    const metric = `nodejs_eventloop_lag_${name}_seconds`;
    metrics.removeSingleMetric(metric);
    const help = `how long turns of the event loop took since the last request, ${name}`;
    meterOf(metrics).gauge(metric, help, () => (delays.count === 0 ? 0 : read() / 1e9));
  }
}

type LabeledValue<Label extends string> = readonly [labels: Readonly<Partial<Record<Label, string>>>, value: number];

/** Makes the metrics of one part; without a registry they are counted and not shown. */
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
          if (labelNames.length === 0) this.remove(); // it would begin with 0
          for (const [labels, value] of values()) this.inc(labels as Record<Label, string>, value);
        },
      });
  return {
    counter: <Label extends string>(name: string, help: string, labelNames: Label[] = []) =>
      new Counter<Label>({ name, help, labelNames, registers }),
    histogram: (name: string, help: string, buckets: number[]) => new Histogram({ name, help, buckets, registers }),
    /** A value that is read at each request for `/metrics`. */
    gauge: (name: string, help: string, value: () => number) => collector(Gauge)(name, help, [], () => [[{}, value()]]),
    /** The same for several values, each with its labels. */
    labeledGauge: collector(Gauge),
    labeledCounter: collector(Counter),
  };
}

export type Meter = ReturnType<typeof meterOf>;
