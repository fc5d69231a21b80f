/** Whether a metadata backup has the files that the encryption job has rewritten. */

import { defaultBackup, isFinished } from "../../../catalog/remotes/backups.ts";
import { problemSource, type Step } from "./types.ts";

export const backupProblems = problemSource(["backup-outdated"], ({ nodes, remotes }) => {
  const reports = nodes.flatMap(({ status }) => status?.coverage ?? []);
  const active = remotes.map(({ record }) => record).filter(({ state }) => state === "active");
  const restorable = active.flatMap(({ backups }) => defaultBackup(backups.filter(isFinished)) ?? []);
  const newest = Math.max(0, ...reports.map(({ backedUpAt }) => backedUpAt), ...restorable.map(({ index }) => index));
  if (reports.every(({ rewrittenAt }) => rewrittenAt <= newest)) return [];
  // No command, because it needs the directory or the configuration on the server's machine.
  const steps: readonly Step[] = [{ code: "back-up-metadata", values: {}, reversible: true }];
  return [{ code: "backup-outdated", severity: "warning", subject: "cluster", values: {}, steps, forClients: false }];
});
