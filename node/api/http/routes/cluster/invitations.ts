/** `POST /v1/cluster/invitations`: issues a token with which one machine can join the cluster. */

import { invitation, invitationRequest } from "../../../../../client/wire/invitation.ts";
import { formatAddress, isLoopback } from "../../../../base/addresses.ts";
import type { ApiOptions } from "../../../options.ts";
import { operatorRoute } from "../../declare-route.ts";
import type { Route } from "../../route.ts";
import { membershipContextOf } from "./nodes.ts";

export function inviteRoute({ invitations, service, config }: ApiOptions): Route {
  return operatorRoute("createInvitation", "post", "/v1/cluster/invitations")
    .describe("Invite a machine. The token can be used once, until it expires")
    .problems("node-mismatch")
    .body(invitationRequest, { ...config.limits, isOptional: true })
    .json(201, "The invitation", invitation, async ({ exchange, body }) => {
      await service.remotes.allowInvitation(membershipContextOf(exchange));
      const { id, token, expiresAtMs, addresses, isSecure } = await invitations.issue(1000 * body.expiresInSeconds);
      return {
        id,
        token,
        expiresAt: new Date(expiresAtMs).toISOString(),
        addresses: addresses.map(formatAddress),
        isLocalOnly: addresses.every(({ host }) => isLoopback(host)),
        needsTls: isSecure,
      };
    });
}
