/** `deposito what-if`: predicts how shutting down nodes or machines would affect the quorum, writes and files. */

import type { Command } from "commander";
import type { WhatIfJson } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import type { Output } from "../../output/output.ts";

/** The maximum number of unavailable files to list by name. */
const maxNames = 10;

export function addWhatIf(program: Command): void {
  clusterCommand(
    program
      .command("what-if <node...>")
      .summary("show which files would be unavailable if some nodes or machines were shut down")
      .description(
        "Shows whether the cluster would keep its quorum and its encryption key and accept writes without these nodes, and which files would be unavailable or have " +
          "one replica left. Clients see their own files; operators see counts for all files. Exits with 8 if writes, events or remotes would stop, or any file would be " +
          "unreadable. A machine's name stands for all its nodes; write machine:NAME if a node has the same name. A remote's name " +
          "works too, or remote:NAME. A remote on one of the machines goes with it. So " +
          "`deposito what-if machine:db2 && ssh db2 poweroff` is safe.",
      ),
  ).run(async (session, nodes: string[]) => {
    const impact = await session.clusterView().whatIf(nodes, { signal: session.signal });
    const { output } = session;
    const hosted = impact.hostedRemotes?.map(output.texts.whatIf.hostedRemote) ?? [];
    output.result(impact, [...hosted, ...(await describeImpact(impact, output))]);
    if (!impact.safe) session.setExitReason("unsafe");
  });
}

async function describeImpact(
  { majority, keys = true, losesVoterWithKey, writes, files, folders, names }: WhatIfJson,
  output: Output,
): Promise<readonly string[]> {
  const { whatIf: words, columns } = output.texts;
  const findings = [
    ...(majority ? [] : [words.noMajority]),
    ...(keys ? [] : [words.noKey]),
    ...(majority && keys && writes === false ? [words.noWrites] : []),
    ...(losesVoterWithKey === true ? [words.noVoterWithKey] : []),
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
