/** Reads MinIO's users, groups and service accounts, and checks them as the service will. */

import { z } from "zod";
import { readEmbeddedPolicy } from "../../api/s3/admin/policies.ts";
import { currentLevel } from "../../catalog/model/level.ts";
import { maxKeys } from "../../service/access/access-keys.ts";
import { checkChosen } from "../../service/access/new-key.ts";
import { checkAccountTexts, type NewServiceAccount } from "../../service/access/service-accounts.ts";
import { isPublishedPassword } from "../../service/access/user-input.ts";
import type { NewUser } from "../../service/access/users.ts";
import { storedPolicy } from "../../service/policy/stored-policy.ts";
import type { Volume } from "../format/types.ts";
import type { ReportProblem } from "../problems.ts";
import { type Group, type NamedPolicy, readPolicies } from "./read-policies.ts";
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
/** MinIO's console stores this for "no policy". */
const blankPolicy = z.strictObject({ Version: z.literal("").optional(), Statement: z.null().optional() }).nullable();

export async function readIdentities(
  volume: Volume,
  report: ReportProblem,
  rootUser: string | undefined,
): Promise<Identities> {
  const read = (folder: string) =>
    readSystemFolder(volume, report, {
      pattern: `config/iam/${folder}/*/identity.json`,
      schema: identitySchema,
      kind: "user",
    });
  const { files: storedUsers } = await read("users");
  const { files: storedAccounts } = await read("service-accounts");
  const { policies, groups, attachmentsOf } = await readPolicies(
    volume,
    report,
    (name) => name === rootUser || storedUsers.has(name),
  );
  const users = new Map<string, NewUser>();
  const members = new Map(groups.map(({ name }): [string, string[]] => [name, []]));
  const serviceAccounts: ServiceAccount[] = [];
  const checkKey = (id: string, secret: string): void => {
    checkChosen({ id, secret });
    if (id === rootUser || users.has(id)) throw new Refusal("the root user or another user has this name");
    if (isPublishedPassword(id, secret))
      throw new Refusal("it has the default password of MinIO's Helm chart, to which deposito gives no rights");
    if (1 + users.size + serviceAccounts.length >= maxKeys)
      throw new Refusal(`deposito can have at most ${maxKeys} users and service accounts, with the root user`);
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
    await attempt(report, "user", `user ${name}`, () => {
      const { secretKey: password } = identity;
      checkKey(name, password);
      const attached = attachmentsOf(name);
      users.set(name, { name, password, isDisabled: isOff(identity), policies: attached.policies });
      for (const group of attached.groups) members.get(group)?.push(name);
    });
  }
  for (const [id, identity] of storedAccounts) {
    if (identity === undefined) continue;
    await attempt(report, "user", `service account ${id}`, () => {
      checkKey(id, identity.secretKey);
      serviceAccounts.push({ id, parent: parentOf(identity.parentUser ?? ""), ...accountFields(identity) });
    });
  }
  const withMembers = groups.map((group) => ({ ...group, members: members.get(group.name) ?? [] }));
  return { policies, users: [...users.values()], groups: withMembers, serviceAccounts };
}

function accountFields(identity: Identity): Omit<ServiceAccount, "id" | "parent"> {
  const { secretKey: secret, name: label, comment, description = comment, expiration, sessionToken = "" } = identity;
  checkAccountTexts({ label, description });
  // The policy is in the token. The field `claims` beside it keeps its old value after `mc admin user svcacct edit`.
  const claims = parseJson(Buffer.from(sessionToken.split(".")[1] ?? "", "base64url"), claimsSchema);
  if (claims.parent !== identity.parentUser) throw new Refusal("its token names another user, so MinIO refuses it too");
  const embedded = claims["sa-policy"] === "embedded-policy" ? claims.sessionPolicy : undefined;
  const json = embedded === undefined ? null : parseJson(Buffer.from(embedded, "base64"), z.unknown());
  const policy = blankPolicy.safeParse(json).success
    ? undefined
    : storedPolicy(readEmbeddedPolicy(json), currentLevel).document;
  // MinIO writes the year 1 or 1970 for "never".
  const endsAt = expiration === undefined ? 0 : Date.parse(expiration);
  const isDisabled = isOff(identity) || undefined;
  return { secret, label, description, policy, endsAt: endsAt > 0 ? endsAt : undefined, isDisabled };
}

function isOff({ status = "" }: Identity): boolean {
  return !["", "on", "enabled"].includes(status);
}
