/** The problems of the nodes' disks: too little space, and more data than the scrub can verify in time. */

import type { NodeId } from "../../../base/ids.ts";
import { freeSpace, startAndFreeSpace } from "../advice.ts";
import type { Facts } from "../facts.ts";
import { type Finding, problemSource } from "./types.ts";

export const diskProblems = problemSource(["disk-full", "disk-nearly-full", "scrub-too-slow"], (facts) => [
  ...lowOnSpace(facts, "disk-full", facts.lowSpace.full),
  ...lowOnSpace(facts, "disk-nearly-full", facts.lowSpace.nearlyFull),
  ...scrubTooSlow(facts),
]);

function lowOnSpace<Code extends string>(facts: Facts, code: Code, nodes: readonly NodeId[]): readonly Finding<Code>[] {
  return nodes.map((node) => ({
    code,
    severity: "warning",
    subject: node,
    values: { node, reserveBytes: facts.limits.minFreeBytes },
    // A node that is down reports its space again only when it has started.
    steps: [
      (facts.quorums.up.includes(node) ? freeSpace(facts, [node]) : startAndFreeSpace(facts, [node], [node])).step,
    ],
    forClients: true,
  }));
}

function scrubTooSlow({ slowScrub }: Facts): readonly Finding<"scrub-too-slow">[] {
  if (slowScrub === undefined) return [];
  const { nodes, hours, neededMiBPerSecond } = slowScrub;
  const steps = [{ code: "raise-scrub-rate", values: { neededMiBPerSecond }, reversible: true }];
  return [
    {
      code: "scrub-too-slow",
      severity: "warning",
      subject: "cluster",
      values: { nodes, hours },
      steps,
      forClients: true,
    },
  ];
}
