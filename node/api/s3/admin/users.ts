/** The calls behind `mc admin user`. */

import { z } from "zod";
import { hasCode } from "../../../base/errors.ts";
import type { StoredUser } from "../../../service/access/users.ts";
import { jsonObject } from "../../transfer/long-json.ts";
import { type AdminCalls, type AdminRequest, adminCall, nameField, parseBody, statusField } from "./call.ts";

const newUser = z.strictObject({
  secretKey: z.string(),
  status: statusField.default("enabled"),
  policy: z.literal("", "is not supported: add the user, and then run mc admin policy attach").optional(),
});
const query = { accessKey: nameField };

export const userCalls: AdminCalls = {
  "PUT add-user": adminCall({ query, body: "encrypted" }, (request, { accessKey }) => addUser(request, accessKey)),
  "GET user-info": adminCall({ query }, async ({ options, grant }, { accessKey }) => {
    const user = await options.service.users.get(grant, accessKey);
    // MinIO has no `rights`. A user's own rights stay out of `policyName`, which programs read and then write back.
    return { ...userJson(user), ...(user.rights.length > 0 && { rights: user.rights }) };
  }),
  "GET list-users": adminCall({ query: {}, encryptsResponse: true }, async ({ options, grant }) =>
    jsonObject(options.service.users.list(grant), (user) => [user.name, userJson(user)]),
  ),
  "PUT set-user-status": adminCall(
    { query: { ...query, status: statusField } },
    async ({ options, grant, context }, { accessKey, status }) => {
      await options.service.users.set(grant, accessKey, { isDisabled: status === "disabled" }, context);
    },
  ),
  "DELETE remove-user": adminCall({ query }, async ({ options, grant, context }, { accessKey }) => {
    await options.service.users.remove(grant, accessKey, context);
  }),
};

/** As in MinIO, adding a user that exists sets its password and status, and keeps its policies. */
async function addUser(request: AdminRequest, name: string): Promise<void> {
  const { options, grant, context } = request;
  const { users } = options.service;
  const { secretKey: password, status } = parseBody(request, newUser);
  const isDisabled = status === "disabled";
  try {
    await users.add(grant, { name, password, isDisabled }, context);
  } catch (error) {
    if (!hasCode(error, "name-taken")) throw error;
    await users.set(grant, name, { password, isDisabled }, context).catch((failure: unknown) => {
      // The name is that of a key, or of another client's user.
      throw hasCode(failure, "key-not-found") ? error : failure;
    });
  }
}

/**
 * MinIO's clients can tell an administrator only by `consoleAdmin`. So an administrator is shown with that policy,
 * unless the promotion ends with a group, which shows the policy itself.
 */
export function shownPolicies({ policies, isAdministrator, promotedThrough }: StoredUser): readonly string[] {
  if (!isAdministrator || promotedThrough !== undefined) return policies;
  return [...new Set([...policies, "consoleAdmin"])].sort();
}

function userJson(user: StoredUser): object {
  const { groups, isDisabled } = user;
  const policies = shownPolicies(user);
  return {
    ...(policies.length > 0 && { policyName: policies.join(",") }),
    ...(groups.length > 0 && { memberOf: groups }),
    status: isDisabled ? "disabled" : "enabled",
  };
}
