/** Compiles the glob patterns of `deposito sync --exclude` into a predicate on relative paths. */

import { existsSync } from "node:fs";
import { basename, dirname, join, posix, resolve } from "node:path";
import { realPathOf } from "../download/download-target.ts";
import { CommandError } from "../errors/command-error.ts";
import type { IsExcluded } from "../fs/walk-folder.ts";
import { homeFolder } from "../profile/app-folders.ts";
import type { SyncRoots } from "./sync-roots.ts";

/** What the patterns need to know about the synced folder. */
export interface PatternRoot {
  /** The folder's name, for error messages. */
  readonly name: string;
  /** Whether `path`, a leading part of a pattern that ends with `/`, refers to the synced folder itself. */
  isNamedBy(path: string): boolean;
}

const maxGlobs = 1000;

/** Only a shell's default glob syntax: `!`, `#` and parentheses are literal. `*` also matches a leading dot. */
const globOptions = {
  dot: true,
  nobrace: true,
  nocomment: true,
  noext: true,
  nonegate: true,
  normalize: true,
  platform: "linux",
} as const;

/**
 * A pattern without `/` matches a name at any depth; any other pattern matches a path from the top of the folder. A
 * trailing `/` matches only folders. An ambiguous pattern excludes the matches of all its interpretations.
 * @throws {CommandError} `usage` for a pattern that cannot match anything
 */
export async function compileExcludes(patterns: readonly string[], root: PatternRoot): Promise<IsExcluded> {
  if (patterns.length === 0) return () => false;
  const { braceExpand, Minimatch } = await import("minimatch");
  const globs = new Set<string>();
  for (const typed of patterns) {
    const pattern = process.platform === "win32" ? typed.replaceAll("\\", "/") : typed;
    const alternatives = braceExpand(pattern, { braceExpandMax: maxGlobs + 1 });
    const escapeGlob = (path: string) => path.replaceAll(/[[\]\\]/g, "\\$&"); // `[id].tsx` is a common name
    const found = pathsIn(root, pattern).map(escapeGlob);
    for (const alternative of alternatives) {
      const paths = pathsIn(root, alternative);
      if (paths.length === 0) throw matchesNothingError(alternative, root);
      found.push(...paths);
    }
    if (found.length === 0) throw matchesNothingError(typed, root);
    const expanded = new Set<string>();
    for (const glob of found.values().flatMap(expandGlobstar))
      if (expanded.add(glob).size > maxGlobs)
        throw new CommandError(
          "usage",
          `--exclude ${typed} expands to more than ${maxGlobs} patterns`,
          "use * or [0-9]",
        );
    for (const glob of expanded) for (const variant of withContents(glob)) globs.add(variant);
  }
  const matchers = Array.from(globs, (glob) => new Minimatch(glob, globOptions));
  return (relativePath) => matchers.some((matcher) => matcher.match(relativePath));
}

/**
 * Returns the pattern's interpretations relative to the folder: as written, and without the folder's own path if it
 * starts with that.
 */
function pathsIn(root: PatternRoot, pattern: string): readonly string[] {
  const isAnywhere = !pattern.replace(/\/$/, "").includes("/");
  const paths = [pattern];
  for (const { index } of pattern.matchAll(/\/(?=.)/gs))
    if (root.isNamedBy(pattern.slice(0, index + 1))) paths.push(pattern.slice(index + 1));
  return paths
    .map((path) => posix.join(".", path))
    .filter((path) => !/^\.\.?(\/|$)/.test(path))
    .map((path) => (isAnywhere ? `**/${path}` : path));
}

/** As in rsync, `**` crosses folders even inside a name (`build/**.o`), where minimatch would treat it as `*`. */
function* expandGlobstar(glob: string): Generator<string> {
  const inName = /(?<=[^/*])\*{2,}|\*{2,}(?=[^/*])|\*{3,}/;
  if (!inName.test(glob)) return yield glob;
  for (const part of ["*", "*/**/*"]) yield* expandGlobstar(glob.replace(inName, part));
}

/** Extends a glob so that excluding a folder also excludes its contents. */
function withContents(glob: string): readonly string[] {
  if (!glob.endsWith("/")) return [glob, `${glob}/**`];
  // A final `**` can match zero folders, and would then match files too.
  return [`${glob.replace(/(?<=^|\/)\*\*\/$/, "**/*/")}**`];
}

function matchesNothingError(pattern: string, { name }: PatternRoot): CommandError {
  const hint = "name something inside the folder, such as cache/, ./notes or '*.tmp'";
  return new CommandError("usage", `--exclude ${pattern} cannot match anything in ${name}`, hint);
}

/**
 * Recognizes the synced folder at the start of a pattern, by its prefix in the cluster or by any local path to it. The
 * folder's contents are ignored, so that a pattern means the same in every run and in both directions.
 */
export function patternRoot({ folder, prefix }: SyncRoots): PatternRoot {
  return {
    name: folder,
    isNamedBy: (path) => {
      // A shell does not expand `~` in quotes or after `--exclude=`.
      const local = path.startsWith("~/") ? join(homeFolder(), path.slice(2)) : path;
      return path === prefix || path === `/${prefix}` || canonical(local) === canonical(folder);
    },
  };
}

/** Resolves the symbolic links in the part of the path that exists. A download target may not exist yet. */
function canonical(path: string): string {
  const real = existsSync(path) ? realPathOf(path) : undefined;
  if (real !== undefined) return real;
  const absolute = resolve(path);
  const parent = dirname(absolute);
  return parent === absolute ? absolute : join(canonical(parent), basename(absolute));
}
