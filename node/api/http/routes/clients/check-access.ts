/** The HTTP route that tells whether a user may do something. */

import { z } from "zod";
import { type AccessAnswer, accessAnswer, accessQuestion } from "../../../../../client/access-check-wire.ts";
import type { ApiOptions } from "../../../options.ts";
import { sendJson } from "../../../response.ts";
import { jsonBody, readJson } from "../../json-body.ts";
import { jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";

const params = z.object({ name: z.string().meta({ description: "A user's name, or a service account's id" }) });
const answers = { all: "allowed", some: "depends", none: "refused" } as const;

/** `POST /v1/users/{name}/can`. It must precede the routes of `/v1/users/{name}`, whose path matches it too. */
export function checkAccessRoute({ service, config }: ApiOptions): Route {
  return {
    method: "post",
    path: "/v1/users/{name}/can",
    auth: "client",
    doc: {
      summary:
        "Tell whether a user may do something, and which statement decides. Changes nothing. A user may ask only for itself and its service accounts",
      request: { params, body: jsonBody(accessQuestion) },
      responses: { 200: jsonResponse("The answer", accessAnswer) },
      problems: ["invalid-name", "key-not-found"],
    },
    async handle(exchange, grant) {
      const { name } = params.parse(exchange.request.params);
      const question = { name, ...(await readJson(exchange, accessQuestion, config.limits)) };
      const { allows, action, path, statement, obstacle } = await service.users.can(grant, question);
      const json: AccessAnswer = {
        answer: answers[allows],
        action,
        path: path || "/",
        statement: statement && { effect: statement.effect, source: statement.source },
        obstacle,
      };
      sendJson(exchange, 200, json);
    },
  };
}
