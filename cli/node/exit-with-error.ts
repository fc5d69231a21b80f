/**
 * Handles a fatal error of `deposito serve` and the other node commands: prints it and exits with the matching code.
 */

import { DepositoError, hasCode } from "../../node/base/errors.ts";
import { exitCodes } from "../../node/process/exit-codes.ts";
import { forceExit } from "../../node/process/force-exit.ts";
import { CommandError } from "../errors/command-error.ts";
import { describeError } from "../errors/describe-error.ts";
import type { Failure } from "../errors/failure.ts";
import { sanitize } from "../output/terminal-text.ts";

/** Prints the error to standard error and exits the process. */
export function exitWithError(error: unknown, print: (failure: Failure) => void = printText): never {
  const failure = failureOf(error);
  print(failure);
  forceExit(exitCodes[failure.exitReason].code);
}

function failureOf(error: unknown): Failure {
  if (error instanceof CommandError) return { exitReason: error.exitReason, message: error.lines, hint: error.hint };
  return {
    exitReason: hasCode(error, "not-a-member") ? "removed" : "failed",
    message: error instanceof DepositoError ? error.message : describeError(error),
  };
}

function printText({ message, hint }: Failure): void {
  const [first, ...more] = [message, hint ?? []].flat();
  process.stderr.write(`${sanitize([`deposito: ${first}`, ...more], process.stderr)}\n`);
}
