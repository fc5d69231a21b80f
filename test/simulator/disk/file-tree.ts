import { invariant } from "../../../node/base/invariant.ts";
import { systemError } from "./disk-faults.ts";
import { type Inode, SimulatedDirectory } from "./simulated-directory.ts";
import type { SimulatedFile } from "./simulated-file.ts";
import type { SimulatedLevelDb } from "./simulated-leveldb.ts";

/** What stays when the machine is off: the tree of names, and how full it is. */
export class FileTree {
  readonly root = new SimulatedDirectory();
  capacityBytes = Number.POSITIVE_INFINITY;
  usedBytes = 0;

  get freeBytes(): number {
    return Math.max(0, this.capacityBytes - this.usedBytes);
  }

  /** What bears the name; undefined when nothing does. @throws `ENOTDIR` */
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

  /** Where the name of `path` is, or would be. */
  locate(path: string): { readonly directory: SimulatedDirectory; readonly name: string } {
    const parts = partsOf(path);
    const name = parts.pop();
    invariant(name !== undefined, () => `no name in ${path}`);
    return { directory: this.directory(parts.join("/")), name };
  }

  /** Takes room, and says how much of it there was not. */
  allocate(bytes: number): number {
    const missing = Math.max(0, bytes - this.freeBytes);
    this.usedBytes += bytes - missing;
    return missing;
  }

  release(bytes: number): void {
    this.usedBytes -= bytes;
  }

  /** A thing has lost a name. Its room is free unless it has another. */
  onUnlinked(inode: Inode): void {
    if (inode.type === "directory") for (const [, child] of inode) this.onUnlinked(child);
    else if (inode.type === "level" || !inode.wasLinked || this.contents().every((entry) => entry.inode !== inode))
      this.release(sizeOf(inode));
  }

  /** Every file and LevelDB that has a name, in the order of the names. */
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

  /** Counts anew what is taken. */
  recountUsage(): void {
    this.usedBytes = [...new Set(this.contents().map(({ inode }) => inode))].reduce(
      (sum, inode) => sum + sizeOf(inode),
      0,
    );
  }
}

/** What a thing, with all in it, takes on the disk. */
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
