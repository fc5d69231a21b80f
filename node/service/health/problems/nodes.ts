/** The problems of single nodes. */

import { problemSource } from "./types.ts";

export const nodeProblems = problemSource(["node-down"], ({ nodes }) =>
  nodes
    .filter(({ state }) => state !== "up")
    .map(({ member: { id }, lastSeenWallMs }) => ({
      code: "node-down" as const,
      severity: "warning",
      subject: id,
      sinceMs: lastSeenWallMs,
      values: { node: id },
      steps: [{ code: "start-nodes", values: { nodes: [id] }, reversible: true }],
      forClients: true,
    })),
);
