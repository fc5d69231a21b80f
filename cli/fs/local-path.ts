/**
 * Converts the name of a file in the cluster to a safe relative path for a download. Refuses names that would escape
 * the target folder or are invalid on Windows.
 */

import { posix, win32 } from "node:path";
import { CommandError } from "../errors/command-error.ts";

/**
 * Matches names that Windows rejects or reinterprets: `\` and `:` change the path, trailing dots and spaces are
 * dropped, and some names denote devices whatever their extension.
 */
const invalidOnWindows =
  /[<>:"|?*\\\0-\x1f]|[. ](\/|$)|(^|\/)(con|prn|aux|nul|conin\$|conout\$|(com|lpt)[0-9¹²³]) *(\.[^/]*)?(\/|$)/i;

/**
 * Returns the path of a remote file relative to the local target folder. `relativePath` is the part of `name` after the
 * remote folder.
 * @throws {CommandError} if the name is not a valid path inside the folder
 */
export function localPath(name: string, relativePath: string, platform: NodeJS.Platform = process.platform): string {
  const isWindows = platform === "win32";
  const path = posix.join(".", relativePath);
  const escapes = path === "." || path === ".." || path.startsWith("../") || path.startsWith("/");
  if (escapes || (isWindows && invalidOnWindows.test(relativePath))) throw invalidLocalNameError(name);
  return isWindows ? win32.normalize(path) : path;
}

export function invalidLocalNameError(name: string): CommandError {
  return new CommandError(
    "failed",
    `${name} is not a valid local file name`,
    "rename it with deposito mv, or choose a path with deposito get --output",
  );
}
