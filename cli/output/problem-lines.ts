/** Formats one of the cluster's problems, with its steps indented below it. */

import { timeText } from "../../client/display/format.ts";
import { problemText, stepText } from "../../client/display/problems/texts.ts";
import type { HealthProblemJson } from "../../client/wire/health.ts";
import type { Output } from "./output.ts";

const colours = { critical: "red", warning: "yellow", info: "dim" } as const;

/** Each command has a line of its own, so that it can be pasted. */
export function problemLines(
  problem: HealthProblemJson,
  output: Output,
  stream: NodeJS.WriteStream = process.stdout,
): readonly string[] {
  const { code, severity, since, steps } = problem;
  const { problemList: labels, locale } = output.texts;
  const label = output.styled(colours[severity], `${labels.severities[severity]}:`, stream);
  const facts = since === undefined ? code : `${code}, ${labels.since} ${timeText(since)}`;
  return [
    `${label} ${problemText(problem, locale)}`,
    `  ${output.styled("dim", facts, stream)}`,
    ...(steps.length > 1 ? [`  ${labels.options}`] : []),
    ...steps.flatMap((step) => [
      `  - ${stepText(step, locale)}${step.reversible ? "" : ` ${labels.irreversible}`}`,
      ...(step.command === undefined ? [] : [`      ${output.styled("bold", step.command, stream)}`]),
    ]),
    `  ${output.styled("dim", labels.manual(code), stream)}`,
  ];
}
