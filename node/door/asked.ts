import type { FileName } from "../catalog/names.ts";
import type { Grant } from "../depot/grant.ts";
import { type RepeatedRequest, RequestCommands } from "../depot/request-commands.ts";
import type { Asked } from "../depot/types.ts";
import { conditionFields } from "./conditions.ts";
import type { Exchange, Reply } from "./exchange.ts";
import { keyOf } from "./headers/idempotency-key.ts";

/** Whether the client of a request has sent more than was read, and whether and when it leaves. */
export function clientOf(response: Reply): Required<Pick<Asked, "hasLeft" | "whenLeft" | "hasSent">> {
  return {
    hasSent: () => response.req.readableLength > 0,
    hasLeft: () => response.destroyed,
    whenLeft: (told) => {
      response.once("close", told);
      if (response.destroyed) queueMicrotask(told); // `close` was emitted already
      return () => void response.off("close", told);
    },
  };
}

/** As they were sent: a date is made a tag of the present file before the request is carried out. */
function conditionsOf(request: Exchange["request"]): string {
  // `headersDistinct` is built from all fields on first use, and most requests have no condition.
  const sent = (name: string) => (request.headers[name] === undefined ? undefined : request.headersDistinct[name]);
  return JSON.stringify(conditionFields.map(sent));
}

/** The terms that every change of a file has, by its request. @throws {DepositoError} `invalid-header` */
export function askedBy(
  { request, response }: Exchange,
  grant: Grant,
  {
    said = "",
    ...of
  }: { readonly name: FileName; readonly verb: RepeatedRequest["verb"]; readonly said?: string | undefined },
): Asked {
  const key = keyOf(request);
  return {
    ...clientOf(response),
    commands:
      key === undefined ? undefined : new RequestCommands({ ...of, grant, key, said: conditionsOf(request) + said }),
    grant,
  };
}
