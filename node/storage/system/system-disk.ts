import { join } from "node:path";
import type { StorageDisk } from "../disk.ts";
import { systemFiles } from "./files.ts";
import { lockFolder } from "./folder-lock.ts";
import { createDatabase, openDatabase } from "./level-database.ts";
import { repairWal } from "./level-wal.ts";

async function folderBytes(path: string): Promise<number> {
  const sizes = await Promise.all((await systemFiles.names(path)).map((name) => systemFiles.sizeAt(join(path, name))));
  return sizes.reduce<number>((sum, sizeBytes = 0) => sum + sizeBytes, 0);
}

/** The disk of production: the operating system's files, and LevelDB. */
export const systemDisk: StorageDisk = {
  ...systemFiles,
  lock: lockFolder,
  createLevelDb: createDatabase,
  levelDbBytes: folderBytes,
  repairLevelDb: repairWal,
  openLevelDb: openDatabase,
};
