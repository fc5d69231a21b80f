/**
 * Takes the exclusive lock that keeps two processes from using the same data directory, and turns locking failures into
 * messages for the operator.
 */

import { DepositoError } from "../../base/errors.ts";
import { unreadableAtStartMessage } from "./disk-errors.ts";
import type { Layout } from "./layout.ts";
import { type DiskLock, LevelDbDamagedError, LevelDbLockedError, type StorageDisk } from "./storage-disk.ts";

/**
 * Locks the data directory, or fails without waiting.
 * @throws {DepositoError} `data-directory-in-use`; `data-directory-foreign` if the lock folder is damaged;
 * `storage-failed`
 */
export async function lockDirectory(disk: StorageDisk, layout: Layout): Promise<DiskLock> {
  try {
    return await disk.lock(layout.lock);
  } catch (error) {
    throw lockError(layout, error);
  }
}

function lockError({ root, lock }: Layout, error: unknown): DepositoError {
  if (error instanceof LevelDbLockedError) {
    const message = `the data directory ${root} is in use by ${error.holder}: stop that process first`;
    return new DepositoError("data-directory-in-use", message, { cause: error });
  }
  if (!(error instanceof LevelDbDamagedError)) {
    return new DepositoError("storage-failed", `${unreadableAtStartMessage(root)}: ${String(error)}`, { cause: error });
  }
  return new DepositoError(
    "data-directory-foreign",
    `${lock} is damaged; it holds nothing but the lock. Make sure that no node runs on ${root}, ` +
      "remove the lock folder, and start again.",
    { cause: error },
  );
}
