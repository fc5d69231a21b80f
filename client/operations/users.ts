/** Implements the library's calls on users, their passwords and sessions. */

import type { AccessAnswer, AccessQuestion } from "../access-check-wire.ts";
import { basic } from "../base/headers.ts";
import { encodeName } from "../base/names.ts";
import type { Abortable, Connection, RequestOptions } from "../connection/connection.ts";
import { accessAnswer, account, hasNodeHeaders, user, userList } from "../connection/response-checks.ts";
import { DepositoProblem, unexpectedResponse } from "../errors.ts";
import type { NewUser, PasswordChange, User, UserEdit } from "../user-wire.ts";
import { onNewerNode } from "./newer-routes.ts";

const ability = "have users";

export async function listUsers(connection: Connection, { signal }: Abortable): Promise<readonly User[]> {
  const users: User[] = [];
  for (let query = ""; ; ) {
    const request = { method: "GET", path: `/v1/users${query}`, signal };
    const page = await onNewerNode(ability, connection.requestJson(request, userList));
    users.push(...page.users);
    if (page.next === undefined) return users;
    query = `?after=${encodeURIComponent(page.next)}`;
  }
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

export async function checkAccess(
  connection: Connection,
  name: string,
  json: AccessQuestion,
  { signal }: Abortable,
): Promise<AccessAnswer> {
  const request = { method: "POST", path: `${pathOf(name)}/can`, json, signal };
  return await onNewerNode("tell what a user can do", connection.requestJson(request, accessAnswer));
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
  if (await onNewerNode("end sessions", revokeOwnCredentials(connection, request))) return;
  // Either answer comes from a node: the account for a secret, and a refusal for a session that has ended.
  await connection.requestJson({ method: "GET", path: "/v1/clients/me", signal }, account).catch((error: unknown) => {
    if (!isUnauthenticated(error)) throw error;
  });
}

/**
 * Sends a request that may revoke the credentials that it is sent with. Returns false if the caller must confirm the
 * result: a response was lost and the retry found them revoked, or a proxy has removed the headers of a node.
 */
async function revokeOwnCredentials(connection: Connection, request: RequestOptions): Promise<boolean> {
  const earlierAttempt = { mayHaveHappened: false };
  const mayRetry = (mayHaveHappened: boolean) => {
    earlierAttempt.mayHaveHappened ||= mayHaveHappened;
    return true;
  };
  try {
    return await connection.request({ ...request, mayRetry }, async ({ response, endpoint }) => {
      if (response.status !== 204) throw unexpectedResponse(response, endpoint, "instead of 204");
      return hasNodeHeaders(response);
    });
  } catch (error) {
    if (earlierAttempt.mayHaveHappened && isUnauthenticated(error)) return false;
    throw error;
  }
}

function isUnauthenticated(error: unknown): boolean {
  return error instanceof DepositoProblem && error.slug === "unauthenticated";
}

function pathOf(name: string): string {
  return `/v1/users/${encodeName(name)}`;
}
