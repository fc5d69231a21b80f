/** Reads MinIO's users, groups and service accounts, and checks them as the service will. */

import { z } from "zod";
import { isBlankPolicy } from "../../s3-format/admin/policy.ts";
import { accessLimits } from "../../service/access/limits.ts";
import { checkChosen } from "../../service/access/new-key.ts";
import { checkAccountTexts, type NewServiceAccount } from "../../service/access/service-accounts.ts";
import { isPublishedPassword } from "../../service/access/user-input.ts";
import type { NewUser } from "../../service/access/users.ts";
import type { Volume } from "../format/types.ts";
import type { Problem, ReportProblem } from "../problems.ts";
import { importedPolicy } from "./narrow-policy.ts";
import { type Group, holdingGroups, type NamedPolicy, readPolicies } from "./read-policies.ts";
import { attempt, parseJson, Refusal, readSystemFolder } from "./system-files.ts";

export interface ServiceAccount extends Omit<NewServiceAccount, "id" | "parent"> {
  readonly id: string;
  /** Undefined for the root user. */
  readonly parent: string | undefined;
}

export interface Identities {
  readonly policies: readonly NamedPolicy[];
  readonly users: readonly NewUser[];
  readonly groups: readonly (Group & { readonly members: readonly string[] })[];
  readonly serviceAccounts: readonly ServiceAccount[];
}

const identitySchema = z
  .object({
    credentials: z.object({
      secretKey: z.string(),
      status: z.string().optional(),
      expiration: z.iso.datetime({ offset: true }).optional(),
      parentUser: z.string().optional(),
      sessionToken: z.string().optional(),
      name: z.string().optional(),
      description: z.string().optional(),
      comment: z.string().optional(),
    }),
  })
  .transform(({ credentials }) => credentials);
type Identity = z.infer<typeof identitySchema>;
const claimsSchema = z.object({
  parent: z.string(),
  "sa-policy": z.enum(["inherited-policy", "embedded-policy"]),
  sessionPolicy: z.string().optional(),
});
/** MinIO refuses `=` in the names of its own users, and stores those of LDAP under names such as `uid=anna,dc=org`. */
const ldapName = /^[a-z][\w-]*=/i;
/** The other sites sign with this account. Without it they cannot delete here what they can no longer send. */
const siteAccount = "site-replicator-0";

/** `userStore` is what `checkServerConfig` has found. */
export async function readIdentities(
  volume: Volume,
  report: ReportProblem,
  rootUser: string | undefined,
  userStore: string | undefined,
): Promise<Identities> {
  const read = (folder: string) =>
    readSystemFolder(volume, report, {
      pattern: `config/iam/${folder}/*/identity.json`,
      schema: identitySchema,
      kind: "user-file",
    });
  const { files: storedUsers } = await read("users");
  const { files: storedAccounts } = await read("service-accounts");
  const { policies, groups, externalNames, attachmentsOf } = await readPolicies(
    volume,
    report,
    (name) => name === rootUser || storedUsers.has(name),
  );
  for (const name of externalNames) {
    const reason = "have an OpenID provider name its policies in a claim, and make its keys again";
    report({ kind: "external-user", subject: `LDAP or OpenID identity ${name}`, reason });
  }
  // Variables leave no trace in the configuration, so only LDAP's identities show that it was on.
  const parents = [...storedAccounts.values()].map((identity) => identity?.parentUser ?? "");
  const hasLdapNames = [...externalNames, ...parents].some((name) => ldapName.test(name) && !storedUsers.has(name));
  const shutOutBy = userStore ?? (hasLdapNames ? "LDAP" : undefined);
  const users = new Map<string, NewUser>();
  const members = new Map<string, string[]>();
  const serviceAccounts: ServiceAccount[] = [];
  const checkKey = (id: string, secret: string): void => {
    checkChosen({ id, secret });
    if (id === rootUser || users.has(id)) throw new Refusal("the root user or another user has this name");
    if (1 + users.size + serviceAccounts.length >= accessLimits.keys)
      throw new Refusal(
        `deposito can have at most ${accessLimits.keys} users and service accounts, with the root user`,
      );
  };
  const parentOf = (name: string): string | undefined => {
    if (users.has(name)) return name;
    // A stored user comes first. Otherwise its accounts would gain every right if the root user took its name.
    if (storedUsers.has(name)) throw new Refusal(`its user ${name} is left out`);
    if (name === rootUser) return undefined;
    throw new Refusal(
      `it belongs to ${name}, who is no user. If that was the root user, set MINIO_ROOT_USER to that name`,
    );
  };
  for (const [name, identity] of storedUsers) {
    if (identity === undefined) continue;
    await attempt(report, "local-user", `user ${name}`, () => {
      const { secretKey: password } = identity;
      checkKey(name, password);
      const { groups: ownGroups, ...attached } = attachmentsOf(name, shutOutBy !== undefined);
      users.set(name, { name, password, isDisabled: isOff(identity), ...attached });
      for (const group of ownGroups) {
        const names = members.get(group) ?? [];
        names.push(name);
        members.set(group, names);
      }
      if (shutOutBy !== undefined) report(shutOutProblem(name, shutOutBy));
    });
  }
  for (const [id, identity] of storedAccounts) {
    if (identity === undefined || id === siteAccount) continue;
    await attempt(report, "service-account", `service account ${id}`, async () => {
      checkKey(id, identity.secretKey);
      const parent = parentOf(identity.parentUser ?? "");
      serviceAccounts.push({ id, parent, ...(await accountFields(id, identity, report)) });
    });
  }
  warnOfPublishedPasswords(users, serviceAccounts, report);
  const holding = Object.values(holdingGroups).flatMap((name) =>
    members.has(name) ? { name, policies: [], isDisabled: true } : [],
  );
  const withMembers = [...holding, ...groups].map((group) => ({ ...group, members: members.get(group.name) ?? [] }));
  return { policies, users: [...users.values()], groups: withMembers, serviceAccounts };
}

function shutOutProblem(name: string, userStore: string): Problem {
  const reason =
    `MinIO has used ${userStore}, which shuts out its own users, so this one has no rights until you take it out of ` +
    `the disabled group ${holdingGroups.shutOut}. If ${userStore} was off again, run deposito group set ${holdingGroups.shutOut} --enable`;
  return { kind: "shut-out-user", subject: `user ${name}`, reason };
}

/** The service withholds the rights, and gives them back with a new password. */
function warnOfPublishedPasswords(
  users: ReadonlyMap<string, NewUser>,
  accounts: readonly ServiceAccount[],
  report: ReportProblem,
): void {
  const warn = (subject: string, whose: string, step: string) => {
    const reason = `${whose} the default password of MinIO's Helm chart, so it has no rights until you ${step}`;
    report({ kind: "warning", subject, reason });
  };
  const published = [...users.values()].find(({ name, password }) => isPublishedPassword(name, password))?.name;
  const setPassword = `run deposito user set ${published} --password`;
  if (published !== undefined) warn(`user ${published}`, "it has", setPassword);
  for (const { id, secret, parent } of accounts)
    if (isPublishedPassword(id, secret)) warn(`service account ${id}`, "it has", "replace it");
    else if (published !== undefined && parent === published)
      warn(`service account ${id}`, "its user has", setPassword);
}

async function accountFields(
  id: string,
  identity: Identity,
  report: ReportProblem,
): Promise<Omit<ServiceAccount, "id" | "parent">> {
  const { secretKey: secret, name: label, comment, description = comment, expiration, sessionToken = "" } = identity;
  checkAccountTexts({ label, description });
  // The policy is in the token. The field `claims` beside it keeps its old value after `mc admin user svcacct edit`.
  const claims = parseJson(Buffer.from(sessionToken.split(".")[1] ?? "", "base64url"), claimsSchema);
  if (claims.parent !== identity.parentUser) throw new Refusal("its token names another user, so MinIO refuses it too");
  const embedded = claims["sa-policy"] === "embedded-policy" ? claims.sessionPolicy : undefined;
  const json = embedded === undefined ? null : parseJson(Buffer.from(embedded, "base64"), z.unknown());
  const policy = isBlankPolicy(json)
    ? undefined
    : await importedPolicy(json, { kind: "service-account", subject: `policy of service account ${id}` }, report);
  // MinIO writes the year 1 or 1970 for "never".
  const endsAt = expiration === undefined ? 0 : Date.parse(expiration);
  const isDisabled = isOff(identity) || undefined;
  return { secret, label, description, policy, endsAt: endsAt > 0 ? endsAt : undefined, isDisabled };
}

function isOff({ status = "" }: Identity): boolean {
  return !["", "on", "enabled"].includes(status);
}
