import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { realPathOf } from "../download-target.ts";
import { homeFolder } from "../own-folders.ts";
import type { Session } from "../session.ts";
import type { PatternRoot } from "./excluding.ts";
import type { Sides } from "./sides.ts";

/** Recognizes the synced folder at the beginning of a pattern: by its prefix in the cluster, or by any path that leads to it here. */
export function patternRoot(session: Session, { folder, prefix }: Sides): PatternRoot {
  const canonical = (path: string) => (existsSync(path) ? realPathOf(path) : undefined) ?? resolve(path);
  const hasInner = async (path: string) => {
    if (existsSync(join(folder, path))) return true;
    const inner = prefix + path.replace(/^\//, "");
    return (await session.client().page({ prefix: inner, limit: 1, signal: session.signal })).records.length > 0;
  };
  return {
    name: folder,
    isNamedBy: async (path) => {
      // A shell leaves `~` alone in quotes and after `--exclude=`.
      const local = path.startsWith("~/") ? join(homeFolder(), path.slice(2)) : path;
      if (path !== prefix && path !== `/${prefix}` && canonical(local) !== canonical(folder)) return false;
      // In a project `app` that has a folder `app`, `app/config` is a path from the top.
      return /^\.\.?\//.test(path) || !(await hasInner(path));
    },
  };
}
