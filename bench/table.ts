import { type Failure, percentile } from "./load/run.ts";

/** A figure that a workload does not have is NaN. */
export interface Round {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** For one request, of all processes of the system. */
  readonly cpuMs: number;
  readonly peakBytes: number;
  readonly failures: readonly Failure[];
}

/** What one system reached with one workload, round by round. */
export interface Result {
  readonly title: string;
  readonly system: { readonly name: string };
  readonly rounds: readonly Round[];
}

type Metric = Exclude<keyof Round, "failures">;

const head =
  "| | system | a second | ratio | p50 | ratio | p99 | processor time | ratio | peak memory | ratio | failed |";

/** The medians of the rounds, as Markdown. A ratio is the first system's figure over this one's in the same round. */
export function tableOf(results: readonly Result[]): string {
  const lines = results.map(({ title, system, rounds }) => {
    const first = results.find((each) => each.title === title)?.rounds ?? [];
    const metricCell = (metric: Metric, unit = "", scale = 1) =>
      cell(median(rounds.map((round) => round[metric] / scale)), (value) => `${digits(value)}${unit}`);
    const ratio = (metric: Metric) =>
      first === rounds
        ? ""
        : cell(median(rounds.map((round, at) => (first[at]?.[metric] ?? 0) / round[metric])), (value) =>
            value.toFixed(2),
          );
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
  const rule = head.replaceAll(/[^|]+/g, " --- ");
  return [head, rule, ...lines.map((cells) => `| ${cells.join(" | ")} |`)].join("\n");
}

/** Of all rounds together, by reason. */
function failuresOf(rounds: readonly Round[]): string {
  const failures = rounds.flatMap((round) => round.failures);
  return [...Map.groupBy(failures, ({ reason }) => reason)]
    .map(([reason, { length }]) => `${length} × ${reason}`)
    .join(", ");
}

function cell(value: number, format: (value: number) => string): string {
  return Number.isFinite(value) ? format(value) : "";
}

/** Of the rounds that have the figure. */
function median(values: readonly number[]): number {
  return percentile(Float64Array.from(values.filter((value) => Number.isFinite(value))).sort(), 0.5);
}

/** Two digits, or all before the point. */
function digits(value: number): string {
  return value < 10 ? `${Number(value.toPrecision(2))}` : Math.round(value).toLocaleString("en-US");
}
