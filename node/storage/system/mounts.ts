/** Reads Linux's table of mounts, and finds the file systems that are known to lose synced data in a power cut. */

import { existsSync, readFileSync, realpathSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { DepositoError } from "../../base/errors.ts";
import { layoutOf } from "../disk/layout.ts";

export interface Mount {
  readonly path: string;
  readonly type: string;
}

/** Empty on a system that has no such table. */
export function readMounts(table = "/proc/self/mountinfo"): readonly Mount[] {
  const lines = existsSync(table) ? readFileSync(table, "utf8").split("\n") : [];
  return lines.flatMap((line) => {
    const [, path, type] = /^(?:[^ ]+ ){4}([^ ]+) .*? - ([^ ]+)/.exec(line) ?? [];
    if (path === undefined || type === undefined) return [];
    return [{ path: path.replace(/\\([0-7]{3})/g, (_, code) => String.fromCharCode(Number.parseInt(code, 8))), type }];
  });
}

const useJournal = "Move the directory to ext4, XFS or btrfs";
const unsafeTypes: ReadonlyMap<string, { readonly flaw: string; readonly advice: string }> = new Map([
  [
    "fuse.mergerfs",
    {
      flaw: "a mergerfs pool, which does not sync directories",
      advice: "Give deposito one directory on each underlying disk instead",
    },
  ],
  ["vfat", { flaw: "a FAT file system, which has no journal", advice: useJournal }],
  ["exfat", { flaw: "an exFAT file system, which has no journal", advice: useJournal }],
]);

/** Returns one warning for each unsafe mount that holds a part of the data directory, which need not exist yet. */
export function fileSystemWarnings(dataDir: string, mounts = readMounts()): readonly string[] {
  const { root, blobs, segments } = layoutOf(resolve(dataDir));
  const used = new Set([root, blobs, segments].flatMap((path) => mountOf(path, mounts) ?? []));
  return [...used].flatMap(({ path, type }) => {
    const unsafe = unsafeTypes.get(type);
    if (unsafe === undefined) return [];
    return `${path} is ${unsafe.flaw}, so a power cut can lose acknowledged files in ${root}. ${unsafe.advice}`;
  });
}

/** For a data directory without a node. @throws {DepositoError} `config-invalid` if it would be on an unsafe mount */
export function requireSafeFileSystem(dataDir: string, mounts = readMounts()): void {
  const [flaw] = fileSystemWarnings(dataDir, mounts);
  if (flaw !== undefined)
    throw new DepositoError("config-invalid", `${flaw}. To start there anyway, add --accept-unsafe-disk`);
}

/** The innermost mount. Of several on one path, the last hides the others. */
function mountOf(path: string, mounts: readonly Mount[]): Mount | undefined {
  const real = join(nearestRealPath(path), "/");
  const above = mounts.filter((mount) => real.startsWith(join(mount.path, "/")));
  return above.toSorted((one, other) => one.path.length - other.path.length).at(-1);
}

function nearestRealPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return dirname(path) === path ? path : nearestRealPath(dirname(path));
  }
}
