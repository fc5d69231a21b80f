import { lstatSync } from "node:fs";
import { join } from "node:path";

/** The first link between a folder and a place below it, which may be one itself. */
export function linkOnTheWay(folder: string, place: string): string | undefined {
  let path = folder;
  for (const part of place.split("/")) {
    path = join(path, part);
    const facts = lstatSync(path, { throwIfNoEntry: false });
    if (facts?.isSymbolicLink() === true) return path;
    if (facts?.isDirectory() !== true) return undefined;
  }
  return undefined;
}
