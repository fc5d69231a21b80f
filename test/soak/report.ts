/** Sums up a soak: what each part did, and the failures by kind. */

import { findingLabels } from "../model/findings.ts";
import type { Job, JobResult, Part } from "./run-parts.ts";

const headings = {
  violation: "Violated invariants, which are faults of the product",
  difference: "Differences from the reference model, in which the product or the model may be wrong",
  other: "Failed tests",
} as const;

/** The command that repeats a job. */
export function commandOf({ script, args, variables = {} }: Job): string {
  const assignments = Object.entries(variables).map(([name, value]) => `${name}=${value}`);
  return [...assignments, "npm run", script, "--", ...args].join(" ");
}

/** A soak passes if no job failed, and every part finished at least one job. */
export function summarize(
  parts: readonly Part[],
  results: readonly JobResult[],
): { readonly hasPassed: boolean; readonly lines: readonly string[] } {
  const failed = results.filter(({ outcome }) => outcome === "failed");
  const idle = parts.filter((part) => !results.some((result) => result.part === part && result.outcome !== "cut off"));
  const list = (heading: string, items: readonly string[]) =>
    items.length === 0 ? [] : ["", `${heading}:`, ...items.map((item) => `  ${item}`)];
  const commands = (chosen: readonly JobResult[]) => chosen.map(({ job }) => commandOf(job));
  const hasPassed = failed.length === 0 && idle.length === 0;
  const lines = [
    ...parts.map((part) => countsOf(part, results)),
    ...list("Cut off at the end, so neither passed nor failed", commands(results.filter(isCutOff))),
    ...list(
      "Finished nothing; give the soak more time",
      idle.map(({ name }) => name),
    ),
    ...Object.entries(headings).flatMap(([kind, heading]) =>
      list(heading, commands(failed.filter((result) => kindsOf(result).includes(kind)))),
    ),
  ];
  return { hasPassed, lines };
}

function isCutOff({ outcome }: JobResult): boolean {
  return outcome === "cut off";
}

function countsOf(part: Part, results: readonly JobResult[]): string {
  const passed = results.filter((result) => result.part === part && result.outcome === "passed");
  return `${part.name}: ${passed.reduce((sum, { job }) => sum + job.count, 0)} ${part.unit} passed`;
}

/** One job can run several sequences, and so have failures of both kinds. */
function kindsOf({ job, output }: JobResult): readonly string[] {
  // Each of the simulator's checks is an invariant.
  if (job.script === "simulate") return ["violation"];
  const kinds = Object.entries(findingLabels).flatMap(([kind, label]) => (output.includes(`${label}: `) ? [kind] : []));
  return kinds.length > 0 ? kinds : ["other"];
}
