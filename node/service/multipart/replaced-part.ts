/** The error for a part that got other bytes after a completion had listed it. */

import { DepositoError } from "../../base/errors.ts";

export class ReplacedPartError extends DepositoError {
  constructor(message: string) {
    super("digest-mismatch", message);
  }
}
