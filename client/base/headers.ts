import { DepositoProblem } from "../errors.ts";

const invalidTokenProblem = {
  slug: "unauthenticated",
  status: 401,
  title: "Credentials are missing or wrong",
  detail: "the admin token has characters that none can have: only printable ASCII",
};

/** HTTP Basic credentials of a client (RFC 7617). */
export function basic(clientId: string, secret: string): string {
  return `Basic ${base64(new TextEncoder().encode(`${clientId}:${secret}`))}`;
}

/** The operators' token (RFC 6750). @throws {DepositoProblem} `unauthenticated` for one that no header field can have, such as one with curly quotes */
export function bearer(token: string): string {
  if (/[^ -~]/.test(token)) throw new DepositoProblem(invalidTokenProblem);
  return `Bearer ${token}`;
}

export function base64(bytes: Uint8Array): string {
  return btoa(String.fromCharCode(...bytes));
}

/** A `Range` field; `end` is exclusive. @throws {RangeError} for one that no file has: nodes answer such with the whole file. */
export function rangeHeader({ start, end }: { readonly start: number; readonly end?: number | undefined }): string {
  const isPossible = Number.isSafeInteger(start) && start >= 0 && (end === undefined || end > start);
  if (!isPossible || (end !== undefined && !Number.isSafeInteger(end)))
    throw new RangeError(
      `range: ${start} to ${end} is none; start is from 0, and end, which is exclusive, lies after it`,
    );
  return `bytes=${start}-${end === undefined ? "" : end - 1}`;
}
