/** HTTP routes to manage a client's users, and for a user to change the password. */

import { z } from "zod";
import {
  newUser,
  passwordChange,
  type User as UserJson,
  type UserList,
  user,
  userEdit,
  userList,
  usersQuery,
} from "../../../../../client/user-wire.ts";
import type { FileName } from "../../../../catalog/model/names.ts";
import type { User } from "../../../../service/access/users.ts";
import type { Grant } from "../../../../service/request/grant.ts";
import type { RequestContext } from "../../../../service/types.ts";
import { senderOf } from "../../../admission/sender.ts";
import type { Exchange } from "../../../exchange.ts";
import { nameAfter } from "../../../exchange.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { sendCompressedJson, sendEmpty, sendJson } from "../../../response.ts";
import { lastUseJson } from "../../json/last-use-json.ts";
import { jsonBody, readJson } from "../../json-body.ts";
import { idempotencyHeader, jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";
import { readQuery } from "../../validation.ts";

const path = "/v1/users";
const params = z.object({ name: user.shape.name });

export function userRoutes({ service, config }: ApiOptions): readonly Route[] {
  return [
    {
      method: "get",
      path,
      auth: "client",
      doc: {
        summary: "List the client's users by name. A user sees only itself, and a restricted key sees nobody",
        request: { query: usersQuery },
        responses: { 200: jsonResponse("One page of users", userList) },
      },
      async handle(exchange, grant) {
        const { users, next } = await service.users.page(grant, readQuery(exchange, usersQuery).after);
        const json: UserList = { users: users.map(userJson), next };
        sendCompressedJson(exchange, json);
      },
    },
    {
      method: "post",
      path,
      auth: "client",
      doc: {
        summary: "Add a user, who shares the client's files and quota. Without rights or policies, it may do nothing",
        request: { headers: idempotencyHeader, body: jsonBody(newUser) },
        responses: { 201: jsonResponse("The new user", user) },
        problems: ["invalid-header", "name-taken", "limit-reached", "key-not-found", "precondition-failed"],
      },
      async handle(exchange, grant) {
        const body = await readJson(exchange, newUser, config.limits);
        const added = await service.users.add(grant, body, contextOf(exchange, grant, body.name, body));
        sendJson(exchange, 201, userJson(added));
      },
    },
    {
      method: "get",
      path: `${path}/{name}`,
      auth: "client",
      doc: {
        summary: "Get a user. A user may ask only for itself",
        request: { params },
        responses: { 200: jsonResponse("The user", user) },
        problems: ["invalid-name", "key-not-found"],
      },
      async handle(exchange, grant) {
        sendJson(exchange, 200, userJson(await service.users.get(grant, nameAfter(exchange, `${path}/`))));
      },
    },
    {
      method: "patch",
      path: `${path}/{name}`,
      auth: "client",
      doc: {
        summary:
          "Change a user's password, rights or policies, disable it, or sign it out. A new password and disabling end its sessions too",
        request: { params, headers: idempotencyHeader, body: jsonBody(userEdit) },
        responses: { 200: jsonResponse("The updated user", user) },
        problems: ["invalid-name", "invalid-header", "key-not-found", "precondition-failed"],
      },
      async handle(exchange, grant) {
        const name = nameAfter(exchange, `${path}/`);
        const { disabled: isDisabled, signOut, ...rest } = await readJson(exchange, userEdit, config.limits);
        const change = { ...rest, isDisabled, endsSessions: signOut || undefined };
        const changed = await service.users.set(grant, name, change, contextOf(exchange, grant, name, change));
        sendJson(exchange, 200, userJson(changed));
      },
    },
    {
      method: "delete",
      path: `${path}/{name}`,
      auth: "client",
      doc: {
        summary: "Remove a user with its sessions and service accounts. The files stay",
        request: { params, headers: idempotencyHeader },
        responses: { 204: { description: "The user was removed" } },
        problems: ["invalid-name", "invalid-header", "key-not-found"],
      },
      async handle(exchange, grant) {
        const name = nameAfter(exchange, `${path}/`);
        await service.users.remove(grant, name, contextOf(exchange, grant, name, {}));
        sendEmpty(exchange, 204);
      },
    },
  ];
}

export function passwordRoute({ service, config }: ApiOptions): Route {
  return {
    method: "put",
    path: "/v1/password",
    auth: "client",
    doc: {
      summary:
        "Change the calling user's password, which ends the user's sessions. A wrong `current` is `forbidden`, and counts as a guess",
      request: { headers: idempotencyHeader, body: jsonBody(passwordChange) },
      responses: { 204: { description: "The password was changed" } },
      problems: ["invalid-header", "too-many-requests", "key-not-found", "precondition-failed"],
    },
    async handle(exchange, grant) {
      const passwords = await readJson(exchange, passwordChange, config.limits);
      const context = contextOf(exchange, grant, grant.publicId, {});
      await service.users.changePassword(grant, passwords, senderOf(exchange.request), context);
      sendEmpty(exchange, 204);
    },
  };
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
    person: described.person,
    effectiveRights,
    disabled: isDisabled,
    hasPublishedPassword,
    createdAt: isoTime(createdAt),
    lastUsedAt: lastUseJson(described),
  };
}
