/**
 * Runs a shell command and streams its standard output as the source of a deposit. If the command fails, the stream
 * fails, so that truncated output is never stored.
 */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { CommandError } from "../errors/command-error.ts";

/**
 * Yields the command's standard output.
 * @throws {CommandError} `failed` at the end, if the command or any stage of a pipeline in it failed
 */
export async function* streamShellOutput(command: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  const shell = ["/bin/bash", "/usr/bin/bash"].find((path) => existsSync(path)) ?? true;
  const isWindows = process.platform === "win32";
  // A shell without `pipefail` would exit with an error, so try the option in a subshell first.
  const script = isWindows ? command : `(set -o pipefail) 2>/dev/null && set -o pipefail\n${command}`;
  const child = spawn(script, { shell, stdio: ["inherit", "pipe", "inherit"], signal });
  const exited = once(child, "close") as Promise<[number | null, string | null]>;
  exited.catch(() => undefined); // rethrown below, unless the consumer has stopped reading
  try {
    yield* child.stdout as AsyncIterable<Uint8Array>;
    const [code, killedBy] = await exited;
    if (code !== 0)
      throw new CommandError("failed", `${command} exited with ${code ?? killedBy}, so nothing was deposited`);
  } finally {
    child.kill();
  }
}
