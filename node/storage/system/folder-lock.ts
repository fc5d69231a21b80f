import { mkdir, stat } from "node:fs/promises";
import { type DiskLock, type LevelDbHandle, LevelDbLockedError } from "../disk/storage-disk.ts";
import { openOrCreateDatabase } from "./leveldb-database.ts";

// Also keeps the LevelDB reachable, because its lock ends when it is garbage-collected.
const heldLocks = new Map<string, LevelDbHandle | "being-opened">();

/**
 * `StorageDisk.lock` on the real disk: an empty LevelDB, held open.
 *
 * LevelDB takes a POSIX record lock on the folder's `LOCK` file, which the kernel drops the moment the process dies,
 * however it dies: there is no stale lock. It also drops it when this process closes *any* descriptor of that file, and
 * LevelDB itself opens and closes it when asked to open a folder twice. Hence the folder is used for nothing else, and a
 * second open within the process is refused here, by the folder's inode, before it reaches LevelDB.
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
