/** What a restore from a backup leaves for an operator to decide. */

import type { NodeStatus } from "../../../peers/streams/node-status.ts";
import { type Finding, problemSource, type Step } from "./types.ts";

export const restoreProblems = problemSource(["rules-paused", "blobs-set-aside"], ({ nodes }) => {
  const reports = nodes.flatMap(({ status }) => status ?? []);
  return [...pausedRules(reports), ...reports.flatMap(setAsideBlobs)];
});

function pausedRules(reports: readonly NodeStatus[]): readonly Finding<"rules-paused">[] {
  const nodes = reports.filter(({ rulesResumeAtMs }) => rulesResumeAtMs !== undefined).map(({ node }) => node);
  if (nodes.length === 0) return [];
  const until = new Date(Math.max(...reports.map(({ rulesResumeAtMs = 0 }) => rulesResumeAtMs))).toISOString();
  const steps = [{ code: "review-rules", values: {}, command: "deposito rule ls", reversible: true }, prune(nodes)];
  return [{ code: "rules-paused", severity: "info", subject: "cluster", values: { until }, steps, forClients: true }];
}

function setAsideBlobs({ node, setAside }: NodeStatus): readonly Finding<"blobs-set-aside">[] {
  if (setAside === undefined || setAside.blobs === 0) return [];
  const values = { node, blobs: setAside.blobs, bytes: setAside.bytes };
  const steps = [{ code: "restore-newer-backup", values: {}, reversible: false }, prune([node])];
  return [{ code: "blobs-set-aside", severity: "info", subject: node, values, steps, forClients: false }];
}

function prune(nodes: readonly string[]): Step {
  return {
    code: "prune-nodes",
    values: { nodes },
    command: `deposito node prune ${nodes.join(" ")}`,
    reversible: false,
  };
}
