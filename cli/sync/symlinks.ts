/**
 * Detects symbolic links in a local path, so that `deposito sync` does not delete files that are reached through a
 * link.
 */

import { lstatSync } from "node:fs";
import { join } from "node:path";
import { realPathOf } from "../download/download-target.ts";

/**
 * Whether `relativePath` or one of its parents is a symbolic link. `folder` itself may be a link, because the user
 * named it.
 */
export function crossesSymlink(folder: string, relativePath: string): boolean {
  let path = realPathOf(folder) ?? folder;
  for (const part of relativePath.split("/")) {
    path = join(path, part);
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats?.isDirectory() !== true) return stats?.isSymbolicLink() === true;
  }
  return false;
}
