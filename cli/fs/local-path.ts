import { posix, win32 } from "node:path";
import { CommandError } from "../errors/command-error.ts";

/**
 * What Windows takes for something else, or does not take: `\` and `:` lead elsewhere, dots and blanks at an end go, and some names are
 * those of devices, whatever ending they have.
 */
const invalidOnWindows =
  /[<>:"|?*\\\0-\x1f]|[. ](\/|$)|(^|\/)(con|prn|aux|nul|conin\$|conout\$|(com|lpt)[0-9¹²³]) *(\.[^/]*)?(\/|$)/i;

/**
 * The path of a file of the cluster below a folder here, from `relativePath`, the end of its `name` behind that of the folder.
 * @throws {CommandError} where there can be none of this name: it would lie elsewhere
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
    `${name} can be no file's name here`,
    "deposito mv gives it another one, and deposito get --output another place",
  );
}
