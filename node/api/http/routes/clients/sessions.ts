/** `POST /v1/sessions`: exchanges a secret or the admin token for a session token that expires. */

import { type SessionJson, session, sessionRequest } from "../../../../../client/session-wire.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { sendJson } from "../../../response.ts";
import type { Authenticator } from "../../authenticator.ts";
import { jsonBody, readJson } from "../../json-body.ts";
import { jsonResponse } from "../../openapi/common-schemas.ts";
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
