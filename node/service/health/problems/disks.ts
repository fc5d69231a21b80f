/** The problems of the nodes' disks: too little space, and more data than the scrub can verify in time. */

import type { NodeId } from "../../../base/ids.ts";
import { freeSpace, startAndFreeSpace } from "../advice.ts";
import type { Facts } from "../facts.ts";
import { type Finding, problemSource } from "./types.ts";

/** The eviction cures its own cause, so the problem must stay until an operator can have seen it. */
const evictionLastsMs = 24 * 3_600_000;

export const diskProblems = problemSource(
  ["disk-full", "disk-nearly-full", "waiting-for-space", "repair-evicts-trash", "scrub-too-slow"],
  (facts) => [
    ...lowOnSpace(facts, "disk-full", facts.lowSpace.full),
    ...lowOnSpace(facts, "disk-nearly-full", facts.lowSpace.nearlyFull),
    ...backgroundWork(facts),
    ...scrubTooSlow(facts),
  ],
);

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

function* backgroundWork({ nodes, nowMs }: Facts): Generator<Finding<"waiting-for-space" | "repair-evicts-trash">> {
  for (const { state, status } of nodes) {
    if (state !== "up" || status === undefined) continue;
    const { node, waitingForSpace: jobs, evictionCausedAt, wallMs = nowMs } = status;
    const steps = [{ code: "add-space", values: {}, command: "deposito status --jobs", reversible: true }];
    const warning = { severity: "warning", subject: node, steps, forClients: false } as const;
    if (jobs !== undefined) {
      // A store whose trash fills the disk passed `status --check` before there were spares.
      const severity = jobs.every((job) => job === "spare-catalog") ? "info" : "warning";
      yield { ...warning, severity, code: "waiting-for-space", values: { node, jobs } };
    }
    if (evictionCausedAt !== undefined && wallMs - evictionCausedAt < evictionLastsMs)
      yield { ...warning, code: "repair-evicts-trash", values: { node } };
  }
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
