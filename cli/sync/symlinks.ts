import { lstatSync } from "node:fs";
import { join } from "node:path";
import { realPathOf } from "../download/download-target.ts";

/** Whether a place below a folder is a link, or lies behind one. The folder itself may be a link: the user named it. */
export function crossesSymlink(folder: string, relativePath: string): boolean {
  let path = realPathOf(folder) ?? folder;
  for (const part of relativePath.split("/")) {
    path = join(path, part);
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats?.isDirectory() !== true) return stats?.isSymbolicLink() === true;
  }
  return false;
}
