/** The calls behind `mc admin accesskey ls`, `info` and `sts-revoke`. Its other subcommands make those of `svcacct`. */

import { z } from "zod";
import { hasCode } from "../../../base/errors.ts";
import { invalidArgument } from "../../../s3-format/admin/errors.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import { jsonObject } from "../../transfer/long-json.ts";
import { type AdminCalls, type AdminRequest, adminCall, nameField, namesField, optionalText } from "./call.ts";
import { accountDetails, accountJson } from "./service-accounts.ts";

export const temporaryKeysAdvice =
  "deposito keeps no record of temporary keys. To end those of a user, run mc admin accesskey sts-revoke ALIAS USER --all";

const flag = z.stringbool().default(false);
const form = { encryptsResponse: true, isForUsers: true } as const;
const listQuery = { users: namesField, all: flag, listType: z.enum(["users-only", "sts-only", "svcacc-only", "all"]) };
const revokeQuery = { user: optionalText, tokenRevokeType: optionalText, fullRevoke: flag };

export const accessKeyCalls: AdminCalls = {
  "GET list-access-keys-bulk": adminCall({ query: listQuery, ...form }, async (request, { users, all, listType }) => {
    if (listType === "sts-only")
      throw new S3Error("NotImplemented", `accesskey ls --temp-only is not supported: ${temporaryKeysAdvice}`);
    if (all && users.length > 0) throw invalidArgument("either name users or ask for all");
    const found = await (all ? accountsOfAll(request) : accountsOf(request, users));
    return jsonObject(
      found.entries().filter(([, accounts]) => listType !== "svcacc-only" || accounts.length > 0),
      ([name, accounts]) => [
        name,
        { serviceAccounts: listType !== "users-only" && accounts.length > 0 ? accounts : null },
      ],
    );
  }),
  "GET info-access-key": adminCall({ query: { accessKey: nameField }, ...form }, async (request, { accessKey }) => ({
    ...accountDetails(request, accessKey),
    userType: "Service Account",
    userProvider: "builtin",
  })),
  "POST revoke-tokens/builtin": adminCall(
    { query: revokeQuery, status: 204, isForUsers: true },
    async ({ options, grant, context }, { user = grant.publicId, tokenRevokeType, fullRevoke }) => {
      if (tokenRevokeType !== undefined || !fullRevoke)
        throw new S3Error("NotImplemented", `sts-revoke --token-type is not supported: ${temporaryKeysAdvice}`);
      const { users } = options.service;
      if (user === grant.publicId) {
        await users.endLinks(grant, context);
        await users.endSessions(grant, context);
      } else await users.set(grant, user, { endsSessions: true }, context);
    },
  ),
};

/** Holds each account as its JSON, because its row may have a whole policy. */
type AccountsByParent = ReadonlyMap<string, readonly object[]>;

async function accountsOfAll({ options, grant }: AdminRequest): Promise<AccountsByParent> {
  // After exactly this message, mc asks again for the caller's own keys.
  if (!grant.hasFullAccess) throw new S3Error("AccessDenied", "Access Denied.");
  const { users } = options.service;
  const found = new Map<string, object[]>();
  for await (const account of users.serviceAccounts(grant)) {
    const accounts = found.get(account.parent) ?? [];
    accounts.push(accountJson(account));
    found.set(account.parent, accounts);
  }
  if (!found.has(grant.publicId)) found.set(grant.publicId, []);
  for await (const { name } of users.list(grant)) if (!found.has(name)) found.set(name, []);
  return found;
}

/** As in MinIO, no name means the caller, and a name that nobody has is left out. */
async function accountsOf({ options, grant }: AdminRequest, names: readonly string[]): Promise<AccountsByParent> {
  const found = new Map<string, readonly object[]>();
  for (const name of names.length === 0 ? [grant.publicId] : names) {
    try {
      found.set(name, await Array.fromAsync(options.service.users.serviceAccounts(grant, name), accountJson));
    } catch (error) {
      if (!hasCode(error, "key-not-found")) throw error;
    }
  }
  return found;
}
