/** Implements the library's calls on users, their passwords and sessions. */

import { basic } from "../base/headers.ts";
import { encodeName } from "../base/names.ts";
import type { Abortable, Connection, RequestOptions } from "../connection/connection.ts";
import { account, user, userList } from "../connection/response-checks.ts";
import { DepositoProblem } from "../errors.ts";
import type { NewUser, PasswordChange, User, UserEdit } from "../user-wire.ts";
import { onNewerNode } from "./newer-routes.ts";

const ability = "have users";

export async function listUsers(connection: Connection, { signal }: Abortable): Promise<readonly User[]> {
  const request = { method: "GET", path: "/v1/users", signal };
  return (await onNewerNode(ability, connection.requestJson(request, userList))).users;
}

export async function getUser(connection: Connection, name: string, { signal }: Abortable): Promise<User> {
  return await onNewerNode(ability, connection.requestJson({ method: "GET", path: pathOf(name), signal }, user));
}

export function addUser(connection: Connection, json: NewUser, { signal }: Abortable): Promise<User> {
  const request = { method: "POST", path: "/v1/users", json, isChange: true, signal };
  return onNewerNode(ability, connection.requestJson(request, user));
}

export async function setUser(connection: Connection, name: string, json: UserEdit, options: Abortable): Promise<User> {
  const request = { method: "PATCH", path: pathOf(name), json, isChange: true, signal: options.signal };
  return await onNewerNode(ability, connection.requestJson(request, user));
}

export async function removeUser(connection: Connection, name: string, { signal }: Abortable): Promise<void> {
  const request = { method: "DELETE", path: pathOf(name), isChange: true, signal };
  await onNewerNode(ability, connection.requestNoContent(request));
}

export async function changePassword(
  connection: Connection,
  name: string,
  json: PasswordChange,
  { signal }: Abortable,
): Promise<void> {
  const request = { method: "PUT", path: "/v1/password", json, isChange: true, signal };
  if (await onNewerNode(ability, revokeOwnCredentials(connection, request))) return;
  // The user may also have been disabled or removed meanwhile. Only the new password can tell.
  const headers = { authorization: basic(name, json.password) };
  await connection.requestJson({ method: "GET", path: "/v1/clients/me", headers, signal }, account);
}

export async function endSessions(connection: Connection, { signal }: Abortable): Promise<void> {
  const request = { method: "DELETE", path: "/v1/sessions", isChange: true, signal };
  await onNewerNode("end sessions", revokeOwnCredentials(connection, request));
}

/**
 * Sends a request that may revoke the credentials that it is sent with. Returns false if a response was lost, and the
 * retry found them revoked.
 */
async function revokeOwnCredentials(connection: Connection, request: RequestOptions): Promise<boolean> {
  const earlierAttempt = { mayHaveHappened: false };
  const mayRetry = (mayHaveHappened: boolean) => {
    earlierAttempt.mayHaveHappened ||= mayHaveHappened;
    return true;
  };
  try {
    await connection.requestNoContent({ ...request, mayRetry });
    return true;
  } catch (error) {
    if (earlierAttempt.mayHaveHappened && error instanceof DepositoProblem && error.slug === "unauthenticated")
      return false;
    throw error;
  }
}

function pathOf(name: string): string {
  return `/v1/users/${encodeName(name)}`;
}
