/** Reads, replaces and removes whole files through `StorageDisk`. All functions throw the disk's error. */

import { dirname } from "node:path";
import type { Chunks } from "../../base/byte-reader.ts";
import { syncDirectory } from "./directories.ts";
import type { StorageDisk } from "./storage-disk.ts";

const chunkBytes = 256 << 10;
/** On ext4, the log's syncs wait behind that of a large file, so no sync may have much to write. */
const syncEveryBytes = 8 << 20;

export async function* readWholeFile(disk: StorageDisk, path: string): AsyncGenerator<Buffer, void, void> {
  const fd = await disk.open(path, "read");
  try {
    const sizeBytes = disk.sizeOf(fd);
    for (let at = 0; at < sizeBytes; at += chunkBytes) {
      const chunk = Buffer.allocUnsafe(Math.min(chunkBytes, sizeBytes - at));
      yield chunk.subarray(0, await disk.read(fd, chunk, at));
    }
  } finally {
    disk.close(fd);
  }
}

/** Replaces the file atomically and durably, through `<path>.new`. Returns its size. */
export async function replaceWholeFile(disk: StorageDisk, path: string, chunks: Chunks): Promise<number> {
  const temporary = `${path}.new`;
  await disk.unlink(temporary);
  const fd = await disk.create(temporary);
  let [sizeBytes, syncedBytes] = [0, 0];
  try {
    for await (const chunk of chunks) {
      await disk.write(fd, [chunk], sizeBytes);
      sizeBytes += chunk.length;
      if (sizeBytes - syncedBytes < syncEveryBytes) continue;
      await disk.syncFile(fd);
      syncedBytes = sizeBytes;
    }
    await disk.syncFile(fd);
  } catch (error) {
    await disk.unlink(temporary);
    throw error;
  } finally {
    disk.close(fd);
  }
  await disk.rename(temporary, path);
  await syncDirectory(disk, dirname(path));
  return sizeBytes;
}

/** Durably removes the file, and what an interrupted replacement has left. */
export async function removeWholeFile(disk: StorageDisk, path: string): Promise<void> {
  const removed = [await disk.unlink(`${path}.new`), await disk.unlink(path)];
  if (removed.includes(true)) await syncDirectory(disk, dirname(path));
}
