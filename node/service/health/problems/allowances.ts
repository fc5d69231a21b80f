/**
 * The problems of quotas that fill and keys that expire. Somebody chose these limits, and a user must not be able to
 * fail the operator's checks, so they are notified but never warnings.
 */

import type { EndingKey, QuotaUse } from "../allowances.ts";
import type { Facts } from "../facts.ts";
import { type Finding, problemSource, type Step } from "./types.ts";

const dayMs = 86_400_000;
/** Users can make many of both. The others follow as these are settled. */
const maxListed = 20;
const notice = { severity: "info", isNotified: true, forClients: false } as const;

export const allowanceProblems = problemSource(
  ["quota-full", "quota-too-small", "quota-filling", "key-expired", "key-expiring"],
  (facts) => {
    const quotas = facts.allowances.quotas.flatMap((quota) => quotaProblem(facts, quota) ?? []);
    const keys = facts.allowances.endingKeys.flatMap((key) => keyProblem(facts, key) ?? []);
    return [...Map.groupBy([...quotas, ...keys], ({ code }) => code).values()].flatMap((all) =>
      all.slice(0, maxListed),
    );
  },
);

type QuotaCode = "quota-full" | "quota-too-small" | "quota-filling";

/** `refusedBytes` is the largest recent refusal, or 0. `before` is the code that is listed now, which ends with a margin. */
function quotaCodeOf(
  { usedBytes, quotaBytes }: QuotaUse,
  refusedBytes: number,
  before: string | undefined,
): QuotaCode | undefined {
  const nearlyAll = 0.98 * quotaBytes;
  const wasRefusing = before === "quota-full" || before === "quota-too-small";
  if (usedBytes + Math.max(1, refusedBytes) > (wasRefusing ? nearlyAll : quotaBytes))
    return usedBytes + 1 > nearlyAll ? "quota-full" : "quota-too-small";
  return usedBytes < quotaBytes * (before === undefined ? 0.9 : 0.85) ? undefined : "quota-filling";
}

function quotaProblem({ refusals, listed }: Facts, quota: QuotaUse): Finding<QuotaCode> | undefined {
  const { clientId: owner, bucket, quotaBytes, usedBytes } = quota;
  const subject = bucket === undefined ? owner : `${bucket}/`;
  const refused = refusals
    .filter((each) => each.clientId === owner && (bucket === undefined || each.bucket === subject))
    // A client's total includes its parts, and a bucket's does not.
    .map(({ sizeBytes, partsBytes }) => sizeBytes + (bucket === undefined ? 0 : partsBytes));
  const before = listed.find(
    (each) => each.subject === subject && each.owner === owner && each.code.startsWith("quota-"),
  );
  const sizeBytes = Math.max(0, ...refused);
  const code = quotaCodeOf(quota, sizeBytes, before?.code);
  if (code === undefined) return undefined;
  const target = bucket ?? owner;
  const neededMiB = Math.ceil((1.25 * (usedBytes + Math.max(1, sizeBytes))) / 2 ** 20);
  const raise = `deposito ${bucket === undefined ? "client" : "bucket"} set ${target} --quota ${neededMiB}MiB`;
  return {
    ...notice,
    code,
    subject,
    owner,
    values: {
      client: owner,
      ...(bucket !== undefined && { bucket }),
      quotaBytes,
      usedBytes,
      ...(code === "quota-too-small" && { sizeBytes }),
    },
    steps: [
      { code: "raise-quota", values: { quotaBytes: neededMiB * 2 ** 20 }, ...ifPlain(target, raise), reversible: true },
      // No deletion makes room for a file that is larger than the whole quota.
      ...(code === "quota-too-small" && sizeBytes > quotaBytes
        ? []
        : [{ code: "delete-files", values: {}, reversible: false } as const]),
    ],
  };
}

function keyProblem({ nowMs }: Facts, key: EndingKey): Finding<"key-expired" | "key-expiring"> | undefined {
  const { clientId: owner, id, createdAt, usedAt, endsAt } = key;
  const renewByMs = endsAt - Math.min(14 * dayMs, (endsAt - createdAt) / 4);
  // A key for a week or less is meant to end, and nobody misses one that has fallen out of use.
  const isNeeded = endsAt - createdAt >= 8 * dayMs && usedAt >= renewByMs - 31 * dayMs;
  if (!isNeeded || nowMs < renewByMs || nowMs >= endsAt + 7 * dayMs) return undefined;
  return {
    ...notice,
    ...(nowMs < endsAt ? { code: "key-expiring", sinceMs: renewByMs } : { code: "key-expired", sinceMs: endsAt }),
    subject: id,
    owner,
    values: { client: owner, key: id, ends: new Date(endsAt).toISOString() },
    steps: [{ code: "replace-access-key", values: {}, ...ifPlain(id, `deposito key remove ${id}`), reversible: false }],
  };
}

/** A client chose the name, and an operator may paste the command, so the name must mean nothing to a shell. */
export function ifPlain(name: string, command: string): Pick<Step, "command"> {
  return /^\w[\w./-]*$/.test(name) ? { command } : {};
}
