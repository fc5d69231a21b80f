/** The table of all features that report problems, and the ranking of their findings. */

import type { Facts } from "../facts.ts";
import { alertProblems } from "./alerts.ts";
import { allowanceProblems } from "./allowances.ts";
import { backupProblems } from "./backups.ts";
import { clockProblems } from "./clocks.ts";
import { diskProblems } from "./disks.ts";
import { fileProblems } from "./files.ts";
import { keyProblems } from "./keys.ts";
import { mirrorProblems } from "./mirrors.ts";
import { reportedProblems } from "./node-reports.ts";
import { nodeProblems } from "./nodes.ts";
import { notificationProblems } from "./notifications.ts";
import { optOutProblems } from "./opt-outs.ts";
import { policyProblems, translatedPolicyProblems } from "./policies.ts";
import { quorumProblems } from "./quorum.ts";
import { remoteProblems } from "./remotes.ts";
import { restoreProblems } from "./restores.ts";
import { type Finding, type ProblemSource, severities } from "./types.ts";
import { upgradeProblems } from "./upgrades.ts";
import { webhookProblems } from "./webhooks.ts";

const sources: readonly ProblemSource[] = [
  // Problems of the same severity are listed in this order.
  alertProblems,
  quorumProblems,
  keyProblems,
  nodeProblems,
  clockProblems,
  diskProblems,
  fileProblems,
  remoteProblems,
  mirrorProblems,
  backupProblems,
  optOutProblems,
  webhookProblems,
  notificationProblems,
  reportedProblems,
  allowanceProblems,
  translatedPolicyProblems,
  policyProblems,
  restoreProblems,
  upgradeProblems,
];

export const healthCodes: readonly string[] = sources.flatMap(({ codes }) => codes);

/** Every problem, worst first, each with its reversible steps first. */
export function findProblems(facts: Facts): readonly Finding[] {
  return sources
    .flatMap(({ find }) => find(facts))
    .map((found) => ({ ...found, steps: found.steps.toSorted((a, b) => Number(b.reversible) - Number(a.reversible)) }))
    .sort((a, b) => severities.indexOf(a.severity) - severities.indexOf(b.severity));
}
