/** An in-memory disk that distinguishes written from synced data, with crashes and injectable faults. */

import type { Clock, Random } from "../../../node/base/clock.ts";
import { invariant } from "../../../node/base/invariant.ts";
import type { Row, StorageDisk } from "../../../node/storage/disk/storage-disk.ts";
import { DiskEvents } from "./disk-events.ts";
import { ArmedFaults } from "./disk-faults.ts";
import { type DiskLatency, defaultLatency } from "./disk-latency.ts";
import { DiskSession } from "./disk-session.ts";
import { FileTree, sizeOf } from "./file-tree.ts";
import type { DiskObserver, Machine } from "./machine.ts";
import type { Inode, SimulatedDirectory } from "./simulated-directory.ts";
import { type SimulatedFile, sectorBytes } from "./simulated-file.ts";
import type { SimulatedLevelDb } from "./simulated-leveldb.ts";
import { keyToString } from "./sorted-rows.ts";

export interface SimulatedDiskOptions {
  /** Schedules the completion of each call. The disk waits on nothing else. */
  readonly clock: Pick<Clock, "after">;
  /** The only source of randomness. The same numbers give an identical disk. */
  readonly random: Random;
  readonly latency?: Partial<DiskLatency>;
  /** The capacity for files and rows; unlimited by default. */
  readonly capacityBytes?: number;
  readonly observer?: Partial<DiskObserver>;
  /** The size of a LevelDB's write-ahead log files. A full file is flushed to a table after a delay. */
  readonly walBytes?: number;
}

/** A file or LevelDB that can be damaged. */
export interface DiskEntry {
  readonly path: string;
  readonly type: "file" | "level";
  /** The number of positions that `flip` accepts: the bytes of a file, or the rows of a LevelDB. */
  readonly flipPositions: number;
}

/**
 * A disk that runs one process at a time.
 *
 *   boot() ──► a StorageDisk for one process ──► crash(): that process's calls never complete
 *     ▲                                                       │ unsynced data may be lost, torn, or have holes
 *     └───────────────────────────────────────────────────────┘
 *
 * | unsynced data | after a power cut |
 * | --- | --- |
 * | file pages | each 4 KiB page is old or new; the last write may be torn at a 512-byte sector; the file may shrink |
 * | directory entries | each is old or new, so a renamed file has the old name, the new one, both or neither |
 * | LevelDB batches | a prefix survives, or a subset with holes, which `repairLevelDb` truncates to a prefix |
 *
 * Data whose sync failed is never persisted, although later syncs succeed. After a failed write, a LevelDB accepts
 * further writes but persists none.
 */
export class SimulatedDisk {
  readonly events = new DiskEvents();
  readonly #machine: Machine;
  readonly #filesWithBadSector: SimulatedFile[] = [];
  #session: DiskSession | undefined;
  /** Unmounted folders, by path. */
  readonly #unmounted = new Map<string, SimulatedDirectory>();

  constructor(options: SimulatedDiskOptions) {
    const { clock, random, latency, capacityBytes, observer, walBytes = 1 << 20 } = options;
    this.#machine = {
      clock,
      random,
      latency: { ...defaultLatency, ...latency },
      walBytes,
      witness: { removing: () => undefined, removed: () => undefined, writingRows: () => undefined, ...observer },
      tree: new FileTree(),
      faults: new ArmedFaults(),
      readFailures: new Map(),
      events: this.events,
      latencyFactor: 1,
      locked: new Set(),
    };
    if (capacityBytes !== undefined) this.#machine.tree.capacityBytes = capacityBytes;
  }

  /** Returns the disk for a new process. The previous process must have crashed or released all its locks. */
  boot(): StorageDisk {
    invariant(this.#machine.locked.size === 0, () => "a process still has a folder locked");
    this.#endSession();
    this.#session = new DiskSession(this.#machine);
    return this.#session;
  }

  /** Ends the current process. A `power-cut` may lose unsynced data; a `kill` loses nothing that was written. */
  crash(how: "power-cut" | "kill"): void {
    this.events.record(how);
    this.#endSession();
    const { tree, faults, random } = this.#machine;
    faults.clear();
    if (how === "power-cut") this.#loseUnsynced(tree.root, [0.1, 0.5, 0.9, 1][Math.floor(random() * 4)] ?? 1);
    tree.recountUsage();
  }

  /** Fails the next sync of a path that contains `path`. A power cut can then lose the data that it covered. */
  failNextSync(path = ""): void {
    this.#machine.faults.arm({ on: "sync", path });
  }

  /** Fails the next write to a path that contains `path`. */
  failNextWrite(path = ""): void {
    this.#machine.faults.arm({ on: "write", path });
  }

  /** Shifts the next write to a path that contains `path` by one page, if the file has at least two pages. */
  misdirectNextWrite(path: string): void {
    this.#machine.faults.arm({ on: "misdirect", path });
  }

  /** Cancels all armed faults. */
  clearFaults(): void {
    this.#machine.faults.clear();
  }

  /** Fails reads of paths that contain `path` with `code`, until `restoreReads`. No data is lost. */
  failReads(path: string, code: string): void {
    this.#machine.readFailures.set(path, code);
  }

  /** Fails reads of the sector with this byte of the file, until `mendSectors`. A file that replaces it is readable. */
  breakSector(path: string, offsetBytes: number): void {
    const file = this.#machine.tree.lookup(path);
    invariant(file?.type === "file", () => `${path} is no file`);
    file.badSector = Math.floor(offsetBytes / sectorBytes);
    this.#filesWithBadSector.push(file);
  }

  touchesBadSector(path: string, offsetBytes: number, lengthBytes: number): boolean {
    const file = this.#machine.tree.lookup(path);
    return file?.type === "file" && file.isUnreadable(offsetBytes, lengthBytes);
  }

  mendSectors(): void {
    for (const file of this.#filesWithBadSector.splice(0)) file.badSector = undefined;
  }

  restoreReads(): void {
    this.#machine.readFailures.clear();
  }

  /**
   * Unmounts a folder. The returned function remounts it, and merges in what was written at that path in the meantime.
   */
  unmount(path: string): (() => void) | undefined {
    const { tree } = this.#machine;
    const { directory, name } = tree.locate(path);
    const folder = directory.get(name);
    if (folder?.type !== "directory" || this.#unmounted.has(path)) return undefined;
    directory.mount(name, undefined);
    this.#unmounted.set(path, folder);
    return () => {
      const replacement = directory.get(name);
      if (replacement?.type === "directory") folder.merge(replacement);
      directory.mount(name, folder);
      this.#unmounted.delete(path);
      tree.recountUsage();
    };
  }

  /** Sets the capacity so that `leaveBytes` remain free. */
  fill(leaveBytes: number): void {
    this.#machine.tree.capacityBytes = this.#machine.tree.usedBytes + leaveBytes;
  }

  set capacityBytes(bytes: number) {
    this.#machine.tree.capacityBytes = bytes;
  }

  get usedBytes(): number {
    return this.#machine.tree.usedBytes;
  }

  /** The disk usage of `path`. */
  bytesAt(path: string): number {
    const inode = this.#machine.tree.lookup(path);
    return inode === undefined ? 0 : sizeOf(inode);
  }

  /** Sets the factor applied to every latency. */
  slowDown(times: number): void {
    this.#machine.latencyFactor = times;
  }

  /** All files and LevelDBs, sorted by path. */
  contents(): readonly DiskEntry[] {
    return this.#machine.tree.contents().map(({ path, inode }) => ({
      path,
      type: inode.type,
      flipPositions: inode.type === "file" ? inode.size : inode.keys.length,
    }));
  }

  /** The path of a file or LevelDB that contains `bytes`, if there is one. */
  find(bytes: Buffer, isExempt: (path: string) => boolean = () => false): string | undefined {
    const entries = this.#machine.tree.contents().filter(({ path }) => !isExempt(path));
    return entries.find(({ inode }) => (inode.type === "file" ? inode.bytes : inode).includes(bytes))?.path;
  }

  /** Whether the file has another hard link. */
  hasOtherLink(path: string): boolean {
    const { tree } = this.#machine;
    const file = tree.lookup(path);
    return tree.contents().some((entry) => entry.inode === file && entry.path !== path);
  }

  /** The sorted paths of the LevelDBs in a folder whose names start with `prefix`. */
  levelDbsIn(folder: string, prefix: string): readonly string[] {
    return this.#pathsOfType(folder, "level").filter((path) => path.startsWith(`${folder}/${prefix}`));
  }

  /** The sorted paths of the files in a folder. */
  filesIn(folder: string): readonly string[] {
    return this.#pathsOfType(folder, "file");
  }

  /** Whether `predicate` holds, either now or with all unmounted folders temporarily remounted. */
  testIncludingUnmounted(predicate: () => boolean): boolean {
    const { tree } = this.#machine;
    if (predicate()) return true;
    if (this.#unmounted.size === 0) return false;
    const flipPositions = [...this.#unmounted].map(([path, folder]) => ({ ...tree.locate(path), folder }));
    const replacement = flipPositions.map(({ directory, name }) => directory.get(name));
    for (const { directory, name, folder } of flipPositions) directory.setTemporarily(name, folder);
    try {
      return predicate();
    } finally {
      for (const [at, { directory, name }] of flipPositions.entries()) directory.setTemporarily(name, replacement[at]);
    }
  }

  /** The file's content if a power cut lost all unsynced data; undefined if its directory entry is not durable. */
  durableFile(path: string): Buffer | undefined {
    const [inode, ...others] = new Set(this.#possibleAfterPowerCut(path));
    return inode?.type === "file" && others.length === 0 ? inode.durableBytes() : undefined;
  }

  /** The file's content as processes see it, valid until its next change; undefined if it does not exist. */
  visibleFile(path: string): Buffer | undefined {
    const inode = this.#machine.tree.lookup(path);
    return inode?.type === "file" ? inode.bytes : undefined;
  }

  /** The rows of a LevelDB as its process sees them; empty if it does not exist. */
  rowsOf(path: string): readonly Row[] {
    const inode = this.#machine.tree.lookup(path);
    return inode?.type === "level" ? [...inode.rows.all()] : [];
  }

  /** The value of one row, as the process sees it. */
  rowOf(path: string, key: Uint8Array): Uint8Array | undefined {
    const inode = this.#machine.tree.lookup(path);
    return inode?.type === "level" ? inode.rows.get(keyToString(key))?.value : undefined;
  }

  /** Whether a complete file exists at `path` after any power cut: the current file or one that it replaced. */
  isDurable(path: string): boolean {
    return this.#possibleAfterPowerCut(path).every((inode) => inode?.type === "file" && inode.isDurable);
  }

  /** The file's content if a power cut lost all its unsynced pages. */
  durableBytes(path: string): Buffer | undefined {
    const inode = this.#machine.tree.lookup(path);
    return inode?.type === "file" ? inode.durableBytes() : undefined;
  }

  /** The row's value if a power cut lost all unsynced batches. */
  durableRow(path: string, key: Uint8Array): Uint8Array | undefined {
    const inode = this.#machine.tree.lookup(path);
    return inode?.type === "level" ? inode.durableRow(keyToString(key))?.value : undefined;
  }

  /**
   * Flips one bit in byte `at` of a file, or in row number `at` of a LevelDB. A damaged table returns the wrong value,
   * and the LevelDB cannot be reopened. Damage in the write-ahead log is detected at the next start. Returns false if
   * the position does not exist.
   */
  flip(path: string, at: number, bit: number): boolean {
    const inode = this.#machine.tree.lookup(path);
    if (inode?.type === "file") return this.#flipFile(inode, at, bit);
    return inode?.type === "level" && this.#flipRow(inode, at, bit);
  }

  /** Cuts off a file before byte `at`, or the file of a LevelDB that has row number `at`. */
  truncate(path: string, at: number): void {
    const { tree } = this.#machine;
    const inode = tree.lookup(path);
    if (inode?.type === "level") {
      const key = inode.keys[at];
      invariant(key !== undefined, () => `${path} has no row ${at}`);
      inode.truncate(key);
    } else {
      invariant(inode?.type === "file" && at < inode.size, () => `${path} has no byte ${at}`);
      inode.truncate(at);
    }
    tree.recountUsage();
  }

  #pathsOfType(folder: string, type: Inode["type"]): readonly string[] {
    const directory = this.#machine.tree.lookup(folder);
    if (directory?.type !== "directory") return [];
    const names: string[] = [];
    for (const [name, inode] of directory) if (inode.type === type) names.push(name);
    return names.sort().map((name) => `${folder}/${name}`);
  }

  /** The inodes that the path may refer to after a power cut. */
  #possibleAfterPowerCut(path: string): readonly (Inode | undefined)[] {
    let inodes: readonly (Inode | undefined)[] = [this.#machine.tree.root];
    for (const name of path.split("/").filter((part) => part !== ""))
      inodes = inodes.flatMap((inode) =>
        inode?.type === "directory" ? inode.possibleAfterPowerCut(name) : [undefined],
      );
    return inodes;
  }

  #flipFile(file: SimulatedFile, offset: number, bit: number): boolean {
    if (offset >= file.size) return false;
    file.flip(offset, bit & 7);
    this.events.record("file-flipped");
    return true;
  }

  #flipRow(db: SimulatedLevelDb, row: number, bit: number): boolean {
    const key = db.keys[row];
    const hit = key === undefined ? undefined : db.flip(key, bit);
    if (hit !== undefined) this.events.record(hit === "log" ? "log-flipped" : "table-flipped");
    return hit !== undefined;
  }

  #endSession(): void {
    const { tree, locked } = this.#machine;
    if (this.#session !== undefined) this.#session.isCrashed = true;
    this.#session = undefined;
    locked.clear();
    for (const { inode } of tree.contents()) if (inode.type === "level") inode.close();
  }

  #loseUnsynced(directory: SimulatedDirectory, lossRate: number): void {
    const { random } = this.#machine;
    const reverted = directory.loseUnsynced(random, lossRate);
    this.events.record("name-lost", reverted.length);
    for (const { inode } of reverted) if (inode?.type === "level") this.#maybeHalfRemove(inode);
    for (const [, inode] of directory.entries()) {
      if (inode.type === "directory") this.#loseUnsynced(inode, lossRate);
      else if (inode.type === "file") this.#loseUnsyncedBytes(inode, lossRate);
      else this.#loseUnsyncedBatches(inode, lossRate);
    }
  }

  /** Deleting a LevelDB is not atomic, so one whose deletion is undone may lack some of its files. */
  #maybeHalfRemove(db: SimulatedLevelDb): void {
    if (this.#machine.random() < 0.5) return;
    db.damage = "CURRENT is gone";
    this.events.record("level-half-removed");
  }

  #loseUnsyncedBytes(file: SimulatedFile, lossRate: number): void {
    const { pages, isTorn } = file.loseUnsynced(this.#machine.random, lossRate);
    this.events.record("page-lost", pages);
    if (isTorn) this.events.record("write-torn");
  }

  #loseUnsyncedBatches(db: SimulatedLevelDb, lossRate: number): void {
    const { batches, isHole } = db.loseUnsynced(this.#machine.random, lossRate);
    this.events.record("batch-lost", batches);
    if (isHole) this.events.record("batch-hole");
  }
}
