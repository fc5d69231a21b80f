/** Reports the buckets that everyone may write. Their owners have asked for that, so it fails no check. */

import { problemSource, type Step } from "./types.ts";

export const policyProblems = problemSource(["public-writes"], ({ writableBuckets }) =>
  [...writableBuckets].flatMap(([owner, folders]) =>
    folders.map((folder) => ({
      code: "public-writes" as const,
      severity: "info" as const,
      subject: folder,
      owner,
      values: { folder, client: owner },
      steps: [unpublish(folder)],
      forClients: { values: { folder } },
    })),
  ),
);

/** A client chose the name, and an operator may paste the command, so the name must mean nothing to a shell. */
function unpublish(folder: string): Step {
  const command = /^\w[\w./-]*$/.test(folder) && { command: `deposito unpublish ${folder}` };
  return { code: "unpublish-bucket", values: {}, ...command, reversible: true };
}
