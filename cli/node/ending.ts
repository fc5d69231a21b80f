import { DepositoError, hasCode } from "../../node/base/errors.ts";
import { forceExit } from "../end-at-once.ts";
import { exitCodes } from "../exit-codes.ts";
import { describeError } from "../reason.ts";
import { sanitize } from "../shown-text.ts";

/** Ends the process; one line on standard error says why, and what can be done. */
export function exitWithError(error: unknown): never {
  const [first, ...more] = error instanceof DepositoError ? [error.message] : describeError(error);
  process.stderr.write(`${sanitize([`deposito: ${first}`, ...more], process.stderr)}\n`);
  forceExit(hasCode(error, "not-a-member") ? exitCodes.removed.code : exitCodes.failed.code);
}
