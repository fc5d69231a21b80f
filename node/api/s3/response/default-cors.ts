import type { IncomingMessage } from "node:http";
import type { ApiResponse } from "../../exchange.ts";
import { varyBy } from "../../response.ts";

/**
 * Pages of every origin may ask: what lets them in is a signature, which no browser adds by itself. So there is nothing here that a foreign page
 * could do in somebody's name.
 */
export function setCorsHeaders({ headers }: IncomingMessage, response: ApiResponse): void {
  // What a picture's element got, no script could read later.
  if (headers.origin === undefined) return varyBy(response, "Origin");
  response.setHeader("Access-Control-Allow-Origin", "*");
  response.setHeader("Access-Control-Expose-Headers", "*, ETag, x-amz-request-id, x-amz-version-id");
}

/** What a browser asks before it sends a request of a page; it is never signed. */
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
