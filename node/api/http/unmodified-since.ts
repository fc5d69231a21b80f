import { modifiedAtOf } from "../../catalog/model/record-updates.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import type { Grant } from "../../service/request/grant.ts";
import { type Exchange, fileNameOf } from "../exchange.ts";
import { resolveUnmodifiedSince } from "../headers/conditions.ts";
import type { ApiOptions } from "../options.ts";
import type { Route } from "./route.ts";

/** The field's description in the OpenAPI document. */
export const unmodifiedSinceDescription = "An HTTP date, such as Last-Modified: only if the file is no newer";

/** The same route, which also honours `If-Unmodified-Since`. */
export function withUnmodifiedSince(
  options: Pick<ApiOptions, "service" | "clock">,
  route: Route,
  tagOf: (record: FileRecord) => string,
): Route {
  const prefix = route.path.slice(0, -"{name}".length);
  // A record changes with every edit, a file only with what its readers get.
  const changedMs = (record: FileRecord) => (prefix === "/v1/records/" ? record.updatedAt : modifiedAtOf(record));
  const resolveCondition = async (exchange: Exchange, grant: Grant): Promise<void> => {
    const { request } = exchange;
    const mayBeRetry = request.headers["idempotency-key"] !== undefined;
    const file = { grant, name: fileNameOf(exchange, prefix), tagOf, changedMs, mayBeRetry };
    Object.assign(request.headers, await resolveUnmodifiedSince(options, request.headers, file));
  };
  if ("handleAhead" in route)
    return {
      ...route,
      readsConditions: true,
      handleAhead: async (exchange, ahead) => {
        if (exchange.request.headers["if-unmodified-since"] !== undefined) {
          await ahead.confirm();
          await resolveCondition(exchange, ahead.grant);
        }
        await route.handleAhead(exchange, ahead);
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
