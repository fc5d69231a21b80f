import { dirname, resolve } from "node:path";
import { type StorageDisk, systemErrorCode } from "./storage-disk.ts";

/** Makes the names in the directory durable: files created, renamed or removed in it stay so after a power cut. */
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
 * Syncs the names of the directory and of its parents, which may be new too. Parents that this process may not open, or
 * whose file system cannot be synced, existed before.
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

/** The names directly in the directory; none when there is no such directory. */
export async function listDirectory(disk: Pick<StorageDisk, "names">, path: string): Promise<readonly string[]> {
  try {
    return await disk.names(path);
  } catch (error) {
    if (systemErrorCode(error) === "ENOENT") return [];
    throw error;
  }
}
