/** Formats benchmark results as a Markdown table, with medians and ratios between the systems. */

import { type Failure, percentile } from "./load/run.ts";

/** The measurements of one round. A metric that does not apply to the workload is NaN. */
export interface Round {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** CPU time per request, summed over the system's processes. */
  readonly cpuMs: number;
  readonly peakBytes: number;
  readonly failures: readonly Failure[];
}

/** The rounds of one workload on one system. */
export interface Result {
  readonly title: string;
  readonly system: { readonly name: string };
  readonly rounds: readonly Round[];
}

type Metric = Exclude<keyof Round, "failures">;

const head = ",system,a second,ratio,p50,ratio,p99,processor time,ratio,peak memory,ratio,failed".split(",");

/** Renders the medians of the rounds. A ratio is the first system's median divided by this system's. */
export function tableOf(results: readonly Result[]): string {
  const lines = results.map(({ title, system, rounds }) => {
    const first = results.find((each) => each.title === title)?.rounds ?? [];
    const metricCell = (metric: Metric, unit = "", scale = 1) =>
      cell(medianOf(rounds, metric) / scale, (value) => `${digits(value)}${unit}`);
    const ratio = (metric: Metric) =>
      first === rounds ? "" : cell(medianOf(first, metric) / medianOf(rounds, metric), (value) => value.toFixed(2));
    return [
      first === rounds ? title : "",
      system.name,
      metricCell("perSecond"),
      ratio("perSecond"),
      metricCell("p50Ms", " ms"),
      ratio("p50Ms"),
      metricCell("p99Ms", " ms"),
      metricCell("cpuMs", " ms"),
      ratio("cpuMs"),
      metricCell("peakBytes", " MiB", 2 ** 20),
      ratio("peakBytes"),
      failuresOf(rounds),
    ];
  });
  return markdownTable(head, lines);
}

export function markdownTable(titles: readonly string[], rows: readonly (readonly string[])[]): string {
  return [titles, titles.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}

/** Counts the failures of all rounds by reason. */
export function failuresOf(rounds: readonly Pick<Round, "failures">[]): string {
  const failures = rounds.flatMap((round) => round.failures);
  return [...Map.groupBy(failures, ({ reason }) => reason)]
    .map(([reason, { length }]) => `${length} × ${reason}`)
    .join(", ");
}

function cell(value: number, format: (value: number) => string): string {
  return Number.isFinite(value) ? format(value) : "";
}

/** Ignores rounds that lack the metric. */
export function medianOf<Key extends string>(
  rounds: readonly Readonly<Record<NoInfer<Key>, number>>[],
  metric: Key,
): number {
  const values = rounds.map((round) => round[metric]);
  return percentile(Float64Array.from(values.filter((value) => Number.isFinite(value))).sort(), 0.5);
}

/** Rounds to three significant digits below 100, and to an integer otherwise. */
export function digits(value: number): string {
  return value < 100 ? `${Number(value.toPrecision(3))}` : Math.round(value).toLocaleString("en-US");
}
