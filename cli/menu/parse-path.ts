import { existsSync } from "node:fs";
import { homeFolder } from "../profile/app-folders.ts";

/** A path as it was typed or dropped on a terminal: with `~`, in quotes, or with backslashes as a shell wants them. */
export function parseTypedPath(text: string): string {
  const [, , quoted] = /^(['"])(.*)\1$/.exec(text.trim()) ?? [];
  const path = (quoted ?? text.trim()).replace(/^~(?=$|\/)/, homeFolder());
  return quoted !== undefined || existsSync(path) ? path : path.replaceAll(/\\(.)/g, "$1");
}
