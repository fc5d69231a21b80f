/**
 * Adds `If-Unmodified-Since` support to a write route of the HTTP API, by converting the date to an ETag condition
 * before the handler runs.
 */

import { modifiedAtOf } from "../../catalog/model/record-updates.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import type { Grant } from "../../service/request/grant.ts";
import { type Exchange, fileNameOf } from "../exchange.ts";
import { resolveUnmodifiedSince } from "../headers/conditions.ts";
import type { ApiOptions } from "../options.ts";
import type { Route } from "./route.ts";

/** The header's description in the OpenAPI document. */
export const unmodifiedSinceDescription =
  "An HTTP date, such as Last-Modified: apply the request only if the file has not been modified since";

/** Wraps `route`. `tagOf` returns the ETag that the route's conditions are compared with. */
export function withUnmodifiedSince(
  options: Pick<ApiOptions, "service" | "clock">,
  route: Route,
  tagOf: (record: FileRecord) => string,
): Route {
  const prefix = route.path.slice(0, -"{name}".length);
  // A record changes with every edit; a file changes only when what its readers receive changes.
  const changedMs = (record: FileRecord) => (prefix === "/v1/records/" ? record.updatedAt : modifiedAtOf(record));
  const resolveCondition = async (exchange: Exchange, grant: Grant): Promise<void> => {
    const { request } = exchange;
    const mayBeRetry = request.headers["idempotency-key"] !== undefined;
    const file = { grant, name: fileNameOf(exchange, prefix), tagOf, changedMs, mayBeRetry };
    Object.assign(request.headers, await resolveUnmodifiedSince(options, request.headers, file));
  };
  if ("handleOptimistically" in route)
    return {
      ...route,
      readsConditions: true,
      handleOptimistically: async (exchange, ahead) => {
        if (exchange.request.headers["if-unmodified-since"] !== undefined) {
          await ahead.confirm();
          await resolveCondition(exchange, ahead.grant);
        }
        await route.handleOptimistically(exchange, ahead);
      },
    };
  if (route.auth !== "client") return route;
  return {
    ...route,
    readsConditions: true,
    handle: async (exchange: Exchange, grant: Grant) => {
      await resolveCondition(exchange, grant);
      await route.handle(exchange, grant);
    },
  };
}
