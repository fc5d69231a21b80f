/**
 * Builds the `RequestContext` that the service layer needs for a write from an HTTP request: the grant, the idempotency
 * key and the state of the connection.
 */

import type { FileName } from "../catalog/model/names.ts";
import type { Grant } from "../service/request/grant.ts";
import { RequestIdempotency, type RequestIdentity } from "../service/request/idempotency.ts";
import type { RequestContext } from "../service/types.ts";
import type { ApiResponse, Exchange } from "./exchange.ts";
import { conditionHeaders } from "./headers/conditions.ts";
import { idempotencyKeyOf } from "./headers/idempotency-key.ts";

/** Lets the service check for unread request bytes, and detect that the client has disconnected. */
export function connectionStateOf(
  response: ApiResponse,
): Required<Pick<RequestContext, "isAborted" | "onAbort" | "hasUnreadBytes">> {
  return {
    hasUnreadBytes: () => response.req.readableLength > 0,
    isAborted: () => response.destroyed,
    onAbort: (listener) => {
      response.once("close", listener);
      if (response.destroyed) queueMicrotask(listener); // `close` was emitted already
      return () => void response.off("close", listener);
    },
  };
}

/**
 * Serializes the conditional headers as the client sent them, before a date condition is rewritten to the current
 * file's ETag.
 */
function conditionsOf(request: Exchange["request"]): string {
  // `headersDistinct` is built from all fields on first use, and most requests have no condition.
  const valuesOf = (name: string) => (request.headers[name] === undefined ? undefined : request.headersDistinct[name]);
  return JSON.stringify(conditionHeaders.map(valuesOf));
}

/** Returns the context of a request that changes one file. @throws {DepositoError} `invalid-header` */
export function requestContextOf(
  { request, response }: Exchange,
  grant: Grant,
  {
    fingerprint = "",
    ...identity
  }: {
    readonly name: FileName;
    readonly operation: RequestIdentity["operation"];
    readonly fingerprint?: string | undefined;
  },
): RequestContext {
  const key = idempotencyKeyOf(request);
  return {
    ...connectionStateOf(response),
    idempotency:
      key === undefined
        ? undefined
        : new RequestIdempotency({ ...identity, grant, key, fingerprint: conditionsOf(request) + fingerprint }),
    grant,
  };
}
