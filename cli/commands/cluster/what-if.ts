import type { Command } from "commander";
import type { WhatIfJson } from "../../../client/index.ts";
import { withCommonOptions } from "../../options/common-options.ts";
import type { Output } from "../../output/output.ts";
import { type CommonOptions, inSession } from "../../session.ts";

/** Of the files that would be out of reach. */
const maxNames = 10;

export function addWhatIf(program: Command): void {
  withCommonOptions(
    program
      .command("what-if <node...>")
      .summary("say which files would be out of reach if nodes were switched off")
      .description(
        "Says what switching off these nodes would mean: whether the others could go on, and which files would be out of\n" +
          "reach or have one replica left; your own, or for operators the number of all. Ends with 8 where something could not\n" +
          "be read, so `deposito what-if n2 && ssh n2 poweroff` is safe.",
      ),
  ).action((nodes: string[], options: CommonOptions) =>
    inSession(options, async (session) => {
      const impact = await session.clusterView().whatIf(nodes, { signal: session.signal });
      session.output.result(impact, await describeImpact(impact, session.output));
      if (!impact.majority || impact.files.unreachable > 0) session.setExitReason("unsafe");
    }),
  );
}

async function describeImpact(
  { majority, files, folders, names }: WhatIfJson,
  output: Output,
): Promise<readonly string[]> {
  const { whatIf: words, columns } = output.texts;
  const findings = [
    ...(majority ? [] : [words.noMajority]),
    ...(files.unreachable > 0 ? [words.unreachable(files.unreachable)] : []),
    ...(files.atRisk > 0 ? [words.atRisk(files.atRisk)] : []),
    ...(files.lost > 0 ? [words.lost(files.lost)] : []),
  ];
  if (findings.length === 0) return [words.nothing];
  const endangered = folders.filter(({ atRisk, unreachable }) => atRisk + unreachable > 0);
  if (endangered.length === 0) return findings;
  const rows = endangered.map(({ prefix, unreachable, atRisk }) => [unreachable, atRisk, prefix === "" ? "." : prefix]);
  const table = await output.table([columns.unreachable, columns.atRisk, columns.folder], rows);
  const shown = names.slice(0, maxNames).map((name) => `  ${name}`);
  const list = shown.length === 0 ? [] : ["", ...shown, ...(names.length > maxNames ? ["  …"] : [])];
  return [...findings, "", ...table, ...list];
}
