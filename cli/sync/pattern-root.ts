import { existsSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { realPathOf } from "../download/download-target.ts";
import { homeFolder } from "../profile/app-folders.ts";
import type { PatternRoot } from "./exclude-patterns.ts";
import type { SyncRoots } from "./sync-roots.ts";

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
