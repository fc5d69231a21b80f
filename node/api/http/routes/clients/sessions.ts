/** Routes that exchange a secret or the admin token for a session token that expires, and that sign out. */

import { type SessionJson, session, sessionRequest } from "../../../../../client/session-wire.ts";
import { parseFileName } from "../../../../catalog/model/names.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { sendEmpty, sendJson } from "../../../response.ts";
import type { Authenticator } from "../../authenticator.ts";
import { jsonBody, readJson } from "../../json-body.ts";
import { idempotencyHeader, jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";

export function sessionRoute({ config, clock }: ApiOptions, authenticator: Pick<Authenticator, "openSession">): Route {
  return {
    method: "post",
    path: "/v1/sessions",
    auth: "either",
    doc: {
      summary:
        "Open a session. Its token has the caller's rights on every node, until it expires or the caller's credentials stop being valid",
      request: { body: { ...jsonBody(sessionRequest), required: false } },
      responses: { 201: jsonResponse("The session", session) },
      problems: ["forbidden"],
    },
    async handle(exchange, client, root) {
      const grant = client ?? root;
      const { expiresInSeconds } = await readJson(exchange, sessionRequest, { ...config.limits, isOptional: true });
      const requestedMs = clock.wallMs() + 1000 * expiresInSeconds;
      const expiresAtMs = Math.min(requestedMs, grant?.key?.endsAt ?? requestedMs);
      const token = await authenticator.openSession(exchange.request, grant, expiresAtMs);
      const json: SessionJson = { token, expiresAt: isoTime(expiresAtMs) };
      exchange.response.setHeader("Cache-Control", "no-store");
      sendJson(exchange, 201, json);
    },
  };
}

/** The admin token has no row in which a sign-out could be stored, so it is refused like on any route for clients. */
export function signOutRoute({ service }: ApiOptions): Route {
  return {
    method: "delete",
    path: "/v1/sessions",
    auth: "client",
    doc: {
      summary:
        "Sign out: end all sessions of the calling user or key, on every node. Sessions of the admin token end only when they expire or the token is replaced",
      request: { headers: idempotencyHeader },
      responses: { 204: { description: "The sessions have ended" } },
      problems: ["invalid-header"],
    },
    async handle(exchange, grant) {
      const context = requestContextOf(exchange, grant, { name: parseFileName("sessions"), operation: "set" });
      await service.users.endSessions(grant, context);
      sendEmpty(exchange, 204);
    },
  };
}
