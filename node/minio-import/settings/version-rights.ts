/** MinIO lets the plain actions decide about versions too. This names the users and keys that lose something by that. */

import { hash } from "node:crypto";
import { systemClock } from "../../base/clock.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { prefixOf } from "../../catalog/model/object-names.ts";
import { builtInRights } from "../../catalog/tables/policies.ts";
import { documentAllowing } from "../../service/access/policies.ts";
import { Access } from "../../service/policy/access.ts";
import { Principal } from "../../service/policy/principal.ts";
import { type Source, statementsOf } from "../../service/policy/read-principal.ts";
import type { ReportProblem } from "../problems.ts";
import type { Bucket } from "./read-buckets.ts";
import type { Identities } from "./read-users.ts";

const ofVersions = { isPrefix: true, isVersion: true };
/** Finds variables and conditions such as `aws:username`, and the escapes that could spell them. */
const mayNameUser = /aws:user|\$\{|\\u/i;

export function warnOfLostVersions(
  buckets: readonly Bucket[],
  { policies, users, groups, serviceAccounts }: Identities,
  report: ReportProblem,
): void {
  const versioned = new Set(
    buckets.flatMap(({ name, s3Versions }) => (s3Versions === undefined ? [] : prefixOf(name))),
  );
  if (versioned.size === 0) return;
  const written = new Map<string, Source["written"]>([...builtInRights].map(([name, rights]) => [name, { rights }]));
  // The import redefines this policy, so that it reads versions as it did in MinIO.
  written.set("readonly", { document: documentAllowing(["s3:GetObject", "s3:GetObjectVersion"]), isExact: true });
  for (const { name, document } of policies) written.set(name, { document, isExact: true });

  // Thousands of users may share a policy that covers thousands of buckets.
  const known = new Map<string, readonly (string | undefined)[]>();
  const check = (subject: string, userName: string | undefined, own: readonly Source["written"][]): void => {
    const text = JSON.stringify(own);
    const key = hash("sha256", mayNameUser.test(text) ? `${userName} ${text}` : text, "base64");
    let missing = known.get(key);
    if (missing === undefined) {
      const statements = own.flatMap((each) => statementsOf({ origin: "", written: each }, { userName }));
      known.set(key, (missing = missingActions(new Principal({ sets: [statements], userName }), versioned)));
    }
    const reason = `it loses access to older versions that it had in MinIO. If it needs them, allow it ${missing.join(", ")}`;
    if (missing.length > 0) report({ kind: "warning", subject, reason });
  };
  const groupsOf = Map.groupBy(
    groups.flatMap((group) => group.members.map((member) => ({ member, group }))),
    ({ member }) => member,
  );
  for (const { name, policies: direct = [] } of users) {
    const inherited = groupsOf.get(name)?.flatMap(({ group }) => group.policies) ?? [];
    check(
      `user ${name}`,
      name,
      [...direct, ...inherited].flatMap((policy) => written.get(policy) ?? []),
    );
  }
  for (const { id, parent, policy } of serviceAccounts)
    if (policy !== undefined) check(`service account ${id}`, parent, [{ document: policy, isExact: true }]);
}

/** The actions on versions that the principal lacks somewhere in these buckets, where it has the plain one. */
function missingActions(principal: Principal, buckets: ReadonlySet<string>): readonly (string | undefined)[] {
  const access = new Access(principal, { nowMs: systemClock.wallMs(), tagsOf: () => undefined, isHypothetical: true });
  return (["get", "list", "delete"] as const).flatMap((right) => {
    const reached = access.prefixes(right).flatMap((prefix) => {
      if (!prefix.includes("/")) return [...buckets].filter((bucket) => bucket.startsWith(prefix));
      return buckets.has(bucketOf(prefix)) ? [bucketOf(prefix), prefix] : [];
    });
    const isLost = reached.some((prefix) => {
      const [plain, versions] = [
        access.reach(right, prefix, { isPrefix: true }),
        access.reach(right, prefix, ofVersions),
      ];
      return plain !== "none" && versions !== "all" && versions !== plain;
    });
    return isLost ? access.actionsFor(right, ofVersions) : [];
  });
}
