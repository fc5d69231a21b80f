/**
 * Ends the process with this code, even while a file operation hangs, on a disk that is gone or a pipe without a reader:
 * `process.exit` alone waits for it, perhaps for ever.
 */
export function forceExit(code: number): never {
  // Some systems find the libraries of Node by the environment; what is meant for this process alone is left out.
  const environment = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("NODE_")));
  // Comes after every other listener. What the system puts in the place of a process does not inherit its threads.
  process.once("exit", () => {
    try {
      process.execve?.(process.execPath, [process.execPath, "-e", `process.exit(${code})`], environment);
    } catch {
      // It cannot be replaced here, and ends as usual.
    }
  });
  process.exit(code);
}
