/** Compiles MinIO's canned policies, reads its groups, and works out which of both each user has. */

import { z } from "zod";
import { maxGroupsOfUser } from "../../catalog/tables/groups.ts";
import { builtInRights, isPolicyName, maxAttachedPolicies } from "../../catalog/tables/policies.ts";
import { checkGroupName } from "../../service/access/groups.ts";
import { accessLimits } from "../../service/access/limits.ts";
import { checkPolicyName, type Policy } from "../../service/access/policies.ts";
import type { Volume } from "../format/types.ts";
import type { ReportProblem } from "../problems.ts";
import { importedPolicy, onlyAllows } from "./narrow-policy.ts";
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
  readonly isAdministrator?: true;
  readonly promotedThrough?: readonly string[];
}

export interface Policies {
  readonly policies: readonly NamedPolicy[];
  readonly groups: readonly Group[];
  /** The names that have policies, and are neither users nor groups of MinIO itself. */
  readonly externalNames: readonly string[];
  /** Reports what the user loses beyond the refused policies and groups. */
  readonly attachmentsOf: (user: string, isShutOut: boolean) => Attachments;
}

/**
 * The disabled groups for users who would otherwise be able to do more than in MinIO. Detaching their policies or
 * disabling them would last only until a job's next `policy attach` or `user add`.
 */
export const holdingGroups = { shutOut: "shut-out-in-minio", restricted: "restricted-in-minio" } as const;

/** Early releases stored the document without a wrapper. */
const policySchema = z.looseObject({}).transform((file) => file["Policy"] ?? file);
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
    readSystemFolder(volume, report, { pattern: `config/iam/${pattern}`, schema, kind: "policy-file" });
  const documents = await read("policies/*/policy.json", policySchema);
  const groups = await read("groups/*/members.json", groupSchema);
  const ofUsers = await read("policydb/users/*.json", mappingSchema);
  const ofGroups = await read("policydb/groups/*.json", mappingSchema);
  const ofSessions = await read("policydb/sts-users/*.json", mappingSchema);
  const externalNames = [
    ...[...ofSessions.files].filter(([name]) => !isLocalUser(name)),
    ...[...ofGroups.files].filter(([name]) => !groups.files.has(name)),
  ].flatMap(([name, attached = []]) => (attached.length > 0 ? name : []));

  const denying = new Set([...documents.files].flatMap(([name, json]) => (onlyAllows(json) ? [] : name)));
  const policies = await compileAll(documents.files, denying, report);
  const known = new Set([...builtInRights.keys(), ...policies.map(({ name }) => name)]);
  const memberships = Map.groupBy(
    [...groups.files].flatMap(([name, group]) => group?.members?.map((user) => ({ user, name, ...group })) ?? []),
    ({ user }) => user,
  );
  const existing = (names: readonly string[]) => [...new Set(names)].sort().filter((name) => known.has(name));
  const keptGroups = await checkGroups(groups.files, (name) => existing(ofGroups.files.get(name) ?? []), report);

  /** Why the user would be able to do more with only these attachments. */
  const lostRestriction = (user: string, names: readonly string[], kept: Attachments): string | undefined => {
    if (![documents, groups, ofUsers, ofGroups].every(({ isComplete }) => isComplete))
      return "a file that cannot be read may restrict this user";
    const disabled = memberships
      .get(user)
      ?.find(({ name, status }) => status === "disabled" && !kept.groups.includes(name));
    if (disabled !== undefined) return `its disabled group ${disabled.name} is left out`;
    const inForce = [...kept.policies, ...kept.groups.flatMap((name) => keptGroups.get(name)?.policies ?? [])];
    const restriction = names.find((name) => denying.has(name) && !inForce.includes(name));
    return restriction && `${restriction} has a Deny and is left out`;
  };
  /** What limits a user with `consoleAdmin`. An administrator could lift that, and so would have more than in MinIO. */
  const limitOfAdministrator = (names: readonly string[], kept: Attachments): string | undefined => {
    if (documents.files.has("consoleAdmin")) return "that policy was redefined";
    const disabled = kept.groups.find((name) => keptGroups.get(name)?.isDisabled !== false);
    if (disabled !== undefined) return `its group ${disabled} is disabled`;
    const denial = names.find((name) => denying.has(name));
    return denial && `its policy ${denial} has a Deny`;
  };
  const attachmentsOf = (user: string, isShutOut: boolean): Attachments => {
    const lose = (reason: string) => report({ kind: "user-rights", subject: `policies of user ${user}`, reason });
    const ownGroups = [...new Set(memberships.get(user)?.map(({ name }) => name))];
    const direct = ofUsers.files.get(user) ?? [];
    const names = [...direct, ...ownGroups.flatMap((name) => ofGroups.files.get(name) ?? [])];
    const kept = {
      policies: existing(direct),
      groups: [...(isShutOut ? [holdingGroups.shutOut] : []), ...ownGroups.filter((name) => keptGroups.has(name))],
    };
    const surplus = [...kept.policies.splice(maxAttachedPolicies), ...kept.groups.splice(maxGroupsOfUser)];
    const restriction = lostRestriction(user, names, kept);
    if (restriction !== undefined) {
      const { restricted } = holdingGroups;
      lose(`${restriction}, so the user has no rights until you take it out of the disabled group ${restricted}`);
      kept.groups.unshift(restricted);
      surplus.push(...kept.groups.splice(maxGroupsOfUser));
    }
    if (names.includes("diagnostics") && !documents.files.has("diagnostics"))
      lose("diagnostics is left out: only an administrator may run mc admin");
    if (surplus.length > 0)
      lose(
        `a user can have at most ${maxAttachedPolicies} policies and ${maxGroupsOfUser} groups, so these are left out: ${surplus.join(", ")}`,
      );
    if (!names.includes("consoleAdmin")) return kept;
    const limit = limitOfAdministrator(names, kept);
    if (limit === undefined && direct.includes("consoleAdmin")) return { ...kept, isAdministrator: true };
    const promotedThrough = kept.groups.filter((name) => keptGroups.get(name)?.policies.includes("consoleAdmin"));
    if (limit === undefined && promotedThrough.length > 0) return { ...kept, isAdministrator: true, promotedThrough };
    const reason = `it has consoleAdmin, but is no administrator here, because ${limit ?? "the group with that policy is left out"}. To make it one, run deposito user set ${user} --admin`;
    report({ kind: "warning", subject: `user ${user}`, reason });
    return kept;
  };
  return { policies, groups: [...keptGroups.values()], externalNames, attachmentsOf };
}

/** The groups that can be kept, by name. */
async function checkGroups(
  files: ReadonlyMap<string, z.infer<typeof groupSchema> | undefined>,
  policiesOf: (group: string) => readonly string[],
  report: ReportProblem,
): Promise<ReadonlyMap<string, Group>> {
  const groups = new Map<string, Group>();
  const reserved: readonly string[] = Object.values(holdingGroups);
  const room = accessLimits.groups - reserved.length;
  for (const [name, file] of files) {
    if (file === undefined) continue;
    await attempt(report, "group", `group ${name}`, () => {
      const policies = policiesOf(name);
      if (policies.length > maxAttachedPolicies)
        throw new Refusal(`a group can have at most ${maxAttachedPolicies} policies`);
      if (reserved.includes(name)) throw new Refusal("the import needs this name for a group of its own");
      if (groups.size >= room) throw new Refusal(`the import can keep at most ${room} groups`);
      groups.set(name, { name: checkGroupName(name), policies, isDisabled: file.status === "disabled" });
    });
  }
  return groups;
}

async function compileAll(
  documents: ReadonlyMap<string, unknown>,
  denying: ReadonlySet<string>,
  report: ReportProblem,
): Promise<readonly NamedPolicy[]> {
  const policies: NamedPolicy[] = [];
  // A sign-in skips a name that no policy has. Leaving out a Deny would give more to people from a provider.
  const redefined = [...builtInRights.keys()].filter((name) => documents.has(name));
  const byNeed = [...new Set([...redefined, ...denying, ...documents.keys()])].filter(isPolicyName);
  const surplus = new Set(byNeed.slice(accessLimits.policies));
  for (const [name, json] of documents) {
    const [kind, subject] = ["user-policy", `policy ${name}`] as const;
    await attempt(report, surplus.has(name) && denying.has(name) ? "lost-denial" : kind, subject, async () => {
      checkPolicyName(name);
      if (surplus.has(name)) throw new Refusal(`deposito can have at most ${accessLimits.policies} policies`);
      // A file that could not be read has been reported.
      const document = await importedPolicy(json, { kind, subject }, json === undefined ? () => undefined : report);
      policies.push({ name, document });
    });
  }
  return policies;
}
