/** Builds the values of the `Authorization` and `Range` request headers. */

import { DepositoProblem } from "../errors.ts";

const invalidTokenProblem = {
  slug: "unauthenticated",
  status: 401,
  title: "Credentials are missing or wrong",
  detail: "the admin token contains invalid characters; only printable ASCII is allowed",
};

/** HTTP Basic credentials of a client (RFC 7617). */
export function basic(clientId: string, secret: string): string {
  return `Basic ${base64(new TextEncoder().encode(`${clientId}:${secret}`))}`;
}

/**
 * Bearer credentials for the admin token (RFC 6750).
 * @throws {DepositoProblem} `unauthenticated` if the token is not valid in a header, for example because it contains
 * curly quotes.
 */
export function bearer(token: string): string {
  if (/[^ -~]/.test(token)) throw new DepositoProblem(invalidTokenProblem);
  return `Bearer ${token}`;
}

export function base64(bytes: Uint8Array): string {
  return btoa(String.fromCharCode(...bytes));
}

/**
 * Builds a `Range` header; `end` is exclusive.
 * @throws {RangeError} if the range is malformed, because a node would ignore it and return the whole file.
 */
export function rangeHeader({ start, end }: { readonly start: number; readonly end?: number | undefined }): string {
  const isPossible = Number.isSafeInteger(start) && start >= 0 && (end === undefined || end > start);
  if (!isPossible || (end !== undefined && !Number.isSafeInteger(end)))
    throw new RangeError(
      `range: ${start} to ${end} is invalid; start must be an integer from 0, and end (exclusive) a greater integer`,
    );
  return `bytes=${start}-${end === undefined ? "" : end - 1}`;
}
