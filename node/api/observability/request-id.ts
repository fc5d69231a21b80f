/** Assigns each request the id that appears in its `X-Request-Id` response header, its errors and the logs. */

import type { IncomingMessage } from "node:http";
import { v4 } from "@lukeed/uuid/secure";

const valid = /^[A-Za-z0-9._~:+/=-]{1,128}$/;

/** Returns the client's `X-Request-Id` if it is a plain token of at most 128 characters, otherwise a new UUID. */
export function requestIdFor({ headers }: IncomingMessage): string {
  const given = headers["x-request-id"];
  return typeof given === "string" && valid.test(given) ? given : newRequestId();
}

export function newRequestId(): string {
  return v4();
}
