/** Completes an access key and a secret key from standard input, where scripts pass them to keep them out of `ps`. */

import { buffer } from "node:stream/consumers";
import { readTextFile } from "../../node/config/settings-file.ts";
import { McError } from "./command.ts";

/** A key that is missing there too is empty. */
export async function readKeys(given: readonly string[]): Promise<{ accessKey: string; secretKey: string }> {
  const isComplete = given.length >= 2;
  if (!isComplete && process.stdin.isTTY)
    throw new McError("give the access key and the secret key as arguments, or pipe them in, one on each line");
  const [accessKey = "", secretKey = ""] = isComplete
    ? given
    : [...given, ...readTextFile("standard input", await buffer(process.stdin)).split(/\r?\n/)];
  return { accessKey, secretKey };
}
