/** A disk that another program has filled, for a node in the test's process. It needs no privileges, unlike a mount. */

import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import type { LevelDbHandle, StorageDisk } from "../../node/storage/disk/storage-disk.ts";
import { systemDisk } from "../../node/storage/system/system-disk.ts";

export interface FullDisk {
  /** For the node's `environment.disk`. */
  readonly disk: StorageDisk;
  /** The other program takes what has been freed since. */
  fill(): void;
  /** The other program's files are deleted. */
  free(): void;
}

/** The real disk, on which `folder` has no more room than its files take now. A write that needs more fails. */
export function fullDisk(folder: string): FullDisk {
  let capacityBytes = bytesBelow(folder);
  const freeBytes = () => Math.max(0, capacityBytes - bytesBelow(folder));
  const needing = async <T>(bytes: number, write: () => Promise<T>): Promise<T> => {
    if (bytes > 0 && bytes > freeBytes())
      throw Object.assign(new Error("ENOSPC: no space left on device"), { code: "ENOSPC" });
    return await write();
  };
  const growthOf = (fd: number, parts: readonly Uint8Array[], position: number) =>
    parts.reduce((end, part) => end + part.length, position) - systemDisk.sizeOf(fd);
  const limited = (database: LevelDbHandle): LevelDbHandle => {
    const write = database.write.bind(database);
    database.write = (writes, options) => needing(1, () => write(writes, options));
    return database;
  };
  return {
    disk: {
      ...systemDisk,
      space: async (path) => {
        const space = await systemDisk.space(path);
        return { ...space, freeBytes: Math.min(space.freeBytes, freeBytes()) };
      },
      write: (...write) => needing(growthOf(...write), () => systemDisk.write(...write)),
      writeSynced: (...write) => needing(growthOf(...write), () => systemDisk.writeSynced(...write)),
      lock: (path) => needing(1, () => systemDisk.lock(path)),
      createLevelDb: (path, memory) => needing(1, () => systemDisk.createLevelDb(path, memory)).then(limited),
      openLevelDb: (path, memory) => needing(1, () => systemDisk.openLevelDb(path, memory)).then(limited),
    },
    fill: () => {
      capacityBytes = bytesBelow(folder);
    },
    free: () => {
      capacityBytes = Number.POSITIVE_INFINITY;
    },
  };
}

function bytesBelow(folder: string): number {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce(
      (sum, { parentPath, name }) => sum + (statSync(join(parentPath, name), { throwIfNoEntry: false })?.size ?? 0),
      0,
    );
}
