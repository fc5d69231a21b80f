/** MinIO believes `X-Forwarded-For` from anyone. This names the policies that may decide differently behind a proxy. */

import { parsePolicy } from "../../service/policy/parse-policy.ts";
import type { ReportProblem } from "../problems.ts";
import type { Bucket } from "./read-buckets.ts";
import type { Identities } from "./read-users.ts";

const reason =
  "it tests aws:SourceIp. If a proxy is in front of this server, list it in the setting trustedProxies. " +
  "Otherwise every caller has the proxy's address, and gets what the policy allows to that address";

export function warnOfAddressConditions(
  buckets: readonly Bucket[],
  { policies, serviceAccounts }: Identities,
  report: ReportProblem,
): void {
  const check = (subject: string, kind: "user" | "bucket", document: string | null | undefined): void => {
    const statements = typeof document === "string" ? parsePolicy(JSON.parse(document), kind) : [];
    if (statements.some(({ conditions }) => conditions.some(({ key }) => key === "aws:sourceip")))
      report({ kind: "warning", subject, reason });
  };
  for (const { name, publication } of buckets) check(`policy of bucket ${name}`, "bucket", publication?.bucketPolicy);
  for (const { name, document } of policies) check(`policy ${name}`, "user", document);
  for (const { id, policy } of serviceAccounts) check(`policy of service account ${id}`, "user", policy);
}
