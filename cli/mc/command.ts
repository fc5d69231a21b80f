/** What a command of `mc` declares and receives. */

import type { ParseArgsOptionsConfig } from "node:util";

export interface Call {
  /** As many as the command's `usage` allows. */
  readonly operands: readonly string[];
  /** The folder of the alias file. */
  readonly configDir: string;
  readonly isSet: (flag: string) => boolean;
  readonly valueOf: (flag: string) => string | undefined;
  /** Prints the lines, or with `--json` the fields. */
  readonly print: (lines: string | readonly string[], fields?: object) => void;
  /** Prints to standard error, and leaves the exit code. */
  readonly warn: (message: string) => void;
  /** Prints the summary and the error and sets the exit code, for a command that goes on with its next operand. */
  readonly fail: (error: unknown, summary?: string) => void;
}

export interface McCommand {
  /** The operands: `NAME` is required, `[NAME]` is optional, and `NAME...` may be repeated. */
  readonly usage: string;
  readonly flags?: ParseArgsOptionsConfig;
  readonly run: (call: Call) => Promise<void> | void;
}

/** Keyed by the command's words, such as `admin user add`. */
export type McCommands = Readonly<Record<string, McCommand>>;

/** An expected failure. */
export class McError extends Error {
  /** The code of the server's error, such as `NoSuchBucket`. */
  readonly code: string | undefined;

  constructor(message: string, code?: string) {
    super(message);
    this.code = code;
  }
}

/** Returns a handler for `catch` that takes the server's errors with these codes for success. */
export function ignoring(...codes: readonly string[]): (error: unknown) => undefined {
  return (error) => {
    if (!(error instanceof McError && codes.some((code) => code === error.code))) throw error;
  };
}
