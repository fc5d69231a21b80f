/**
 * Takes the exclusive lock that keeps two processes from using the same data directory, and turns locking failures into
 * messages for the operator. Locking is the first write of every start, so it also makes room on a full disk.
 */

import { DepositoError } from "../../base/errors.ts";
import { makeRoomToStart, releaseBallastPiece } from "./ballast.ts";
import {
  isDiskFull,
  isReadOnly,
  readOnlyMessage,
  unfitFileSystemMessage,
  unreadableAtStartMessage,
} from "./disk-errors.ts";
import type { Layout } from "./layout.ts";
import { type DiskLock, LevelDbLockedError, type StorageDisk } from "./storage-disk.ts";

type LockedDirectory = Pick<Layout, "root" | "lock">;

/**
 * Locks the data directory, or fails without waiting. `locked` names another directory to lock instead, which contains
 * the data directory.
 * @throws {DepositoError} `data-directory-in-use`, `storage-failed`
 */
export async function lockDirectory(
  disk: StorageDisk,
  layout: Layout,
  locked: LockedDirectory = layout,
): Promise<DiskLock> {
  const lock = await takeLock(disk, layout, locked.lock).catch((error: unknown) => {
    throw lockError(locked, error);
  });
  // If this fails, the start may still succeed, and otherwise reports the write that failed.
  await makeRoomToStart(disk, layout).catch(() => undefined);
  return lock;
}

/** A lock that is held is refused before it needs any space, so a second process never releases the first's ballast. */
async function takeLock(disk: StorageDisk, layout: Layout, path: string): Promise<DiskLock> {
  try {
    return await disk.lock(path);
  } catch (error) {
    if (!isDiskFull(error) || !(await releaseBallastPiece(disk, layout))) throw error;
    return await disk.lock(path);
  }
}

function lockError({ root }: LockedDirectory, error: unknown): DepositoError {
  if (error instanceof LevelDbLockedError) {
    const message = `the data directory ${root} is in use by ${error.holder}: stop that process first`;
    return new DepositoError("data-directory-in-use", message, { cause: error });
  }
  const unfit = isReadOnly(error) ? readOnlyMessage(root) : unfitFileSystemMessage(error);
  if (unfit !== undefined) return new DepositoError("storage-failed", unfit, { cause: error });
  if (isDiskFull(error)) {
    const message =
      `the disk of ${root} is full, and the node could not free any space; no data was changed. Stop whatever fills the ` +
      "disk, free some space outside that directory, and start again";
    return new DepositoError("storage-failed", message, { cause: error });
  }
  return new DepositoError("storage-failed", `${unreadableAtStartMessage(root)}: ${String(error)}`, { cause: error });
}
