/** Why something failed on this machine, for a person; the stack of a bug only with `DEPOSITO_LOG_LEVEL=debug`. */
export function describeError(error: unknown): readonly string[] {
  if (!(error instanceof Error)) return [String(error)];
  if (isSystemError(error)) return [error.message];
  const isDebug = process.env["DEPOSITO_LOG_LEVEL"] === "debug";
  if (isDebug) return (error.stack ?? String(error)).split("\n");
  return [`${String(error)} (a bug of this program: DEPOSITO_LOG_LEVEL=debug shows where)`];
}

/** What the operating system refused; all else that is thrown unforeseen is a bug. */
export function isSystemError(error: unknown): error is NodeJS.ErrnoException {
  return error instanceof Error && "syscall" in error;
}
