/** Tells the requests of anonymous readers from signed ones. */

import type { Exchange } from "../../exchange.ts";

/** Whether a request carries no signature of any kind. */
export function isUnsigned({ request, target }: Pick<Exchange, "request" | "target">): boolean {
  if (request.headers.authorization !== undefined) return false;
  const query = new URLSearchParams(target.query);
  const hasVersion2 = query.has("Signature") && query.has("AWSAccessKeyId");
  return !hasVersion2 && !query.has("X-Amz-Algorithm") && !query.has("X-Amz-Signature");
}
