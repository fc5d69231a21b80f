/**
 * Detects, before `deposito get` writes anything, files whose local paths conflict: two files with the same path, or a
 * file at a path where another file needs a folder.
 */

import { statSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { shellQuote } from "../../client/display/shell-quote.ts";
import { CommandError } from "../errors/command-error.ts";
import type { Session } from "../session.ts";
import type { Destination } from "./destination.ts";

/**
 * Collects the few names of a sorted listing that must be checked for conflicts: the first name, and each file whose
 * name is also a folder, together with the first file in that folder. Names must be added in byte order.
 */
export class ConflictCandidates {
  readonly names = new Set<string>();
  /** The file names that are prefixes of the current name. A later name may still use one of them as a folder. */
  #prefixes: string[] = [];

  add(name: string): void {
    if (this.names.size === 0) this.names.add(name);
    this.#prefixes = this.#prefixes.filter((file) => name.startsWith(file));
    const parent = this.#prefixes.find((file) => name.startsWith(`${file}/`));
    if (parent !== undefined) {
      this.names.add(parent).add(name);
      this.#prefixes = this.#prefixes.filter((file) => file !== parent);
    }
    if (!name.endsWith("/")) this.#prefixes.push(name);
  }
}

/**
 * Reports files that would overwrite each other or occupy the path of a needed folder. Returns their absolute paths.
 */
export function reportPathConflicts(session: Session, destinations: readonly Destination[]): ReadonlySet<string> {
  const files = new Map<string, Set<string>>();
  const folders = new Map<string, string>();
  for (const { name, path } of destinations) {
    if (path === undefined || !isFileOrMissing(path)) continue;
    const absolutePath = resolve(path);
    const isFolder = name.endsWith("/");
    if (!isFolder) files.set(absolutePath, (files.get(absolutePath) ?? new Set()).add(name));
    for (let folder = isFolder ? absolutePath : dirname(absolutePath); !folders.has(folder); folder = dirname(folder))
      folders.set(folder, name);
  }
  const conflicts = new Set<string>();
  for (const [absolutePath, names] of files) {
    const inside = folders.get(absolutePath);
    const [first = "", ...others] = names;
    if (inside === undefined && others.length === 0) continue;
    conflicts.add(absolutePath);
    const reason =
      others.length > 0
        ? `${first} and ${others.join(", ")} would both be saved as ${relative("", absolutePath)}`
        : `cannot save ${first} as a file: ${inside} needs a folder at that path`;
    const hint = `retrieve it separately: deposito get ${shellQuote(first)} --output ANOTHER-NAME`;
    session.fail(new CommandError("conflict", reason, hint));
  }
  return conflicts;
}

/** Whether a write to `path` could overwrite data. False for a device, which stores nothing. */
function isFileOrMissing(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() !== false;
}
