/** Formats local errors for the terminal, and distinguishes operating system errors from bugs. */

/**
 * Returns the lines that describe a local error. The stack trace of a bug is shown only with
 * `DEPOSITO_LOG_LEVEL=debug`.
 */
export function describeError(error: unknown): readonly string[] {
  if (!(error instanceof Error)) return [String(error)];
  if (isSystemError(error)) return [error.message];
  const isDebug = process.env["DEPOSITO_LOG_LEVEL"] === "debug";
  if (isDebug) return (error.stack ?? String(error)).split("\n");
  return [`${String(error)} (this is a bug in deposito; set DEPOSITO_LOG_LEVEL=debug for the stack trace)`];
}

/** Whether a system call failed. Any other unexpected error is a bug. */
export function isSystemError(error: unknown): error is NodeJS.ErrnoException {
  return error instanceof Error && "syscall" in error;
}
