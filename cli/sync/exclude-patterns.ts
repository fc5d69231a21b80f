import { existsSync } from "node:fs";
import { basename, dirname, join, posix, resolve } from "node:path";
import { realPathOf } from "../download/download-target.ts";
import { CommandError } from "../errors/command-error.ts";
import type { IsExcluded } from "../fs/walk-folder.ts";
import { homeFolder } from "../profile/app-folders.ts";
import type { SyncRoots } from "./sync-roots.ts";

/** The folder that is synced, as far as patterns depend on it. */
export interface PatternRoot {
  /** For messages. */
  readonly name: string;
  /** Whether `path`, the beginning of a pattern up to a `/`, stands for the folder itself. */
  isNamedBy(path: string): boolean;
}

const maxGlobs = 1000;

/** Only what a shell has by default: `!`, `#` and parentheses are text, and `*` also matches a leading dot. */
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
 * Compiles the patterns of `--exclude`. One without `/` matches a name at any depth, any other a path from the top; `/` at the end
 * restricts it to folders. A pattern that can be read in several ways excludes what any of them matches.
 * @throws {CommandError} `usage` for a pattern that can match nothing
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
          `--exclude ${typed} stands for more than ${maxGlobs} patterns`,
          "use * or [0-9]",
        );
    for (const glob of expanded) for (const variant of withContents(glob)) globs.add(variant);
  }
  const matchers = Array.from(globs, (glob) => new Minimatch(glob, globOptions));
  return (relativePath) => matchers.some((matcher) => matcher.match(relativePath));
}

/** The pattern as paths from the top of the folder: as it is written, and without the folder's own path if it begins with that. */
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

/** As in rsync, `**` crosses folders also inside a name (`build/**.o`), where minimatch takes it for `*`. */
function* expandGlobstar(glob: string): Generator<string> {
  const inName = /(?<=[^/*])\*{2,}|\*{2,}(?=[^/*])|\*{3,}/;
  if (!inName.test(glob)) return yield glob;
  for (const part of ["*", "*/**/*"]) yield* expandGlobstar(glob.replace(inName, part));
}

/** A folder is excluded with all that is in it. */
function withContents(glob: string): readonly string[] {
  if (!glob.endsWith("/")) return [glob, `${glob}/**`];
  // A last `**` may stand for no folder at all, which would match files too.
  return [`${glob.replace(/(?<=^|\/)\*\*\/$/, "**/*/")}**`];
}

function matchesNothingError(pattern: string, { name }: PatternRoot): CommandError {
  const hint = "name something inside the folder, such as cache/, ./notes or '*.tmp'";
  return new CommandError("usage", `--exclude ${pattern} can match nothing in ${name}`, hint);
}

/**
 * Recognizes the synced folder at the beginning of a pattern: by its prefix in the cluster, or by any path that leads to it here.
 * What the folder holds plays no part, so that a pattern means the same in every run and in both directions.
 */
export function patternRoot({ folder, prefix }: SyncRoots): PatternRoot {
  return {
    name: folder,
    isNamedBy: (path) => {
      // A shell leaves `~` alone in quotes and after `--exclude=`.
      const local = path.startsWith("~/") ? join(homeFolder(), path.slice(2)) : path;
      return path === prefix || path === `/${prefix}` || canonical(local) === canonical(folder);
    },
  };
}

/** The path with its links resolved as far as it exists: a target may still have to be created. */
function canonical(path: string): string {
  const real = existsSync(path) ? realPathOf(path) : undefined;
  if (real !== undefined) return real;
  const absolute = resolve(path);
  const parent = dirname(absolute);
  return parent === absolute ? absolute : join(canonical(parent), basename(absolute));
}
