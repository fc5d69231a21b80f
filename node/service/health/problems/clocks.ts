/** Finds the nodes whose clocks differ from the median of the servers' clocks. */

import { maxSkewMs } from "../../../base/signature-skew.ts";
import { toleratedSkewMs } from "../../../consensus/cluster-clock.ts";
import { serverOf } from "../server-stop.ts";
import { type Finding, problemSource } from "./types.ts";

export const clockProblems = problemSource(["clock-wrong"], ({ nodes }) => {
  const clocks = nodes.flatMap((each) => {
    const { member, state, status } = each;
    if (state !== "up" || status?.wallMs === undefined) return [];
    return { node: member.id, server: serverOf(each), wallMs: status.wallMs, hasS3: status.s3 !== undefined };
  });
  // A server with many disks has one clock, and must not outvote the others.
  const times = [...new Map(clocks.map(({ server, wallMs }) => [server, wallMs])).values()].sort((a, b) => a - b);
  const middle = (times.length - 1) / 2;
  const [earlierMs = 0, laterMs = 0] = [times[Math.floor(middle)], times[Math.ceil(middle)]];
  return clocks.flatMap(({ node, wallMs, hasS3 }): readonly Finding<"clock-wrong">[] => {
    // Of two medians either may be right, so the farther one counts.
    const [aheadMs, behindMs] = [wallMs - earlierMs, laterMs - wallMs];
    const skewMs = Math.max(aheadMs, behindMs);
    if (skewMs < toleratedSkewMs) return [];
    return [
      {
        code: "clock-wrong",
        severity: hasS3 && skewMs > maxSkewMs ? "warning" : "info",
        subject: node,
        values: { node, minutes: Math.round(skewMs / 60_000), isAhead: aheadMs > behindMs },
        steps: [{ code: "set-clock", values: { node }, reversible: true }],
        forClients: true,
      },
    ];
  });
});
