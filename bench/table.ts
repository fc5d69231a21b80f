import { percentile } from "./load/run.ts";
import { titleOf, type Workload } from "./workloads.ts";

export interface Round {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Of all processes of the system. */
  readonly cpuMsPerRequest: number;
}

/** What one system reached with one workload, round by round. */
export interface Result {
  readonly workload: Workload;
  readonly system: { readonly name: string };
  readonly rounds: readonly Round[];
}

const head = "| | clients | system | a second | of the first | p50 | p99 | processor time | of the first |";

/** The medians of the rounds, as Markdown. The first system of a workload is what the others are set beside, round by round. */
export function tableOf(results: readonly Result[]): string {
  const lines = results.map(({ workload, system, rounds }) => {
    const first = results.find((each) => each.workload === workload)?.rounds ?? [];
    const reached = (what: keyof Round) => median(rounds.map((round) => round[what]));
    const beside = (what: keyof Round) =>
      first === rounds ? "" : `${digits(median(rounds.map((round, at) => round[what] / (first[at]?.[what] ?? 0))))} ×`;
    return [
      titleOf(workload),
      workload.map(({ clients }) => clients).join(" + "),
      system.name,
      digits(reached("perSecond")),
      beside("perSecond"),
      `${digits(reached("p50Ms"))} ms`,
      `${digits(reached("p99Ms"))} ms`,
      `${digits(reached("cpuMsPerRequest"))} ms`,
      beside("cpuMsPerRequest"),
    ];
  });
  const rule = head.replaceAll(/[^|]+/g, " --- ");
  return [head, rule, ...lines.map((cells) => `| ${cells.join(" | ")} |`)].join("\n");
}

function median(values: readonly number[]): number {
  return percentile(
    values.toSorted((one, other) => one - other),
    0.5,
  );
}

/** Two digits, or all before the point. */
function digits(value: number): string {
  return value < 10 ? `${Number(value.toPrecision(2))}` : Math.round(value).toLocaleString("en-US");
}
