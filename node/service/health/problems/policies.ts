/** Reports the buckets that everyone may write, and the policies that can allow more than they say. */

import { ifPlain } from "./allowances.ts";
import { problemSource } from "./types.ts";

/** Their owners have asked for that, so it fails no check. */
export const policyProblems = problemSource(["public-writes"], ({ writableBuckets }) =>
  [...writableBuckets].flatMap(([owner, folders]) =>
    folders.map((folder) => ({
      code: "public-writes" as const,
      severity: "info" as const,
      subject: folder,
      owner,
      values: { folder, client: owner },
      steps: [
        { code: "unpublish-bucket", values: {}, ...ifPlain(folder, `deposito unpublish ${folder}`), reversible: true },
      ],
      forClients: { values: { folder } },
    })),
  ),
);

const maxNamedPolicies = 10;

export const translatedPolicyProblems = problemSource(["policies-translated"], ({ translatedPolicies }) =>
  [...Map.groupBy(translatedPolicies, ({ owner }) => owner)].map(([owner, all]) => ({
    code: "policies-translated" as const,
    severity: "warning" as const,
    subject: owner,
    values: { client: owner, count: all.length, policies: all.slice(0, maxNamedPolicies).map(({ name }) => name) },
    steps: [{ code: "store-policies-again", values: {}, reversible: false }],
    forClients: false,
  })),
);
