/** Assembles the production `StorageDisk` from the operating system's files and LevelDB. */

import { join } from "node:path";
import type { StorageDisk } from "../disk/storage-disk.ts";
import { lockFolder } from "./folder-lock.ts";
import { createDatabase, openDatabase } from "./leveldb-database.ts";
import { repairWal } from "./leveldb-wal.ts";
import { systemFiles } from "./system-files.ts";

async function folderBytes(path: string): Promise<number> {
  const sizes = await Promise.all((await systemFiles.names(path)).map((name) => systemFiles.sizeAt(join(path, name))));
  return sizes.reduce<number>((sum, sizeBytes = 0) => sum + sizeBytes, 0);
}

export const systemDisk: StorageDisk = {
  ...systemFiles,
  lock: lockFolder,
  createLevelDb: createDatabase,
  levelDbBytes: folderBytes,
  repairLevelDb: repairWal,
  openLevelDb: openDatabase,
};
