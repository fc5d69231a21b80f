import { lstatSync } from "node:fs";
import { join } from "node:path";
import { realPathOf } from "../download-target.ts";

/** Whether a place below a folder is a link, or lies behind one. The folder itself may be a link: the user named it. */
export function hasLinkOnTheWay(folder: string, place: string): boolean {
  let path = realPathOf(folder) ?? folder;
  for (const part of place.split("/")) {
    path = join(path, part);
    const facts = lstatSync(path, { throwIfNoEntry: false });
    if (facts?.isDirectory() !== true) return facts?.isSymbolicLink() === true;
  }
  return false;
}
