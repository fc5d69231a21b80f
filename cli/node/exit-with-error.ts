/**
 * Handles a fatal error of `deposito serve` and the other node commands: prints it and exits with the matching code.
 */

import { DepositoError, hasCode } from "../../node/base/errors.ts";
import { exitCodes } from "../../node/process/exit-codes.ts";
import { forceExit } from "../../node/process/force-exit.ts";
import { CommandError } from "../errors/command-error.ts";
import { describeError } from "../errors/describe-error.ts";
import { sanitize } from "../output/terminal-text.ts";

/** Prints the error to standard error and exits the process. */
export function exitWithError(error: unknown): never {
  const [first, ...more] = linesOf(error);
  process.stderr.write(`${sanitize([`deposito: ${first}`, ...more], process.stderr)}\n`);
  if (error instanceof CommandError) forceExit(exitCodes[error.exitReason].code);
  forceExit(hasCode(error, "not-a-member") ? exitCodes.removed.code : exitCodes.failed.code);
}

function linesOf(error: unknown): readonly string[] {
  if (error instanceof CommandError) return error.hint === undefined ? error.lines : [...error.lines, error.hint];
  return error instanceof DepositoError ? [error.message] : describeError(error);
}
