import type { Clock, Random } from "../../../node/base/clock.ts";
import { invariant } from "../../../node/base/invariant.ts";
import type { Row, StorageDisk } from "../../../node/storage/disk/storage-disk.ts";
import { DiskEvents } from "./disk-events.ts";
import { ArmedFaults } from "./disk-faults.ts";
import { type DiskLatency, defaultLatency } from "./disk-latency.ts";
import { DiskSession } from "./disk-session.ts";
import { FileTree, sizeOf } from "./file-tree.ts";
import type { DiskWitness, Machine } from "./machine.ts";
import type { Inode, SimulatedDirectory } from "./simulated-directory.ts";
import type { SimulatedFile } from "./simulated-file.ts";
import type { SimulatedLevelDb } from "./simulated-leveldb.ts";
import { keyToString } from "./sorted-rows.ts";

export interface SimulatedDiskOptions {
  /** Gives the moment at which each call ends; nothing else ever waits. */
  readonly clock: Pick<Clock, "after">;
  /** Everything that is left to chance; the same numbers give the same disk, bit for bit. */
  readonly random: Random;
  readonly latency?: Partial<DiskLatency>;
  /** Room for files and rows; undefined: without end. */
  readonly capacityBytes?: number;
  readonly observer?: Partial<DiskWitness>;
  /** How much of a LevelDB's write-ahead log goes into one file; a table takes its place a while later. */
  readonly walBytes?: number;
}

/** A file or LevelDB that can be damaged. */
export interface DiskEntry {
  readonly path: string;
  readonly type: "file" | "level";
  /** Where a bit of it can be flipped: its bytes, or its rows. */
  readonly flipPositions: number;
}

/**
 * A disk in memory that tells what is written from what is synced.
 *
 *   boot() ──► a StorageDisk for one process ──► crash(): no call of that process ends any more
 *     ▲                                                       │ what was not synced may be gone, torn, or have holes
 *     └───────────────────────────────────────────────────────┘
 *
 * | what was not synced | after a power cut |
 * | --- | --- |
 * | pages of a file | each of 4 KiB by itself old or new, the last write torn between sectors of 512 bytes, the file shorter |
 * | names of a directory | each by itself old or new; so a renamed file has the old name, the new one, both or neither |
 * | batches of a LevelDB | a beginning of them, or pieces with holes between; `repairLevelDb` makes a beginning of it |
 *
 * A failed sync condemns what it was for: later syncs succeed, and it is gone all the same. A LevelDB of which one write
 * failed takes all further ones and keeps none.
 */
export class SimulatedDisk {
  readonly events = new DiskEvents();
  readonly #machine: Machine;
  #session: DiskSession | undefined;
  /** Folders that were taken away, by their paths. */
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
      refusals: new Map(),
      events: this.events,
      slowness: 1,
      locked: new Set(),
    };
    if (capacityBytes !== undefined) this.#machine.tree.capacityBytes = capacityBytes;
  }

  /** The disk, as the process sees it that starts now; the one before must have crashed, or have let go of everything. */
  boot(): StorageDisk {
    invariant(this.#machine.locked.size === 0, () => "a process still has a folder locked");
    this.#endSession();
    this.#session = new DiskSession(this.#machine);
    return this.#session;
  }

  /** Ends the process that runs on it. `power-cut`: what was not synced may be lost; `kill`: nothing written is. */
  crash(how: "power-cut" | "kill"): void {
    this.events.record(how);
    this.#endSession();
    const { tree, faults, random } = this.#machine;
    faults.clear();
    if (how === "power-cut") this.#loseUnsynced(tree.root, [0.1, 0.5, 0.9, 1][Math.floor(random() * 4)] ?? 1);
    tree.recountUsage();
  }

  /** The next sync of something whose path has `path` in it fails, and what it was for is lost with the power. */
  failNextSync(path = ""): void {
    this.#machine.faults.arm({ on: "sync", path });
  }

  /** The next write to something whose path has `path` in it fails. */
  failNextWrite(path = ""): void {
    this.#machine.faults.arm({ on: "write", path });
  }

  /** The next write to a file of more than a page, whose path has `path` in it, lands a page beside its place. */
  misdirectNextWrite(path: string): void {
    this.#machine.faults.arm({ on: "misdirect", path });
  }

  /** Nothing is armed any more. */
  clearFaults(): void {
    this.#machine.faults.clear();
  }

  /** Nothing whose path has `path` in it can be read until `restoreReads`: the system answers with `code`. Nothing is lost by that. */
  failReads(path: string, code: string): void {
    this.#machine.refusals.set(path, code);
  }

  restoreReads(): void {
    this.#machine.refusals.clear();
  }

  /** Takes a folder away, with all that is in it; the result puts it back, together with what was written in its place. */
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

  /** Leaves room for so many bytes. */
  fill(leaveBytes: number): void {
    this.#machine.tree.capacityBytes = this.#machine.tree.usedBytes + leaveBytes;
  }

  /** The size of the disk from now on. */
  set capacityBytes(bytes: number) {
    this.#machine.tree.capacityBytes = bytes;
  }

  get usedBytes(): number {
    return this.#machine.tree.usedBytes;
  }

  /** What lies at `path` takes so much. */
  bytesAt(path: string): number {
    const inode = this.#machine.tree.lookup(path);
    return inode === undefined ? 0 : sizeOf(inode);
  }

  /** Everything takes `times` as long from now on. */
  slowDown(times: number): void {
    this.#machine.slowness = times;
  }

  /** Files and LevelDBs, in the order of their paths. */
  contents(): readonly DiskEntry[] {
    return this.#machine.tree.contents().map(({ path, inode }) => ({
      path,
      type: inode.type,
      flipPositions: inode.type === "file" ? inode.size : inode.keys.length,
    }));
  }

  /** Whether the file is linked under another name as well. */
  hasOtherLink(path: string): boolean {
    const { tree } = this.#machine;
    const file = tree.lookup(path);
    return tree.contents().some((entry) => entry.inode === file && entry.path !== path);
  }

  /** Paths of the LevelDBs in a folder whose names begin with `prefix`, in their order. */
  levelDbsIn(folder: string, prefix: string): readonly string[] {
    return this.#pathsOfType(folder, "level").filter((path) => path.startsWith(`${folder}/${prefix}`));
  }

  /** Paths of the files in a folder, in their order. */
  filesIn(folder: string): readonly string[] {
    return this.#pathsOfType(folder, "file");
  }

  /** Whether `predicate` finds it: as things are, or with every folder that was taken away in its place. */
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

  /** What a file holds after a power cut that takes everything that was not synced; undefined where its name may go. */
  durableFile(path: string): Buffer | undefined {
    const [inode, ...others] = new Set(this.#possibleAfterPowerCut(path));
    return inode?.type === "file" && others.length === 0 ? inode.durableBytes() : undefined;
  }

  /** What a file holds, as processes see it until its next change; undefined when it is not there. */
  visibleFile(path: string): Buffer | undefined {
    const inode = this.#machine.tree.lookup(path);
    return inode?.type === "file" ? inode.bytes : undefined;
  }

  /** The rows of the LevelDB of that path, as its process sees them; none when there is none. */
  rowsOf(path: string): readonly Row[] {
    const inode = this.#machine.tree.lookup(path);
    return inode?.type === "level" ? [...inode.rows.all()] : [];
  }

  /** One of them. */
  rowOf(path: string, key: Uint8Array): Uint8Array | undefined {
    const inode = this.#machine.tree.lookup(path);
    return inode?.type === "level" ? inode.rows.get(keyToString(key))?.value : undefined;
  }

  /** Whether a whole file of that path, this one or the one that it replaces, is there after a power cut. */
  isDurable(path: string): boolean {
    return this.#possibleAfterPowerCut(path).every((inode) => inode?.type === "file" && inode.isDurable);
  }

  /** What the file of that path holds after a power cut that takes everything that was not synced. */
  durableBytes(path: string): Buffer | undefined {
    const inode = this.#machine.tree.lookup(path);
    return inode?.type === "file" ? inode.durableBytes() : undefined;
  }

  /** What a row of the LevelDB of that path holds after a power cut that takes everything that was not synced. */
  durableRow(path: string, key: Uint8Array): Uint8Array | undefined {
    const inode = this.#machine.tree.lookup(path);
    return inode?.type === "level" ? inode.durableRow(keyToString(key))?.value : undefined;
  }

  /**
   * Flips one bit where it lies: in a file at `at`, or of a row of a LevelDB, the `at`-th. A damaged table serves the wrong value
   * until it is opened again, and is then refused; damage in the write-ahead log is met at the next start. False: nothing
   * lies there.
   */
  flip(path: string, at: number, bit: number): boolean {
    const inode = this.#machine.tree.lookup(path);
    if (inode?.type === "file") return this.#flipFile(inode, at, bit);
    return inode?.type === "level" && this.#flipRow(inode, at, bit);
  }

  #pathsOfType(folder: string, type: Inode["type"]): readonly string[] {
    const directory = this.#machine.tree.lookup(folder);
    if (directory?.type !== "directory") return [];
    const names: string[] = [];
    for (const [name, inode] of directory) if (inode.type === type) names.push(name);
    return names.sort().map((name) => `${folder}/${name}`);
  }

  /** What the path may stand for after a power cut. */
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

  /** A LevelDB that was being removed: its files go one after the other. */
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
