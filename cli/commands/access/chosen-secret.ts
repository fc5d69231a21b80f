/** Reads the secret that a user chose for a key. It is never an argument, which other users of the machine can read. */

import { addAbortSignal } from "node:stream";
import { text } from "node:stream/consumers";
import { readTextFile } from "../../../node/config/settings-file.ts";
import { CommandError } from "../../errors/command-error.ts";
import type { Session } from "../../session.ts";

/**
 * Reads the secret from a file or, for `-`, from standard input, with a prompt if that is a terminal. The line break and
 * spaces around it are dropped.
 * @throws {CommandError} `usage` if the file cannot be read
 */
export async function readChosenSecret({ output, signal }: Session, file: string): Promise<string> {
  const { texts } = output;
  if (file === "-" && process.stdin.isTTY) {
    const { password } = await texts.prompts();
    return (await password({ message: texts.questions.keySecret, mask: true }, { signal })).trim();
  }
  if (file === "-") return (await text(addAbortSignal(signal, process.stdin))).trim();
  try {
    return readTextFile(file).trim();
  } catch (error) {
    throw new CommandError("usage", (error as Error).message);
  }
}
