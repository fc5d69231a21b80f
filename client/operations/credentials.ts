/** Implements the library's calls that revoke the caller's own password or sessions. */

import { basic } from "../base/headers.ts";
import type { Abortable, Connection, RequestOptions } from "../connection/connection.ts";
import { account, hasNodeHeaders } from "../connection/response-checks.ts";
import { DepositoProblem, unexpectedResponse } from "../errors.ts";
import type { PasswordChange } from "../wire/user.ts";

export async function changePassword(
  connection: Connection,
  name: string,
  json: PasswordChange,
  { signal }: Abortable,
): Promise<void> {
  const request = { method: "PUT", path: "/v1/password", json, isChange: true, signal };
  if (await revokeOwnCredentials(connection, request)) return;
  // The user may also have been disabled or removed meanwhile. Only the new password can tell.
  const headers = { authorization: basic(name, json.password) };
  await connection.requestJson({ method: "GET", path: "/v1/clients/me", headers, signal }, account);
}

export async function endSessions(connection: Connection, { signal }: Abortable): Promise<void> {
  const request = { method: "DELETE", path: "/v1/sessions", isChange: true, signal };
  if (await revokeOwnCredentials(connection, request)) return;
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
