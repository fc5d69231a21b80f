import { statSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { CommandError } from "../errors/command-error.ts";
import { shellQuote } from "../output/shell-quote.ts";
import type { Session } from "../session.ts";
import type { Destination } from "./retrieve-file.ts";

/**
 * Of names that come in the order of their bytes, the few that have to be compared with others before files are written under
 * them: the first, and each file whose name is a folder of another one, with the first file in there.
 */
export class ConflictCandidates {
  readonly names = new Set<string>();
  /** Files that the present name begins with; it may still be in a folder of their name. */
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

/** Reports files that would replace each other here, or that lie where others need a folder; the places of these. */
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
        ? `${first} and ${others.join(", ")} would both be ${relative("", absolutePath)}`
        : `${first} would be a file where ${inside} needs a folder`;
    const hint = `retrieve it by itself: deposito get ${shellQuote(first)} --output ANOTHER-NAME`;
    session.fail(new CommandError("conflict", reason, hint));
  }
  return conflicts;
}

/** Whether something at a path can be replaced; false for a device, which keeps nothing. */
function isFileOrMissing(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() !== false;
}
