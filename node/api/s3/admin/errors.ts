/** The errors of MinIO's admin API, which are JSON. Programs branch on some of their codes. */

import { DepositoError } from "../../../base/errors.ts";
import type { Exchange } from "../../exchange.ts";
import { sendJson } from "../../response.ts";
import { toS3Error } from "../errors.ts";

const statusByCode = {
  XMinioAdminGroupNotEmpty: 400,
  XMinioAdminInvalidArgument: 400,
  XMinioAdminNoSuchGroup: 404,
  XMinioAdminNoSuchPolicy: 404,
  XMinioAdminNoSuchUser: 404,
  XMinioAdminPolicyChangeAlreadyApplied: 400,
  XMinioAdminVersionMismatch: 426,
  XMinioIAMPolicyInUse: 400,
  XMinioInvalidIAMCredentials: 404,
  XMinioMalformedIAMPolicy: 400,
} as const;

export class AdminError extends Error {
  override readonly name = "AdminError";
  readonly code: keyof typeof statusByCode;

  constructor(code: keyof typeof statusByCode, message: string) {
    super(message);
    this.code = code;
  }

  get status(): number {
    return statusByCode[this.code];
  }
}

export function invalidArgument(message: string): AdminError {
  return new AdminError("XMinioAdminInvalidArgument", message);
}

/** Responds to an expected failure. Returns false for any other error, and sends nothing then. */
export function sendAdminError(exchange: Exchange, error: unknown): boolean {
  const failure = error instanceof AdminError ? error : (fromService(error) ?? toS3Error(error));
  const { response, target } = exchange;
  if (failure === undefined || response.headersSent) return false;
  const { code: Code, message: Message, status } = failure;
  sendJson(exchange, status, { Code, Message, Resource: target.path, RequestId: response.locals.requestId });
  return true;
}

/** For the codes that S3 would take to be about a bucket or an object. */
function fromService(error: unknown): AdminError | undefined {
  if (!(error instanceof DepositoError)) return undefined;
  const { code, message } = error;
  if (code === "key-not-found") return new AdminError("XMinioAdminNoSuchUser", message);
  const isInvalid = code === "name-taken" || code === "precondition-failed" || code === "invalid-body";
  return isInvalid ? invalidArgument(message) : undefined;
}
