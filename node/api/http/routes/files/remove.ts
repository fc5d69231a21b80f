/** The HTTP route that deletes one file, optionally subject to preconditions such as `If-Match`. */

import { z } from "zod";
import { parsePreconditions } from "../../../headers/entity-tags.ts";
import type { ApiOptions } from "../../../options.ts";
import { requestContextOf } from "../../../request-context.ts";
import { optimisticRoute } from "../../declare-route.ts";
import { idempotencyHeader, optionalHeader } from "../../openapi/common-schemas.ts";
import { fileParameter } from "../../path-parameters.ts";
import type { Route } from "../../route.ts";
import { unmodifiedSinceDescription } from "../../unmodified-since.ts";

export function removeRoute({ service }: ApiOptions): Route {
  return optimisticRoute("deleteFile", "delete", "/v1/files/{name}", ["s3:DeleteObject"])
    .describe("Delete a file")
    .problems("invalid-name", "invalid-header", "file-not-found", "precondition-failed")
    .headers(
      z.object({
        "If-Match": optionalHeader("Delete the file only if it has this entity tag"),
        "If-Unmodified-Since": optionalHeader(unmodifiedSinceDescription),
        ...idempotencyHeader.shape,
      }),
    )
    .parameter(fileParameter)
    .empty("The file was deleted", async ({ exchange, grant, confirm, name }) => {
      const context = requestContextOf(exchange, grant, { name, operation: "remove" });
      await service.remove(name, { ...parsePreconditions(exchange.request.headers), ...context, confirm });
    });
}
