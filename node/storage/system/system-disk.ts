/** Assembles the production `StorageDisk` from the operating system's files and LevelDB. */

import { mkdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { type DiskLock, type LevelDbHandle, LevelDbLockedError, type StorageDisk } from "../disk/storage-disk.ts";
import { createDatabase, openDatabase, openOrCreateDatabase } from "./leveldb-database.ts";
import { repairWal } from "./leveldb-wal.ts";
import { systemFiles } from "./system-files.ts";

async function folderBytes(path: string): Promise<number> {
  const sizes = await Promise.all((await systemFiles.names(path)).map((name) => systemFiles.sizeAt(join(path, name))));
  return sizes.reduce<number>((sum, sizeBytes = 0) => sum + sizeBytes, 0);
}

export const systemDisk: StorageDisk = {
  ...systemFiles,
  lock: lockFolder,
  async placeOf(path) {
    const { ino, birthtimeNs } = await stat(path, { bigint: true });
    return { inode: `${ino}`, bornAt: `${birthtimeNs}` };
  },
  createLevelDb: createDatabase,
  levelDbBytes: folderBytes,
  repairLevelDb: repairWal,
  openLevelDb: openDatabase,
};

// Implements `StorageDisk.lock` on the real disk by holding an empty LevelDB open. LevelDB takes a POSIX record lock on
// the folder's `LOCK` file. The kernel releases it whenever the process dies, so a lock is never stale.

// This map also keeps each LevelDB reachable, because garbage collection would release its lock.
const heldLocks = new Map<string, LevelDbHandle | "being-opened">();

/**
 * The kernel also releases the lock when this process closes *any* descriptor of the `LOCK` file, and LevelDB opens and
 * closes that file when a folder is opened twice. So the folder is used for nothing else, and this function rejects a
 * second open in the same process, by inode, before it reaches LevelDB.
 */
async function lockFolder(path: string): Promise<DiskLock> {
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
