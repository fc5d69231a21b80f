/** The option `--since COMMIT` of the checks and the tests. */

import { spawnSync } from "node:child_process";
import { exitWithUsage } from "./options.ts";

/**
 * The files that were added, changed or deleted since this branch left `commit`, whether or not that is committed. A
 * renamed file is listed under both names. Exits with the usage if git does not know the commit.
 */
export function changedFiles(usage: string, root: string, commit: string): readonly string[] {
  const git = (...args: readonly string[]): string[] => {
    const { status, stdout, stderr } = spawnSync("git", args, { cwd: root, encoding: "utf8" });
    return status === 0 ? stdout.split("\0").slice(0, -1) : exitWithUsage(usage, stderr);
  };
  return [
    ...git("diff", "-z", "--name-only", "--no-renames", "--merge-base", commit, "--"),
    ...git("ls-files", "-z", "--others", "--exclude-standard"),
  ];
}
