/** The calls behind `mc admin user svcacct`. A service account is a key with the rights of its parent, or fewer. */

import { z } from "zod";
import { hasCode } from "../../../base/errors.ts";
import { noExpiry } from "../../../catalog/commands/user-commands.ts";
import { publicIdOf } from "../../../catalog/tables/access-keys.ts";
import { AdminError, invalidArgument } from "../../../s3-format/admin/errors.ts";
import { isBlankPolicy, readEmbeddedPolicy } from "../../../s3-format/admin/policy.ts";
import { notOwnKey } from "../../../service/access/access-keys.ts";
import type { ServiceAccount } from "../../../service/access/service-accounts.ts";
import { isoTime } from "../../iso-time.ts";
import { jsonArray } from "../../transfer/long-json.ts";
import { type AdminCalls, type AdminRequest, adminCall, nameField, optionalText, parseBody } from "./call.ts";

/** The protocol's expiry of an account that does not expire. */
const never = 0;
/** A Go program sends this for a time that it has not set. */
const goZeroTime = Date.parse("0001-01-01T00:00:00Z");

const expiryField = z.iso
  .datetime({ offset: true, error: "must be a time such as 2030-01-31T00:00:00Z" })
  .nullish()
  .transform((time) => (time ? Date.parse(time) : undefined))
  .transform((ms) => (ms === goZeroTime ? never : ms));
const disabledField = z
  .enum(["", "on", "off", "enabled", "disabled"])
  .nullish()
  .transform((status) => (status ? status === "off" || status === "disabled" : undefined));

const newAccount = z.strictObject({
  targetUser: optionalText,
  accessKey: optionalText,
  secretKey: optionalText,
  name: optionalText,
  description: optionalText,
  // The earlier name of `description`.
  comment: optionalText,
  policy: z.unknown().optional(),
  expiration: expiryField,
  status: disabledField,
});
const accountEdit = z.strictObject({
  newSecretKey: optionalText,
  newName: optionalText,
  newDescription: optionalText,
  newPolicy: z.unknown().optional(),
  newExpiration: expiryField,
  newStatus: disabledField,
});
/** Programs compare these with MinIO's words, which differ between its calls. */
const noAccount = "The specified service account is not found";
const idTaken = "Specified service account action is not allowed: the service account access key already taken";

const query = { accessKey: nameField };
const form = { encryptsResponse: true, isForUsers: true } as const;

export const serviceAccountCalls: AdminCalls = {
  "PUT add-service-account": adminCall({ query: {}, body: "encrypted", ...form }, addAccount),
  "POST update-service-account": adminCall({ query, body: "encrypted", status: 204 }, (request, { accessKey }) =>
    editAccount(request, accessKey),
  ),
  "GET info-service-account": adminCall({ query, ...form }, async (request, { accessKey }) =>
    accountDetails(request, accessKey),
  ),
  "GET list-service-accounts": adminCall(
    { query: { user: optionalText }, ...form },
    async ({ options, grant }, { user = grant.publicId }) => ({
      accounts: jsonArray(options.service.users.serviceAccounts(grant, user), accountJson),
    }),
  ),
  "DELETE delete-service-account": adminCall(
    { query, status: 204, isForUsers: true },
    async (request, { accessKey }) => {
      // Otherwise this call would remove any key.
      requireAccount(request, accessKey, noAccount);
      await request.options.service.removeKey(request.grant, accessKey, request.context);
    },
  ),
};

async function addAccount(request: AdminRequest): Promise<object> {
  const { options, grant } = request;
  const {
    targetUser,
    accessKey,
    secretKey,
    name,
    comment,
    description = comment,
    policy,
    expiration: endsAt,
    status: isDisabled,
  } = parseBody(request, newAccount);
  if (comment !== undefined && comment !== description)
    throw invalidArgument("comment and description are the same field: give only one of them");
  const { key, secret } = await options.service.users
    .addServiceAccount(grant, {
      parent: targetUser ?? grant.publicId,
      id: accessKey,
      secret: secretKey,
      label: name,
      description,
      endsAt: endsAt === never ? undefined : endsAt,
      policy: policyOf(policy),
      isDisabled: isDisabled || undefined,
    })
    .catch((error: unknown) => {
      throw hasCode(error, "name-taken") ? invalidArgument(idTaken) : error;
    });
  return { credentials: { accessKey: publicIdOf(key), secretKey: secret, expiration: isoTime(key.endsAt ?? never) } };
}

async function editAccount(request: AdminRequest, id: string): Promise<void> {
  const body = parseBody(request, accountEdit);
  requireAccount(request, id);
  const policy = policyOf(body.newPolicy);
  const edit = {
    secret: body.newSecretKey,
    label: body.newName,
    description: body.newDescription,
    policy,
    // As in MinIO, a blank document removes the policy.
    removesPolicy: body.newPolicy && policy === undefined ? (true as const) : undefined,
    endsAt: body.newExpiration === never ? noExpiry : body.newExpiration,
    isDisabled: body.newStatus,
  };
  // `mc` sends this for `--secret-key "$UNSET"` or an empty policy file, and would report the key as edited.
  if (Object.values(edit).every((value) => value === undefined))
    throw invalidArgument("the edit has nothing to change: give a secret, a policy or another value that is not empty");
  await request.options.service.users.editServiceAccount(request.grant, id, edit, request.context);
}

function policyOf(json: unknown): string | undefined {
  return isBlankPolicy(json) ? undefined : readEmbeddedPolicy(json);
}

export function accountDetails(request: AdminRequest, id: string): object {
  const account = requireAccount(request, id);
  const { endsAt, policyDocument = "" } = account.key;
  // Only here does `mc` take 1970 for a date, and not for "never".
  return { ...accountJson(account), ...(endsAt === undefined && { expiration: undefined }), policy: policyDocument };
}

function requireAccount(
  { options, grant }: AdminRequest,
  id: string,
  message = `${noAccount} (Specified service account does not exist)`,
): ServiceAccount {
  const account = options.service.users.serviceAccount(grant, id);
  if (account !== undefined) return account;
  if (!grant.hasFullAccess) throw notOwnKey(id);
  throw new AdminError("XMinioInvalidIAMCredentials", message);
}

export function accountJson({ key, parent }: ServiceAccount): object {
  return {
    accessKey: publicIdOf(key),
    parentUser: parent,
    accountStatus: key.isDisabled ? "off" : "on",
    impliedPolicy: key.policyDocument === undefined && key.rights === undefined,
    name: key.label,
    description: key.description,
    expiration: isoTime(key.endsAt ?? never),
  };
}
