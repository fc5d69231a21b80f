/**
 * The HTTP route that reports a client's storage usage: file count, bytes and replica bytes, in total and per folder.
 */

import { listQuery, type UsagePage, usagePage } from "../../../../../client/wire.ts";
import { RequestQueue } from "../../../admission/request-queue.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { sendCompressedJson } from "../../../response.ts";
import { partialMark } from "../../json/partial-mark.ts";
import { jsonResponse } from "../../openapi/common-schemas.ts";
import type { Route } from "../../route.ts";
import { readQuery } from "../../validation.ts";

/** Each request scans many records at low priority, so more concurrent requests would only delay each other. */
const queueLimits = { concurrency: 4, maxQueued: 1024 };

export function usageRoute({ service }: ApiOptions): Route {
  const queue = new RequestQueue(queueLimits);
  return {
    method: "get",
    path: "/v1/usage",
    auth: "client",
    doc: {
      summary:
        "Get the number and total size of the files under a prefix. With a delimiter, also get the totals per folder",
      request: { query: listQuery },
      responses: { 200: jsonResponse("One page of totals", usagePage) },
      problems: ["invalid-query"],
    },
    async handle(exchange, grant) {
      const { prefix, delimiter, after, limit } = readQuery(exchange, listQuery);
      const isAborted = () => exchange.response.destroyed;
      await queue.acquire(grant.share, exchange.response);
      const { folders, next, ...sums } = await service.usage({ grant, prefix, delimiter, after, limit, isAborted });
      const json: UsagePage = {
        ...sums,
        folders: folders.map((folder) => ({ ...folder, modifiedAt: isoTime(folder.modifiedAt) })),
        next: next ?? null,
        ...partialMark(grant, prefix),
      };
      sendCompressedJson(exchange, json);
    },
  };
}
