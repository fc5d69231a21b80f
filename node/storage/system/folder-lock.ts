/**
 * Implements `StorageDisk.lock` on the real disk by holding an empty LevelDB open. LevelDB takes a POSIX record lock on
 * the folder's `LOCK` file. The kernel releases it whenever the process dies, so a lock is never stale.
 */

import { mkdir, stat } from "node:fs/promises";
import { type DiskLock, type LevelDbHandle, LevelDbLockedError } from "../disk/storage-disk.ts";
import { openOrCreateDatabase } from "./leveldb-database.ts";

// This map also keeps each LevelDB reachable, because garbage collection would release its lock.
const heldLocks = new Map<string, LevelDbHandle | "being-opened">();

/**
 * The kernel also releases the lock when this process closes *any* descriptor of the `LOCK` file, and LevelDB opens and
 * closes that file when a folder is opened twice. So the folder is used for nothing else, and this function rejects a
 * second open in the same process, by inode, before it reaches LevelDB.
 */
export async function lockFolder(path: string): Promise<DiskLock> {
  await mkdir(path, { recursive: true });
  const { dev, ino } = await stat(path, { bigint: true });
  const key = `${dev}:${ino}`;
  if (heldLocks.has(key)) throw new LevelDbLockedError(path, "this process");
  heldLocks.set(key, "being-opened");
  try {
    const db = await openOrCreateDatabase(path, { writeBufferBytes: 64 * 1024, cacheBytes: 64 * 1024 });
    heldLocks.set(key, db);
    return {
      release: async () => {
        await db.close();
        heldLocks.delete(key);
      },
    };
  } catch (error) {
    heldLocks.delete(key);
    throw error;
  }
}
