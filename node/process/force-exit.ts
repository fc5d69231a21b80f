/**
 * Exits the process even while a file operation hangs, for example on a failed disk or a pipe without a reader.
 * `process.exit` alone would wait for the operation, possibly forever.
 */

/** Exits with `code` by replacing the process with one that exits immediately. */
export function forceExit(code: number): never {
  // Keep the environment, which some systems need to find Node's libraries. Drop `NODE_*`, which is meant for this
  // process only.
  const environment = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("NODE_")));
  // This listener runs after all others. `execve` discards the threads of the process, including blocked ones.
  process.once("exit", () => {
    try {
      process.execve?.(process.execPath, [process.execPath, "-e", `process.exit(${code})`], environment);
    } catch {
      // `execve` is not possible here, so the process exits normally.
    }
  });
  process.exit(code);
}
