import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { CommandError } from "../errors/command-error.ts";

/**
 * What a command of the shell writes. At its end it fails unless the command has ended well, and each part of a pipe in it: what came until
 * then is not all.
 * @throws {CommandError} `failed`
 */
export async function* streamShellOutput(command: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  const shell = ["/bin/bash", "/usr/bin/bash"].find((path) => existsSync(path)) ?? true;
  const isWindows = process.platform === "win32";
  // A shell that does not know this option would end with an error, so it is tried in another one.
  const script = isWindows ? command : `(set -o pipefail) 2>/dev/null && set -o pipefail\n${command}`;
  const child = spawn(script, { shell, stdio: ["inherit", "pipe", "inherit"], signal });
  const exited = once(child, "close") as Promise<[number | null, string | null]>;
  exited.catch(() => undefined); // it is thrown below, or the reader has left
  try {
    yield* child.stdout as AsyncIterable<Uint8Array>;
    const [code, killedBy] = await exited;
    if (code !== 0)
      throw new CommandError("failed", `${command} ended with ${code ?? killedBy}, so nothing was deposited`);
  } finally {
    child.kill();
  }
}
