import { DepositoProblem, isUnexpected } from "../errors.ts";

/** Codes of Node and its `fetch` for connections that were never made; browsers have none. */
const unsentCodes = new Set([
  "ECONNREFUSED",
  "EHOSTUNREACH",
  "ENETUNREACH",
  "ENOTFOUND",
  "EAI_AGAIN",
  "UND_ERR_CONNECT_TIMEOUT",
]);

/** Codes of Node for a server that cannot prove its name, or speaks no TLS: asking again changes nothing. */
const tlsErrorCodes =
  /^(CERT_|ERR_TLS_CERT_|UNABLE_TO_|DEPTH_ZERO_|SELF_SIGNED_|ERR_SSL_(WRONG_VERSION|PACKET_LENGTH))/;

/** A request that got no answer, or a broken one. */
class NetworkError extends Error {
  readonly isUnsent: boolean;

  constructor(message: string, isUnsent: boolean, cause: unknown) {
    super(message, { cause });
    this.isUnsent = isUnsent;
  }
}

/** The cause of "fetch failed", or why the request was given up. */
export function networkError(thrown: unknown, signal?: AbortSignal): Error {
  const error = signal?.aborted === true ? (signal.reason as unknown) : thrown;
  const { cause } = error instanceof Error ? error : { cause: undefined };
  const { code, message, syscall } = { ...readError(error), ...readError(cause) };
  // A connection that was made ends with some of the same codes when the network goes away.
  const wasConnected = syscall === "read" || syscall === "write";
  return new NetworkError(
    code ?? message ?? String(error),
    (unsentCodes.has(code ?? "") && !wasConnected) || tlsErrorCodes.test(code ?? ""),
    error,
  );
}

function readError(error: unknown): { readonly code?: string; readonly message?: string; readonly syscall?: unknown } {
  if (!(error instanceof Error)) return {};
  const code = "code" in error && typeof error.code === "string" ? { code: error.code } : {};
  const fields = "syscall" in error ? { ...code, syscall: error.syscall } : code;
  return error.message === "" ? fields : { ...fields, message: error.message };
}

/** Whether the requested change may have happened in spite of this error. */
export function isOutcomeUnknown(error: Error): boolean {
  if (isUnexpected(error)) return true;
  if (error instanceof DepositoProblem) return error.status >= 500 && error.slug !== "not-enough-nodes";
  return !(error instanceof NetworkError && error.isUnsent);
}

/** Whether it is about a server that did not prove to be the one that was meant. */
export function isTlsError(error: Error): boolean {
  return error instanceof NetworkError && tlsErrorCodes.test(error.message);
}

/** Whether every node, now and later, would answer the same request in the same way. */
export function isPermanent(error: Error): error is DepositoProblem {
  return error instanceof DepositoProblem && !isUnexpected(error) && !isTransient(error);
}

/** Whether the same server may answer otherwise later. */
export function isTransient({ retryAfterSeconds, status }: DepositoProblem): boolean {
  return retryAfterSeconds !== undefined || [408, 500, 502, 503, 504].includes(status);
}
