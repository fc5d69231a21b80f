/**
 * The HTTP route that reports a client's storage usage: file count, bytes and replica bytes, in total and per folder.
 */

import { listQuery, usagePage } from "../../../../../client/wire.ts";
import { RequestQueue } from "../../../admission/request-queue.ts";
import { isoTime } from "../../../iso-time.ts";
import type { ApiOptions } from "../../../options.ts";
import { clientRoute } from "../../declare-route.ts";
import { fileFilterOf } from "../../file-filter.ts";
import { partialMark } from "../../json/partial-mark.ts";
import type { Route } from "../../route.ts";

/** Each request scans many records at low priority, so more concurrent requests would only delay each other. */
const queueLimits = { concurrency: 4 };

export function usageRoute({ service }: ApiOptions): Route {
  const queue = new RequestQueue(queueLimits);
  return clientRoute("readUsage", "get", "/v1/usage", ["s3:ListBucket"])
    .describe(
      "Get the number and total size of the files under a prefix, or of those that pass a filter. With a delimiter, also get the totals per folder",
    )
    .problems("invalid-query")
    .query(listQuery)
    .largeJson("One page of totals", usagePage, async ({ exchange, grant, query }) => {
      const { prefix, delimiter, after, limit } = query;
      const isAborted = () => exchange.response.destroyed;
      await queue.acquire(grant.share, exchange.response);
      const filter = fileFilterOf(query, () => service.healthView());
      const request = { grant, prefix, delimiter, after, limit, filter, isAborted };
      const { folders, next, ...sums } = await service.usage(request);
      return {
        ...sums,
        folders: folders.map((folder) => ({ ...folder, modifiedAt: isoTime(folder.modifiedAt) })),
        next: next ?? null,
        ...partialMark(grant, prefix),
      };
    });
}
