/** The default CORS headers of the S3 API, which apply unless a bucket has its own CORS rules. */

import type { IncomingMessage } from "node:http";
import { matchesWildcard } from "../../../base/wildcard.ts";
import type { ApiResponse } from "../../exchange.ts";
import { varyBy } from "../../response.ts";

/**
 * Allows the origins in `allowed`, by default all. That is safe because access requires a signature, which browsers never add automatically, so a
 * foreign page cannot act on a user's behalf.
 */
export function setCorsHeaders(
  { headers }: IncomingMessage,
  response: ApiResponse,
  allowed: readonly string[] = ["*"],
): void {
  // Without Vary, a response cached for an <img> would lack the CORS headers when a script requests the URL later.
  const { origin } = headers;
  const allowsAll = allowed.includes("*");
  if (origin === undefined || !allowsAll) varyBy(response, "Origin");
  if (origin === undefined || !allowed.some((pattern) => matchesWildcard(pattern, origin))) return;
  response.setHeader("Access-Control-Allow-Origin", allowsAll ? "*" : origin);
  response.setHeader("Access-Control-Expose-Headers", "*, ETag, x-amz-request-id, x-amz-version-id");
}

/** Whether the request is a CORS preflight. Preflights are never signed. */
export function isPreflight({ method, headers }: IncomingMessage): boolean {
  return method === "OPTIONS" && headers.origin !== undefined && headers["access-control-request-method"] !== undefined;
}

export function preflightHeaders({ headers }: IncomingMessage): Readonly<Record<string, string>> {
  return {
    "Access-Control-Allow-Methods": "GET, HEAD, PUT, POST, DELETE",
    "Access-Control-Allow-Headers": String(headers["access-control-request-headers"] ?? "*"),
    "Access-Control-Max-Age": "3600",
  };
}
