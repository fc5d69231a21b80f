/**
 * Classifies request errors for the retry logic: is the error transient or permanent, and may the request have taken
 * effect?
 */

import { DepositoProblem, isUnexpected } from "../errors.ts";

/** Node's error codes for a connection that was never established. Browsers report no codes. */
const unsentCodes = new Set([
  "ECONNREFUSED",
  "EHOSTUNREACH",
  "ENETUNREACH",
  "ENOTFOUND",
  "EAI_AGAIN",
  "UND_ERR_CONNECT_TIMEOUT",
]);

/** Node's error codes for a server whose certificate is invalid or that does not speak TLS. Retrying does not help. */
const tlsErrorCodes =
  /^(CERT_|ERR_TLS_CERT_|UNABLE_TO_|DEPTH_ZERO_|SELF_SIGNED_|ERR_SSL_(WRONG_VERSION|PACKET_LENGTH))/;

/** A request got no response, or an incomplete one. */
class NetworkError extends Error {
  readonly isUnsent: boolean;

  constructor(message: string, isUnsent: boolean, cause: unknown) {
    super(message, { cause });
    this.isUnsent = isUnsent;
  }
}

/** Wraps a transport failure in an error that names the underlying cause of "fetch failed", or the abort reason. */
export function networkError(thrown: unknown, signal?: AbortSignal): Error {
  const error = signal?.aborted === true ? (signal.reason as unknown) : thrown;
  const { cause } = error instanceof Error ? error : { cause: undefined };
  const { code, message, syscall } = { ...readError(error), ...readError(cause) };
  // An established connection can fail with some of the same codes when the network goes down.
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

/** Whether the requested change may have been applied despite this error. */
export function isOutcomeUnknown(error: Error): boolean {
  if (isUnexpected(error)) return true;
  if (error instanceof DepositoProblem) return error.status >= 500 && error.slug !== "not-enough-nodes";
  return !(error instanceof NetworkError && error.isUnsent);
}

/** Whether the server failed to prove its identity by TLS. */
export function isTlsError(error: Error): boolean {
  return error instanceof NetworkError && tlsErrorCodes.test(error.message);
}

/** Whether a retry would fail in the same way, on any node and at any time. */
export function isPermanent(error: Error): error is DepositoProblem {
  return error instanceof DepositoProblem && !isUnexpected(error) && !isTransient(error);
}

/** Whether a later retry on the same server may succeed. */
export function isTransient({ retryAfterSeconds, status }: DepositoProblem): boolean {
  // Traefik ends a slow request with 499. Cloudflare has 520 to 530 for a server or a tunnel that fails.
  const isOfProxy = status === 499 || (status >= 520 && status <= 530);
  return retryAfterSeconds !== undefined || isOfProxy || [408, 500, 502, 503, 504].includes(status);
}

/** Whether a proxy has ended the request, or cannot reach its node for now. */
export function isProxyFailure(error: unknown): boolean {
  return error instanceof Error && isUnexpected(error) && isTransient(error);
}

/** Whether a proxy has refused the size of the request. */
export function isSizeRefusal(error: Error): boolean {
  return isUnexpected(error) && error.status === 413;
}
