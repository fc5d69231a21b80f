import type { FileName } from "../catalog/model/names.ts";
import type { Grant } from "../service/request/grant.ts";
import { RequestIdempotency, type RequestIdentity } from "../service/request/idempotency.ts";
import type { RequestContext } from "../service/types.ts";
import type { ApiResponse, Exchange } from "./exchange.ts";
import { conditionHeaders } from "./headers/conditions.ts";
import { idempotencyKeyOf } from "./headers/idempotency-key.ts";

/** Whether the client of a request has sent more than was read, and whether and when it leaves. */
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

/** As they were sent: a date is made a tag of the present file before the request is carried out. */
function conditionsOf(request: Exchange["request"]): string {
  // `headersDistinct` is built from all fields on first use, and most requests have no condition.
  const valuesOf = (name: string) => (request.headers[name] === undefined ? undefined : request.headersDistinct[name]);
  return JSON.stringify(conditionHeaders.map(valuesOf));
}

/** The terms that every change of a file has, by its request. @throws {DepositoError} `invalid-header` */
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
