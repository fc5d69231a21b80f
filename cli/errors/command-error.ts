import type { ExitReason } from "./exit-codes.ts";

/** A command cannot continue for a local reason. */
export class CommandError extends Error {
  readonly exitReason: ExitReason;
  /** The message, in one line or several. */
  readonly lines: readonly string[];
  /** What to do about it. */
  readonly hint: string | undefined;

  constructor(exitReason: ExitReason, message: string | readonly string[], hint?: string) {
    const lines = [message].flat();
    super(lines.join("\n"));
    this.lines = lines;
    this.exitReason = exitReason;
    this.hint = hint;
  }
}
