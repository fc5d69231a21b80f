/** Reports the nodes that keep the cluster from a level which other nodes support. */

import { problemSource } from "./types.ts";

export const upgradeProblems = problemSource(["upgrade-pending"], ({ nodes, level }) => {
  const older = nodes.filter(({ status }) => (status?.build?.level ?? level) <= level);
  if (older.length === 0 || older.length === nodes.length) return [];
  const values = { nodes: older.map(({ member }) => member.id) };
  // After the last node, the leader raises the level, which ends the way back.
  const steps = [{ code: "finish-upgrade", values, reversible: false }];
  return [{ code: "upgrade-pending", severity: "info", subject: "cluster", values, steps, forClients: true }];
});
