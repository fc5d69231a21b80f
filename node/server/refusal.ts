/** The error with which `deposito server` refuses its flags, its environment or its directory. */

import { DepositoError } from "../base/errors.ts";

/** `message` names the cause and the next step, and never contains a secret. */
export function refusal(message: string, cause?: unknown): DepositoError {
  return new DepositoError("config-invalid", message, { cause });
}
