/**
 * Helpers that sync and list directories through `StorageDisk`. The stores use them to make file creations, renames and
 * deletions durable.
 */

import { dirname, resolve } from "node:path";
import { orMissing, type StorageDisk, systemErrorCode } from "./storage-disk.ts";

/** Syncs the directory, so that creations, renames and deletions in it survive a power cut. */
export async function syncDirectory(
  disk: Pick<StorageDisk, "open" | "syncDirectory" | "close">,
  path: string,
): Promise<void> {
  const fd = await disk.open(path, "read");
  try {
    await disk.syncDirectory(fd);
  } finally {
    disk.close(fd);
  }
}

/**
 * Syncs every ancestor of `path`, because `path` and its parents may be newly created. Skips an ancestor that this
 * process may not open or whose file system cannot sync; such an ancestor existed before.
 */
export async function syncAncestors(
  disk: Pick<StorageDisk, "open" | "syncDirectory" | "close">,
  path: string,
): Promise<void> {
  for (let child = resolve(path), at = dirname(child); at !== child; child = at, at = dirname(at)) {
    try {
      await syncDirectory(disk, at);
    } catch (error) {
      if (!ignoredErrorCodes.has(systemErrorCode(error) ?? "")) throw error;
    }
  }
}

const ignoredErrorCodes: ReadonlySet<string> = new Set(["EACCES", "EPERM", "EINVAL", "EROFS"]);

/** Returns the names in the directory, or an empty list if it does not exist. */
export async function listDirectory(disk: Pick<StorageDisk, "names">, path: string): Promise<readonly string[]> {
  return (await orMissing(disk.names(path))) ?? [];
}
