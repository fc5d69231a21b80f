/** Deals with the body of a request whose route needs none. */

import type { IncomingMessage } from "node:http";
import type { Exchange } from "../exchange.ts";
import { UploadBody } from "./upload-body.ts";

export function hasBody({ headers }: Pick<IncomingMessage, "headers">): boolean {
  return headers["transfer-encoding"] !== undefined || Number(headers["content-length"] ?? 0) > 0;
}

/**
 * Reads the body and discards it. A change must wait for this: if the body breaks off or is malformed, the client gets
 * 400 and rightly assumes that nothing has happened.
 * @throws {DepositoError} `upload-timeout`, `upload-aborted`
 */
export async function skipBody({ request, response, clock }: Exchange, idleMs: number): Promise<void> {
  for await (const _ of new UploadBody({ request, response, idleMs, clock, access: response.locals.access }));
}
