import type { IncomingMessage } from "node:http";
import { DepositoError } from "../../base/errors.ts";

const maxLength = 255;

/** The field's description in the OpenAPI document. */
export const idempotencyKeyDescription =
  "1 to 255 visible ASCII characters, in quotes or not, as a UUID; new for each request and the same when it is sent again, to any node: then it counts once, whatever came in between";

/** The same for requests that are answered with credentials. */
export const randomKeyDescription =
  "A random UUID (version 4), to be kept like a secret: sent again with the same one, to any node, the request is answered with the same secret. Other keys have no effect here";

/** The key of a request. @throws {DepositoError} `invalid-header` */
export function idempotencyKeyOf({ headers }: Pick<IncomingMessage, "headers">): string | undefined {
  return parseIdempotencyKey(headers["idempotency-key"]);
}

/**
 * The key of an `Idempotency-Key` field (draft-ietf-httpapi-idempotency-key-header), without its quotes; undefined when there is no field.
 * Only its length is checked, because programs send keys of many forms.
 * @throws {DepositoError} `invalid-header`
 */
export function parseIdempotencyKey(value: string | readonly string[] | undefined): string | undefined {
  if (value === undefined) return undefined;
  const text = String(value).trim();
  const key = /^"(.*)"$/.exec(text)?.[1] ?? text;
  if (key.length >= 1 && key.length <= maxLength) return key;
  throw new DepositoError("invalid-header", `Idempotency-Key must have 1 to ${maxLength} characters, as a UUID has`);
}
