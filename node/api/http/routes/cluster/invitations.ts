/** `POST /v1/cluster/invitations`: issues a token with which one machine can join the cluster. */

import { type InvitationJson, invitation, invitationRequest } from "../../../../../client/invitation-wire.ts";
import { formatAddress, isLoopback } from "../../../../base/addresses.ts";
import type { ApiOptions } from "../../../options.ts";
import { sendJson } from "../../../response.ts";
import { jsonBody, readJson } from "../../json-body.ts";
import { jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";

export function inviteRoute({ invitations, config }: ApiOptions): Route {
  return {
    method: "post",
    path: "/v1/cluster/invitations",
    auth: "operator",
    doc: {
      summary: "Invite a machine. The token can be used once, until it expires",
      request: { body: { ...jsonBody(invitationRequest), required: false } },
      responses: { 201: jsonResponse("The invitation", invitation) },
      problems: ["node-mismatch"],
    },
    async handle(exchange) {
      const { expiresInSeconds } = await readJson(exchange, invitationRequest, { ...config.limits, isOptional: true });
      const { id, token, expiresAtMs, addresses, isSecure } = await invitations.issue(1000 * expiresInSeconds);
      const json: InvitationJson = {
        id,
        token,
        expiresAt: new Date(expiresAtMs).toISOString(),
        addresses: addresses.map(formatAddress),
        isLocalOnly: addresses.every(({ host }) => isLoopback(host)),
        needsTls: isSecure,
      };
      exchange.response.setHeader("Cache-Control", "no-store");
      sendJson(exchange, 201, json);
    },
  };
}
