import { listQuery, type UsagePage, usagePage } from "../../../../../client/wire.ts";
import { RequestQueue } from "../../../admission/request-queue.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { sendCompressedJson } from "../../../response.ts";
import { jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";
import { readQuery } from "../../validation.ts";

/** Each goes through many records in spare time, so more at once would only delay each other. */
const queueLimits = { concurrency: 4, maxQueued: 1024 };

/** `GET /v1/usage`: what the client's files take, folder by folder. */
export function usageRoute({ service }: ApiOptions): Route {
  const queue = new RequestQueue(queueLimits);
  return {
    method: "get",
    path: "/v1/usage",
    auth: "client",
    doc: {
      summary: "Add up the sizes of the files under a prefix; with a delimiter, of each folder too",
      request: { query: listQuery },
      responses: { 200: jsonResponse("One page", usagePage) },
      problems: ["invalid-query"],
    },
    async handle(exchange, grant) {
      const { prefix, delimiter, after, limit } = readQuery(exchange, listQuery);
      const isAborted = () => exchange.response.destroyed;
      await queue.acquire(grant.clientId, exchange.response);
      const { folders, next, ...sums } = await service.usage({ grant, prefix, delimiter, after, limit, isAborted });
      const json: UsagePage = {
        ...sums,
        folders: folders.map((folder) => ({ ...folder, modifiedAt: isoTime(folder.modifiedAt) })),
        next: next ?? null,
      };
      sendCompressedJson(exchange, json);
    },
  };
}
