/** Copies a data directory from a simulated disk and writes it to another, as restoring a disk snapshot would. */

import { dirname } from "node:path";
import type { Row, StorageDisk } from "../../../node/storage/disk/storage-disk.ts";
import type { SimulatedDisk } from "../disk/simulated-disk.ts";
import type { SimulatedNode } from "../runtime/simulated-node.ts";

export type DirectoryCopy = readonly (
  | { readonly path: string; readonly bytes: Buffer }
  | { readonly path: string; readonly rows: readonly Row[] }
)[];

/** Copies all files and LevelDBs of a node that is down. */
export function copyDirectory(disk: SimulatedDisk): DirectoryCopy {
  return disk.contents().map(({ path, type }) => {
    if (type === "file") return { path, bytes: Buffer.from(disk.visibleFile(path) ?? []) };
    return { path, rows: disk.rowsOf(path).map(({ key, value }) => ({ key: key.slice(), value: value.slice() })) };
  });
}

/** Copies all disks at the instant of the call, like the snapshot of a machine, to those of stopped, blank nodes. */
export async function copyDisks(from: readonly SimulatedNode[], to: readonly SimulatedNode[]): Promise<void> {
  const copies = from.map(({ disk }) => copyDirectory(disk));
  for (const [at, { id, disk }] of to.entries()) {
    await writeDirectoryCopy(disk.boot(), `/${id}`, copies[at] ?? []);
    disk.crash("kill");
  }
}

/** Writes the copy to a blank disk. Like many tools, it leaves out empty folders. */
export async function writeDirectoryCopy(disk: StorageDisk, folder: string, copy: DirectoryCopy): Promise<void> {
  const folders = new Set([folder]);
  for (const { path } of copy)
    for (let at = dirname(path); at.startsWith(`${folder}/`); at = dirname(at)) folders.add(at);
  for (const path of [...folders].sort()) await disk.makeDirectory(path);
  for (const item of copy) {
    if ("bytes" in item) {
      const fd = await disk.create(item.path);
      await disk.write(fd, [item.bytes], 0);
      await disk.syncFile(fd);
      disk.close(fd);
    } else {
      const db = await disk.createLevelDb(item.path, { writeBufferBytes: 1 << 20, cacheBytes: 1 << 20 });
      await db.write(item.rows, { sync: true });
      await db.close();
    }
  }
}
