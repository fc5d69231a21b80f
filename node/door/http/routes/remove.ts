import { z } from "zod";
import { askedBy } from "../../asked.ts";
import type { ApiOptions } from "../../context.ts";
import { fileNameOf } from "../../exchange.ts";
import { parsePreconditions } from "../../headers/entity-tags.ts";
import { sendEmpty } from "../../reply.ts";
import { fileNameParameter, repeatable } from "../descriptions.ts";
import type { Route } from "../route.ts";
import { sinceDescription } from "../unmodified-since.ts";

/** `DELETE /v1/files/{name}`: deletes a file. */
export function removeRoute({ depot }: ApiOptions): Route {
  return {
    method: "delete",
    path: "/v1/files/{name}",
    auth: "client",
    describe: {
      summary: "Delete a file",
      request: {
        params: fileNameParameter,
        headers: z.object({
          "If-Match": z.string().optional().meta({ description: "Delete only the file with this entity tag" }),
          "If-Unmodified-Since": z.string().optional().meta({ description: sinceDescription }),
          ...repeatable.shape,
        }),
      },
      responses: { 204: { description: "It is deleted" } },
      problems: ["invalid-name", "invalid-header", "file-not-found", "precondition-failed"],
    },
    async handleAhead(exchange, { grant, confirm }) {
      const name = fileNameOf(exchange, "/v1/files/");
      const asked = askedBy(exchange, grant, { name, verb: "remove" });
      await depot.remove(name, { ...parsePreconditions(exchange.request.headers), ...asked, confirm });
      sendEmpty(exchange, 204);
    },
  };
}
