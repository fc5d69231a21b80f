/** The HTTP route that deletes one file, optionally subject to preconditions such as `If-Match`. */

import { z } from "zod";
import { fileNameOf } from "../../../exchange.ts";
import { parsePreconditions } from "../../../headers/entity-tags.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { sendEmpty } from "../../../response.ts";
import { fileNameParameter, idempotencyHeader, optionalHeader } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";
import { unmodifiedSinceDescription } from "../../unmodified-since.ts";

export function removeRoute({ service }: ApiOptions): Route {
  return {
    method: "delete",
    path: "/v1/files/{name}",
    auth: "client",
    doc: {
      summary: "Delete a file",
      request: {
        params: fileNameParameter,
        headers: z.object({
          "If-Match": optionalHeader("Delete the file only if it has this entity tag"),
          "If-Unmodified-Since": optionalHeader(unmodifiedSinceDescription),
          ...idempotencyHeader.shape,
        }),
      },
      responses: { 204: { description: "The file was deleted" } },
      problems: ["invalid-name", "invalid-header", "file-not-found", "precondition-failed"],
    },
    async handleOptimistically(exchange, { grant, confirm }) {
      const name = fileNameOf(exchange, "/v1/files/");
      const context = requestContextOf(exchange, grant, { name, operation: "remove" });
      await service.remove(name, { ...parsePreconditions(exchange.request.headers), ...context, confirm });
      sendEmpty(exchange, 204);
    },
  };
}
