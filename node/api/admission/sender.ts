/** Describes who sent a request, for the limit on guesses at chosen secrets. */

import type { Request } from "express";
import type { Sender } from "../../service/access/guess-limit.ts";
import { clientAddressOf } from "./attempt-limit.ts";

/** Credentials outside the Authorization header are those of a presigned URL or form. */
export function senderOf(request: Request): Sender {
  const { headers, socket } = request;
  return {
    address: clientAddressOf(request),
    userAgent: headers["user-agent"] ?? "",
    connection: socket,
    isDelegated: headers.authorization === undefined,
  };
}
