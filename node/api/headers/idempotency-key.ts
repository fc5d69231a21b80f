/** Parses and documents the `Idempotency-Key` request header, which lets a client retry a write safely on any node. */

import type { IncomingMessage } from "node:http";
import { DepositoError } from "../../base/errors.ts";

const maxLength = 255;

/** The header's description in the OpenAPI document. */
export const idempotencyKeyDescription =
  "1 to 255 visible ASCII characters, quoted or not, such as a UUID. Use a new key for each request and the same key for its retries, on any node: the request then takes effect only once, whatever happened in between";

/** The header's description for requests whose response contains credentials. */
export const randomKeyDescription =
  "A random UUID (version 4), which must be kept secret: a retry with the same key, on any node, returns the same secret. Keys of any other form have no effect here";

/** Returns the request's idempotency key, if any. @throws {DepositoError} `invalid-header` */
export function idempotencyKeyOf({ headers }: Pick<IncomingMessage, "headers">): string | undefined {
  return parseIdempotencyKey(headers["idempotency-key"]);
}

/**
 * Parses an `Idempotency-Key` header (draft-ietf-httpapi-idempotency-key-header) and strips its quotes. Returns
 * undefined if the header is absent. Only the length is checked, because clients send keys in many forms.
 * @throws {DepositoError} `invalid-header`
 */
export function parseIdempotencyKey(value: string | readonly string[] | undefined): string | undefined {
  if (value === undefined) return undefined;
  const text = String(value).trim();
  const key = /^"(.*)"$/.exec(text)?.[1] ?? text;
  if (key.length >= 1 && key.length <= maxLength) return key;
  throw new DepositoError("invalid-header", `Idempotency-Key must have 1 to ${maxLength} characters; use a UUID`);
}
