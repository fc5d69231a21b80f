/** The directory tree of a simulated disk and its space accounting. Both persist across crashes. */

import { invariant } from "../../../node/base/invariant.ts";
import { systemError } from "./disk-faults.ts";
import { type Inode, SimulatedDirectory } from "./simulated-directory.ts";
import type { SimulatedFile } from "./simulated-file.ts";
import type { SimulatedLevelDb } from "./simulated-leveldb.ts";

export class FileTree {
  readonly root = new SimulatedDirectory();
  capacityBytes = Number.POSITIVE_INFINITY;
  usedBytes = 0;

  get freeBytes(): number {
    return Math.max(0, this.capacityBytes - this.usedBytes);
  }

  /** The inode at `path`, or undefined if it does not exist. @throws `ENOTDIR` */
  lookup(path: string): Inode | undefined {
    let inode: Inode = this.root;
    for (const name of partsOf(path)) {
      if (inode.type !== "directory") throw systemError("ENOTDIR", path);
      const next = inode.get(name);
      if (next === undefined) return undefined;
      inode = next;
    }
    return inode;
  }

  /** @throws `ENOENT`, `ENOTDIR` */
  directory(path: string): SimulatedDirectory {
    const inode = this.lookup(path);
    if (inode === undefined) throw systemError("ENOENT", path);
    if (inode.type !== "directory") throw systemError("ENOTDIR", path);
    return inode;
  }

  /** The parent directory and base name of `path`, which need not exist. */
  locate(path: string): { readonly directory: SimulatedDirectory; readonly name: string } {
    const parts = partsOf(path);
    const name = parts.pop();
    invariant(name !== undefined, () => `no name in ${path}`);
    return { directory: this.directory(parts.join("/")), name };
  }

  /** Allocates as much as fits, and returns the number of bytes that did not fit. */
  allocate(bytes: number): number {
    const missing = Math.max(0, bytes - this.freeBytes);
    this.usedBytes += bytes - missing;
    return missing;
  }

  release(bytes: number): void {
    this.usedBytes -= bytes;
  }

  /** Frees the space of an unlinked inode, unless it has another hard link. */
  onUnlinked(inode: Inode): void {
    if (inode.type === "directory") for (const [, child] of inode) this.onUnlinked(child);
    else if (inode.type === "level" || !inode.wasLinked || this.contents().every((entry) => entry.inode !== inode))
      this.release(sizeOf(inode));
  }

  /** All linked files and LevelDBs, sorted by name. */
  contents(): { readonly path: string; readonly inode: SimulatedFile | SimulatedLevelDb }[] {
    const found: { readonly path: string; readonly inode: SimulatedFile | SimulatedLevelDb }[] = [];
    const walk = (directory: SimulatedDirectory, path: string) => {
      for (const [name, inode] of directory.entries().toSorted(([one], [other]) => (one < other ? -1 : 1))) {
        if (inode.type === "directory") walk(inode, `${path}/${name}`);
        else found.push({ path: `${path}/${name}`, inode });
      }
    };
    walk(this.root, "");
    return found;
  }

  recountUsage(): void {
    this.usedBytes = [...new Set(this.contents().map(({ inode }) => inode))].reduce(
      (sum, inode) => sum + sizeOf(inode),
      0,
    );
  }
}

/** The disk usage of an inode, including its children. */
export function sizeOf(inode: Inode): number {
  switch (inode.type) {
    case "file":
      return inode.size;
    case "level":
      return inode.sizeBytes;
    case "directory":
      return inode.entries().reduce((sum, [, child]) => sum + sizeOf(child), 0);
  }
}

function partsOf(path: string): string[] {
  return path.split("/").filter((part) => part !== "");
}
