/** HTTP routes to manage a client's users, and for a user to change the password. */

import {
  newUser,
  passwordChange,
  type User as UserJson,
  user,
  userEdit,
  userList,
  usersQuery,
} from "../../../../../client/wire/user.ts";
import type { FileName } from "../../../../catalog/model/names.ts";
import type { User } from "../../../../service/access/users.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import type { RequestContext } from "../../../../service/types.ts";
import { senderOf } from "../../../admission/sender.ts";
import type { Exchange } from "../../../exchange.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { jsonArray } from "../../../transfer/long-json.ts";
import { clientRoute } from "../../declare-route.ts";
import { lastUseJson } from "../../json/last-use-json.ts";
import { idempotencyHeader } from "../../openapi/common-schemas.ts";
import { restOfPath } from "../../path-parameters.ts";
import type { Route } from "../../route.ts";

const path = "/v1/users";
const userParameter = restOfPath(user.shape.name, (name) => ({ name }));

export function userRoutes({ service, config }: ApiOptions): readonly Route[] {
  const withLastUse = (described: User): UserJson =>
    userJson({ ...described, usedAt: service.lastUseOf(described.name) });
  const withLastingKeys = async (grant: Grant, described: User): Promise<UserJson> => {
    await service.requests.gatherUses(grant.clientId);
    const lastingKeys = await service.users.lastingKeys(grant, described.name);
    return { ...withLastUse(described), ...(lastingKeys.length > 0 && { lastingKeys }) };
  };
  return [
    clientRoute("listUsers", "get", path, [])
      .describe("List the client's users by name. A user sees only itself, and a restricted key sees nobody")
      .query(usersQuery)
      .longJson("One page of users", userList, async ({ grant, query }) => {
        await service.requests.gatherUses(grant.clientId);
        const { items, next } = service.users.page(grant, query);
        return { users: jsonArray(items, withLastUse), next };
      }),
    clientRoute("addUser", "post", path, [])
      .describe("Add a user, who shares the client's files and quota. Without rights or policies, it may do nothing")
      .problems("invalid-header", "name-taken", "limit-reached", "key-not-found", "precondition-failed")
      .headers(idempotencyHeader)
      .body(newUser, config.limits)
      .json(201, "The new user", user, async ({ exchange, grant, body }) =>
        userJson(
          await service.users.add(
            grant,
            { ...body, isAdministrator: body.admin },
            contextOf(exchange, grant, body.name, body),
          ),
        ),
      ),
    clientRoute("readUser", "get", `${path}/{name}`, [])
      .describe("Get a user. A user may ask only for itself")
      .problems("invalid-name", "key-not-found")
      .parameter(userParameter)
      .json(200, "The user", user, async ({ grant, name }) =>
        withLastingKeys(grant, await service.users.get(grant, name)),
      ),
    clientRoute("editUser", "patch", `${path}/{name}`, [])
      .describe(
        "Change a user's password, rights or policies, make it an administrator, disable it, or sign it out. A new password and disabling end its sessions too",
      )
      .problems("invalid-name", "invalid-header", "key-not-found", "precondition-failed")
      .parameter(userParameter)
      .headers(idempotencyHeader)
      .consent()
      .body(userEdit, config.limits)
      .json(200, "The updated user", user, async ({ exchange, grant, name, body, consent }) => {
        const { disabled: isDisabled, admin: isAdministrator, signOut, ...rest } = body;
        const change = { ...rest, isDisabled, isAdministrator, endsSessions: signOut || undefined };
        return await withLastingKeys(
          grant,
          await service.users.set(grant, name, change, { ...contextOf(exchange, grant, name, change), consent }),
        );
      }),
    clientRoute("removeUser", "delete", `${path}/{name}`, [])
      .describe(
        "Remove a user with its sessions and service accounts. The files stay. Its `lastingKeys` stay too, which needs consent: to end those, first edit the user with `disabled` and `removeKeys`",
      )
      .problems("invalid-name", "invalid-header", "key-not-found")
      .parameter(userParameter)
      .headers(idempotencyHeader)
      .consent()
      .empty("The user was removed", ({ exchange, grant, name, consent }) =>
        service.users.remove(grant, name, { ...contextOf(exchange, grant, name, {}), consent }),
      ),
  ];
}

export function passwordRoute({ service, config }: ApiOptions): Route {
  return clientRoute("changePassword", "put", "/v1/password", [])
    .describe(
      "Change the calling user's password, which ends the user's sessions. A wrong `current` is `forbidden`, and counts as a guess",
    )
    .problems("invalid-header", "too-many-requests", "key-not-found", "precondition-failed")
    .headers(idempotencyHeader)
    .body(passwordChange, config.limits)
    .empty("The password was changed", ({ exchange, grant, body }) => {
      const context = contextOf(exchange, grant, grant.publicId, {});
      return service.users.changePassword(grant, body, senderOf(exchange.request), context);
    });
}

/**
 * The fingerprint says only whether there is a password. It becomes part of a command's id, which the log keeps, and
 * against which guesses could be tested quickly.
 */
function contextOf(
  exchange: Exchange,
  grant: Grant,
  name: string,
  { password, ...fields }: { readonly password?: string | undefined },
): RequestContext {
  return requestContextOf(exchange, grant, {
    // No file or folder has a name that starts with a slash.
    name: `/users/${exchange.request.method}/${name}` as FileName,
    operation: "set",
    fingerprint: JSON.stringify([fields, password !== undefined]),
  });
}

function userJson(described: User): UserJson {
  const { name, rights, policies, effectiveRights, isDisabled, hasPublishedPassword, createdAt } = described;
  return {
    name,
    rights,
    policies,
    ...(described.groups.length > 0 && { groups: described.groups }),
    admin: described.isAdministrator,
    adminThrough: described.promotedThrough,
    person: described.person,
    effectiveRights,
    exceptions: described.exceptions,
    disabled: isDisabled,
    hasPublishedPassword,
    createdAt: isoTime(createdAt),
    lastUsedAt: lastUseJson(described),
  };
}
