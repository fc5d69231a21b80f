/** Builds the `BatchContext` that the service layer needs for an HTTP API request that changes many files. */

import type { BatchContext } from "../../../service/batch/types.ts";
import { BatchIdempotency } from "../../../service/request/batch-idempotency.ts";
import type { Grant } from "../../../service/request/grant.ts";
import type { Exchange } from "../../exchange.ts";
import { idempotencyKeyOf } from "../../headers/idempotency-key.ts";
import { connectionStateOf } from "../../request-context.ts";

/**
 * `fingerprint` holds the parameters, other than its files, that distinguish this request from others with the same
 * idempotency key.
 * @throws {DepositoError} `invalid-header`
 */
export function batchContextOf(
  { request, response, target }: Exchange,
  grant: Grant,
  fingerprint?: unknown,
): BatchContext {
  const key = [target.path, idempotencyKeyOf(request) ?? response.locals.requestId, JSON.stringify(fingerprint)].join(
    " ",
  );
  return { ...connectionStateOf(response), grant, idempotency: new BatchIdempotency({ grant, key }) };
}
