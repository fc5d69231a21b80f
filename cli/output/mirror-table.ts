/** Formats the backup's mirrors for `deposito status` and `deposito remote ls`. */

import { ageText, timeText, timeWithSeconds } from "../../client/display/format.ts";
import { needsAttention } from "../../client/display/problem-list.ts";
import { stateLabel } from "../../client/display/remote-status.ts";
import { sizeText } from "../../client/display/sizes.ts";
import type { ClusterStatusJson, MirrorJson, MirrorStatusJson } from "../../client/index.ts";
import type { Output } from "./output.ts";

export function mirrorStatusTable(cluster: ClusterStatusJson, output: Output): Promise<readonly string[]> {
  const rows = (cluster.mirrors ?? []).map((mirror) => {
    const { name, lastError } = mirror;
    const error = lastError === null ? "-" : `${timeText(lastError.at)}: ${lastError.message ?? lastError.code}`;
    return [name, stateText(mirror, cluster, output), untilText(mirror, output), error];
  });
  return output.table(output.texts.mirrors.statusColumns, rows);
}

export function mirrorSettingsTable(
  mirrors: readonly MirrorJson[],
  cluster: ClusterStatusJson,
  output: Output,
): Promise<readonly string[]> {
  const rows = mirrors.map(({ name, address, maxBytesPerSecond, copyEverySeconds, warnAfterSeconds }) => {
    const status = cluster.mirrors?.find((each) => each.name === name);
    return [
      name,
      status ? stateText(status, cluster, output) : "-",
      address,
      status ? untilText(status, output) : "-",
      maxBytesPerSecond === 0 ? "-" : `${sizeText(maxBytesPerSecond, output.texts.locale)}/s`,
      ageText(copyEverySeconds),
      ageText(warnAfterSeconds),
    ];
  });
  return output.table(output.texts.mirrors.columns, rows);
}

export function untilText({ until, missingFiles }: MirrorStatusJson, output: Output): string {
  if (until === undefined) return "-";
  return timeWithSeconds(until) + (missingFiles ? `, ${output.texts.mirrors.without(missingFiles)}` : "");
}

function stateText(mirror: MirrorStatusJson, cluster: ClusterStatusJson, output: Output): string {
  const { mirrors: texts, remoteStatus: labels } = output.texts;
  const { name, state, folder, overdue, archived, promotion, emptying } = mirror;
  const parts = [
    stateLabel(labels, state, folder),
    overdue && texts.overdue,
    archived && labels.archived,
    promotion && texts.promoting,
    emptying && texts.emptying,
  ];
  const hasProblem = cluster.problems.some(
    (each) => each.code.startsWith("mirror-") && each.subject === name && needsAttention(each),
  );
  return output.styled(hasProblem ? "red" : state === "up" ? "green" : "yellow", parts.filter(Boolean).join(", "));
}
