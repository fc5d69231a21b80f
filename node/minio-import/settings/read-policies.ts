/** Compiles MinIO's canned policies, reads its groups, and works out which of both each user has. */

import { z } from "zod";
import { readEmbeddedPolicy } from "../../api/s3/admin/policies.ts";
import { currentLevel } from "../../catalog/model/level.ts";
import { maxGroupsOfUser } from "../../catalog/tables/groups.ts";
import { builtInRights, maxAttachedPolicies } from "../../catalog/tables/policies.ts";
import { checkGroupName, maxGroups } from "../../service/access/groups.ts";
import { checkPolicyName, maxPolicies, type Policy } from "../../service/access/policies.ts";
import { isBuiltInAs, storedPolicy } from "../../service/policy/stored-policy.ts";
import type { Volume } from "../format/types.ts";
import type { ReportProblem } from "../problems.ts";
import { attempt, Refusal, readSystemFolder } from "./system-files.ts";

export type NamedPolicy = Pick<Policy, "name" | "document">;

export interface Group {
  readonly name: string;
  readonly policies: readonly string[];
  readonly isDisabled: boolean;
}

/** The names of a user's own policies, and of its groups. */
export interface Attachments {
  readonly policies: readonly string[];
  readonly groups: readonly string[];
}

export interface Policies {
  readonly policies: readonly NamedPolicy[];
  readonly groups: readonly Group[];
  /** Reports what the user loses beyond the refused policies and groups. */
  readonly attachmentsOf: (user: string) => Attachments;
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
  const renamed = (names: readonly string[]) => [...new Set(names)].sort().flatMap((name) => newNames.get(name) ?? []);
  const keptGroups = await checkGroups(groups.files, (name) => renamed(ofGroups.files.get(name) ?? []), report);
  const attachmentsOf = (user: string): Attachments => {
    const lose = (reason: string): Attachments => {
      report({ kind: "policy", subject: `policies of user ${user}`, reason });
      return { policies: [], groups: [] };
    };
    if (![documents, groups, ofUsers, ofGroups].every(({ isComplete }) => isComplete))
      return lose("a file that cannot be read may restrict this user, who therefore gets no policy");
    const ownGroups = memberships.get(user) ?? [];
    const direct = ofUsers.files.get(user) ?? [];
    const names = [...direct, ...ownGroups.flatMap(({ name }) => ofGroups.files.get(name) ?? [])];
    const kept = {
      policies: renamed(direct),
      groups: [...new Set(ownGroups.map(({ name }) => name))].filter((name) => keptGroups.has(name)),
    };
    const surplus = [...kept.policies.splice(maxAttachedPolicies), ...kept.groups.splice(maxGroupsOfUser)];
    // What is left out must not have restricted the user.
    const disabled = ownGroups.find(({ name, status }) => status === "disabled" && !kept.groups.includes(name));
    if (disabled !== undefined)
      return lose(`the user gets no policy, because the disabled group ${disabled.name} is left out`);
    const inForce = [...kept.policies, ...kept.groups.flatMap((name) => keptGroups.get(name)?.policies ?? [])];
    const restriction = names.find((name) => denying.has(name) && !inForce.includes(newNames.get(name) ?? ""));
    if (restriction !== undefined)
      return lose(`${restriction} has a Deny and is left out, so the user gets none of its other policies`);
    if (names.includes("diagnostics") && !documents.files.has("diagnostics"))
      lose("diagnostics is left out: only the root key may run mc admin");
    if (surplus.length > 0)
      lose(
        `a user can have at most ${maxAttachedPolicies} policies and ${maxGroupsOfUser} groups, so these are left out: ${surplus.join(", ")}`,
      );
    return kept;
  };
  return { policies, groups: [...keptGroups.values()], attachmentsOf };
}

/** The groups that can be kept, by name. */
async function checkGroups(
  files: ReadonlyMap<string, z.infer<typeof groupSchema> | undefined>,
  policiesOf: (group: string) => readonly string[],
  report: ReportProblem,
): Promise<ReadonlyMap<string, Group>> {
  const groups = new Map<string, Group>();
  for (const [name, file] of files) {
    if (file === undefined) continue;
    await attempt(report, "policy", `group ${name}`, () => {
      const policies = policiesOf(name);
      if (policies.length > maxAttachedPolicies)
        throw new Refusal(`a group can have at most ${maxAttachedPolicies} policies`);
      if (groups.size >= maxGroups) throw new Refusal(`deposito can have at most ${maxGroups} groups`);
      groups.set(name, { name: checkGroupName(name), policies, isDisabled: file.status === "disabled" });
    });
  }
  return groups;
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
