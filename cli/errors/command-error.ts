/** The error that a CLI command throws for an expected failure. It carries the exit reason and a hint for the user. */

import type { ExitReason } from "../../node/process/exit-codes.ts";

/** A failure that the CLI itself detects, as opposed to an error response from a node. */
export class CommandError extends Error {
  readonly exitReason: ExitReason;
  /** The lines of the message. */
  readonly lines: readonly string[];
  /** What the user can do about the failure. */
  readonly hint: string | undefined;

  constructor(exitReason: ExitReason, message: string | readonly string[], hint?: string) {
    const lines = [message].flat();
    super(lines.join("\n"));
    this.lines = lines;
    this.exitReason = exitReason;
    this.hint = hint;
  }
}
