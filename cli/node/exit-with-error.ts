/**
 * Handles a fatal error of `deposito serve` and the other node commands: prints it and exits with the matching code.
 */

import { DepositoError, hasCode } from "../../node/base/errors.ts";
import { describeError } from "../errors/describe-error.ts";
import { exitCodes } from "../errors/exit-codes.ts";
import { sanitize } from "../output/terminal-text.ts";
import { forceExit } from "../process/force-exit.ts";

/** Prints the error to standard error and exits the process. */
export function exitWithError(error: unknown): never {
  const [first, ...more] = error instanceof DepositoError ? [error.message] : describeError(error);
  process.stderr.write(`${sanitize([`deposito: ${first}`, ...more], process.stderr)}\n`);
  forceExit(hasCode(error, "not-a-member") ? exitCodes.removed.code : exitCodes.failed.code);
}
