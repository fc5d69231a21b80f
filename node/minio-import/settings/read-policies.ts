/** Compiles MinIO's canned policies, and works out which of them each user has, directly or through groups. */

import { z } from "zod";
import { readEmbeddedPolicy } from "../../api/s3/admin/policies.ts";
import { currentLevel } from "../../catalog/model/level.ts";
import { builtInRights, maxAttachedPolicies } from "../../catalog/tables/policies.ts";
import { checkPolicyName, maxPolicies, type Policy } from "../../service/access/policies.ts";
import { isBuiltInAs, storedPolicy } from "../../service/policy/stored-policy.ts";
import type { Volume } from "../format/types.ts";
import type { ReportProblem } from "../problems.ts";
import { attempt, Refusal, readSystemFolder } from "./system-files.ts";

export type NamedPolicy = Pick<Policy, "name" | "document">;

export interface Policies {
  readonly policies: readonly NamedPolicy[];
  /** The names of the policies to attach to a user. Reports what the user loses beyond the refused policies. */
  readonly policiesOf: (user: string) => readonly string[];
}

/** Early releases stored the document without a wrapper. */
const policySchema = z.looseObject({}).transform((file) => file["Policy"] ?? file);
const onlyAllows = z.object({ Statement: z.array(z.object({ Effect: z.literal("Allow") })).nullish() });
const groupSchema = z.object({ status: z.enum(["enabled", "disabled"]), members: z.array(z.string()).nullable() });
const mappingSchema = z
  .object({ policy: z.string() })
  .transform(({ policy }) => policy.split(",").flatMap((name) => name.trim() || []));

/** `isLocalUser` tells MinIO's own users from those of an identity provider. */
export async function readPolicies(
  volume: Volume,
  report: ReportProblem,
  isLocalUser: (name: string) => boolean,
): Promise<Policies> {
  const read = <Value>(pattern: string, schema: z.ZodType<Value>) =>
    readSystemFolder(volume, report, { pattern: `config/iam/${pattern}`, schema, kind: "policy" });
  const documents = await read("policies/*/policy.json", policySchema);
  const groups = await read("groups/*/members.json", groupSchema);
  const ofUsers = await read("policydb/users/*.json", mappingSchema);
  const ofGroups = await read("policydb/groups/*.json", mappingSchema);
  const ofSessions = await read("policydb/sts-users/*.json", mappingSchema);
  const external = [
    ...[...ofSessions.files].filter(([name]) => !isLocalUser(name)),
    ...[...ofGroups.files].filter(([name]) => !groups.files.has(name)),
  ];
  for (const [name, attached = []] of external)
    if (attached.length > 0)
      report({
        kind: "user",
        subject: `LDAP or OpenID identity ${name}`,
        reason: "deposito has no identity providers",
      });

  const { policies, newNames } = await compileAll(documents.files, report);
  const denying = new Set(
    [...documents.files].flatMap(([name, json]) => (onlyAllows.safeParse(json).success ? [] : name)),
  );
  const memberships = Map.groupBy(
    [...groups.files].flatMap(([name, group]) => group?.members?.map((user) => ({ user, name, ...group })) ?? []),
    ({ user }) => user,
  );
  const policiesOf = (user: string): readonly string[] => {
    const lose = (reason: string, kept: readonly string[] = []) => {
      report({ kind: "policy", subject: `policies of user ${user}`, reason });
      return kept;
    };
    if (![documents, groups, ofUsers, ofGroups].every(({ isComplete }) => isComplete))
      return lose("a file that cannot be read may restrict this user, who therefore gets no policy");
    const own = memberships.get(user) ?? [];
    const inherited = own.flatMap(({ name }) => ofGroups.files.get(name) ?? []);
    const names = [...new Set([...(ofUsers.files.get(user) ?? []), ...inherited])].sort();
    const disabled = own.find(({ status }) => status === "disabled");
    // MinIO of 2025 denies such a member everything, and that of 2023 only the group's policies. The files do not tell.
    if (disabled !== undefined && names.length > 0)
      return lose(`the user gets no policy, because the group ${disabled.name} is disabled: enable or leave it`);
    const restriction = names.find((name) => denying.has(name));
    if (restriction !== undefined)
      return lose(`${restriction} has a Deny, so the user gets none of its other policies`);
    if (names.includes("diagnostics") && !documents.files.has("diagnostics"))
      lose("diagnostics is left out: only the root key may run mc admin");
    const kept = names.flatMap((name) => newNames.get(name) ?? []);
    if (kept.length <= maxAttachedPolicies) return kept;
    const rest = kept.splice(maxAttachedPolicies).join(", ");
    return lose(`a user can have at most ${maxAttachedPolicies} policies, so these are left out: ${rest}`, kept);
  };
  return { policies, policiesOf };
}

/** `newNames` maps MinIO's name of each policy that can be attached to its name in deposito. */
async function compileAll(
  documents: ReadonlyMap<string, unknown>,
  report: ReportProblem,
): Promise<{ readonly policies: readonly NamedPolicy[]; readonly newNames: ReadonlyMap<string, string> }> {
  const policies: NamedPolicy[] = [];
  const newNames = new Map(
    [...builtInRights.keys()].filter((name) => !documents.has(name)).map((name) => [name, name]),
  );
  for (const [name, json] of documents) {
    if (json === undefined) continue;
    const newName = await attempt(report, "policy", `policy ${name}`, () => {
      const { document } = storedPolicy(readEmbeddedPolicy(json), currentLevel);
      if (isBuiltInAs(name, document)) return name;
      // MinIO lets a built-in policy be redefined, and deposito does not.
      const free = builtInRights.has(name) ? `${name}-minio` : checkPolicyName(name);
      if (free !== name && documents.has(free)) throw new Refusal(`the name is built in, and ${free} is taken`);
      if (policies.length >= maxPolicies) throw new Refusal(`deposito can have at most ${maxPolicies} policies`);
      policies.push({ name: free, document });
      return free;
    });
    if (newName !== undefined) newNames.set(name, newName);
  }
  return { policies, newNames };
}
