/** The HTTP route with which an operator issues a new secret to a client (an account) that has lost its secret. */

import { z } from "zod";
import { type RotatedSecret, rotatedSecret } from "../../../../../client/wire.ts";
import { DepositoError, hasCode } from "../../../../base/errors.ts";
import { parseClientId } from "../../../../base/ids.ts";
import { deriveResetSecret } from "../../../../service/access/derived-credentials.ts";
import { idempotencyKeyOf } from "../../../headers/idempotency-key.ts";
import type { ApiOptions } from "../../../options.ts";
import { percentDecode } from "../../../request-target.ts";
import { sendJson } from "../../../response.ts";
import { jsonResponse, secretIdempotencyHeader } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";

const [pathPrefix, pathSuffix] = ["/v1/clients/", "/secret"];

/** `POST /v1/clients/{id}/secret`. */
export function resetSecretRoute({ service }: ApiOptions): Route {
  return {
    method: "post",
    path: `${pathPrefix}{id}${pathSuffix}`,
    auth: "operator",
    doc: {
      summary: "Issue a new secret to a client that lost its secret. The old secret stops working immediately",
      request: {
        params: z.object({ id: z.string().meta({ description: "The client's id" }) }),
        headers: secretIdempotencyHeader,
      },
      responses: { 200: jsonResponse("The new secret, which is returned only once", rotatedSecret) },
      problems: ["client-not-found", "invalid-header"],
    },
    async handle(exchange) {
      const { request, response, target } = exchange;
      const text = percentDecode(target.path.slice(pathPrefix.length, -pathSuffix.length), "invalid-request");
      const clientId = parseClientId(text);
      if (clientId === undefined) throw new DepositoError("client-not-found", `'${text}' is not a valid client id`);
      const options = {
        secret: deriveResetSecret(idempotencyKeyOf(request), clientId),
        isAborted: () => response.destroyed,
      };
      const { secret } = await service.resetSecret(clientId, options).catch((error: unknown) => {
        if (!hasCode(error, "unauthenticated")) throw error;
        throw new DepositoError("client-not-found", `no client is registered as ${clientId}`, { cause: error });
      });
      const json: RotatedSecret = { clientId, secret };
      sendJson(exchange, 200, json);
    },
  };
}
