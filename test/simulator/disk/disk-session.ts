/** Implements `StorageDisk` for one process on a simulated disk. */

import assert from "node:assert/strict";
import {
  type DiskLock,
  type DiskSpace,
  LevelDbDamagedError,
  type LevelDbHandle,
  LevelDbLockedError,
  type StorageDisk,
  type WalTruncation,
} from "../../../node/storage/disk/storage-disk.ts";
import { systemError } from "./disk-faults.ts";
import { type DiskOperation, drawLatency } from "./disk-latency.ts";
import type { Machine } from "./machine.ts";
import { type Inode, SimulatedDirectory } from "./simulated-directory.ts";
import { pageBytes, SimulatedFile } from "./simulated-file.ts";
import { SimulatedLevelDb } from "./simulated-leveldb.ts";
import { SimulatedLevelDbHandle } from "./simulated-leveldb-handle.ts";

type Access = "read" | "write" | "update" | "synced" | "uncached";

/** How often the file system refuses to bypass its cache, at an open and again at each write. */
const refusalShare = 0.1;

/**
 * The clock determines when each call completes. After a crash, pending and later calls never complete and have no
 * further effect.
 */
export class DiskSession implements StorageDisk {
  readonly machine: Machine;
  isCrashed = false;
  readonly #open = new Map<number, { readonly path: string; readonly inode: Inode; readonly access: Access }>();
  #lastFd = 2;

  constructor(machine: Machine) {
    this.machine = machine;
  }

  /** Waits for the operation's latency, then applies the effect. */
  perform<T>(operation: DiskOperation, effect: () => T): Promise<T> {
    if (this.isCrashed) return new Promise<never>(() => undefined);
    const { clock, latency, random, latencyFactor } = this.machine;
    return new Promise((resolve, reject) => {
      clock.after(latencyFactor * drawLatency(latency[operation], random), () => {
        if (this.isCrashed) return;
        try {
          resolve(effect());
        } catch (error) {
          reject(error as Error);
        }
      });
    });
  }

  /** Like `perform`, but applies the effect at random before or after the wait, so a crash leaves the outcome open. */
  mutate<T>(operation: DiskOperation, effect: () => T): Promise<T> {
    if (this.isCrashed || this.machine.random() < 0.5) return this.perform(operation, effect);
    let value: T;
    try {
      value = effect();
    } catch (error) {
      return this.perform(operation, () => {
        throw error;
      });
    }
    return this.perform(operation, () => value);
  }

  create(path: string): Promise<number> {
    return this.mutate("names", () => {
      const { directory, name } = this.machine.tree.locate(path);
      if (directory.get(name) !== undefined) throw systemError("EEXIST", path);
      this.#requireSpace(path);
      const file = new SimulatedFile();
      directory.set(name, file);
      return this.#allocateFd(path, file, "write");
    });
  }

  open(path: string, access: Exclude<Access, "write">): Promise<number> {
    return this.perform("read", () => {
      if (access === "read") this.#requireReadable(path);
      const inode = this.machine.tree.lookup(path);
      if (inode === undefined) throw systemError("ENOENT", path);
      if (access === "uncached") this.#refuseAtRandom(path);
      return this.#allocateFd(path, inode, access);
    });
  }

  write(fd: number, parts: readonly Uint8Array[], position: number): Promise<void> {
    const { path, file } = this.#file(fd, "read");
    const isUncached = this.#openFile(fd).access === "uncached";
    if (isUncached) requireWholePages(parts, position);
    return this.mutate("write", () => {
      if (isUncached) this.#refuseAtRandom(path);
      const { faults, events, tree } = this.machine;
      if (faults.take("write", path)) {
        events.record("write-failed");
        throw systemError("EIO", `write, ${path}`);
      }
      const length = parts.reduce((sum, part) => sum + part.length, 0);
      const missing = tree.allocate(Math.max(0, position + length - file.size));
      const offset = faults.take("misdirect", path) ? this.#misdirect(file, position) : position;
      if (missing === 0) return file.write(parts, offset);
      file.write([Buffer.concat(parts).subarray(0, length - missing)], offset);
      events.record("disk-full");
      throw systemError("ENOSPC", `write, ${path}`);
    });
  }

  async writeSynced(fd: number, parts: readonly Uint8Array[], position: number): Promise<void> {
    await this.write(fd, parts, position);
    await this.syncFile(fd);
  }

  read(fd: number, into: Buffer, position: number): Promise<number> {
    const { path, file } = this.#file(fd, "write");
    return this.perform("read", () => {
      this.#requireReadable(path);
      if (file.isUnreadable(position, into.length)) throw systemError("EIO", `read, ${path}`);
      return file.read(into, position);
    });
  }

  sizeOf(fd: number): number {
    return this.#file(fd).file.size;
  }

  sizeAt(path: string): Promise<number | undefined> {
    return this.perform("read", () => {
      const inode = this.machine.tree.lookup(path);
      return inode?.type === "file" ? inode.size : undefined;
    });
  }

  syncFile(fd: number): Promise<void> {
    const { path, file } = this.#file(fd);
    return this.#sync(path, file);
  }

  syncDirectory(fd: number): Promise<void> {
    const { path, inode } = this.#openFile(fd);
    if (inode.type === "directory") return this.#sync(path, inode);
    return this.perform("sync", () => undefined);
  }

  close(fd: number): void {
    this.#openFile(fd);
    this.#open.delete(fd);
  }

  names(path: string): Promise<readonly string[]> {
    return this.perform("read", () => {
      this.#requireReadable(path);
      const entries = this.machine.tree.directory(path).entries();
      return entries.map(([name]) => name);
    });
  }

  makeDirectory(path: string): Promise<void> {
    return this.mutate("names", () => {
      this.#requireSpace(path);
      this.#makeDirectory(path);
    });
  }

  removeTree(path: string): Promise<void> {
    return this.mutate("names", () => {
      if (this.machine.tree.lookup(path) !== undefined) this.#removeEntry(path);
    });
  }

  rename(from: string, to: string): Promise<void> {
    return this.mutate("names", () => {
      const { tree } = this.machine;
      const source = tree.locate(from);
      const target = tree.locate(to);
      const inode = source.directory.get(source.name);
      if (inode === undefined) throw systemError("ENOENT", from);
      const replaced = target.directory.get(target.name);
      target.directory.set(target.name, inode);
      source.directory.set(source.name, undefined);
      if (replaced !== undefined) tree.onUnlinked(replaced);
    });
  }

  link(from: string, to: string): Promise<void> {
    return this.mutate("names", () => {
      const { tree } = this.machine;
      const inode = tree.lookup(from);
      const { directory, name } = tree.locate(to);
      if (inode === undefined) throw systemError("ENOENT", from);
      if (inode.type !== "file") throw systemError("EPERM", from);
      if (directory.get(name) !== undefined) throw systemError("EEXIST", to);
      this.#requireSpace(to);
      inode.wasLinked = true;
      directory.set(name, inode);
    });
  }

  unlink(path: string): Promise<boolean> {
    return this.mutate("names", () => {
      const inode = this.machine.tree.lookup(path);
      if (inode === undefined) return false;
      if (inode.type !== "file") throw systemError("EISDIR", path);
      this.machine.witness.removing(path);
      this.#removeEntry(path);
      this.machine.witness.removed(path);
      return true;
    });
  }

  space(_path: string): Promise<DiskSpace> {
    return this.perform("read", () => {
      const { freeBytes, capacityBytes } = this.machine.tree;
      return { freeBytes: Math.min(freeBytes, 2 ** 40), totalBytes: Math.min(capacityBytes, 2 ** 40) };
    });
  }

  lock(path: string): Promise<DiskLock> {
    return this.mutate("names", () => {
      const { locked } = this.machine;
      const parts = path.split("/");
      for (let depth = 2; depth < parts.length; depth += 1) this.#makeDirectory(parts.slice(0, depth).join("/"));
      const folder = this.#makeDirectory(path);
      if (locked.has(folder)) throw new LevelDbLockedError(path, "this process");
      locked.add(folder);
      return {
        release: () =>
          this.perform("names", () => {
            locked.delete(folder);
          }),
      };
    });
  }

  async createLevelDb(path: string): Promise<LevelDbHandle> {
    const db = new SimulatedLevelDb();
    db.damage = "creation did not complete";
    const directory = await this.mutate("names", () => {
      const location = this.machine.tree.locate(path);
      if (location.directory.get(location.name) !== undefined) throw systemError("EEXIST", path);
      this.#requireSpace(path);
      location.directory.set(location.name, db);
      return location.directory;
    });
    await this.#sync(path, directory);
    db.damage = undefined;
    db.open();
    return new SimulatedLevelDbHandle(this, path, db);
  }

  levelDbBytes(path: string): Promise<number> {
    return this.perform("read", () => this.#levelDbAt(path).sizeBytes);
  }

  repairLevelDb(path: string): Promise<WalTruncation | undefined> {
    return this.perform("read", () => {
      const inode = this.#levelDbAt(path);
      const cut = inode.damage === undefined ? inode.truncateWal(path) : undefined;
      if (cut !== undefined) this.machine.events.record("level-cut");
      return cut;
    });
  }

  openLevelDb(path: string): Promise<LevelDbHandle> {
    return this.perform("read", () => {
      const { tree, events } = this.machine;
      const inode = this.#levelDbAt(path);
      if (inode.damage !== undefined) {
        events.record("level-damaged");
        throw new LevelDbDamagedError(`${path}: ${inode.damage}`);
      }
      if (inode.isOpen) throw new LevelDbLockedError(path, "this process");
      if (tree.freeBytes === 0) throw new Error(`IO error: ${path}: No space left on device`);
      inode.open();
      return new SimulatedLevelDbHandle(this, path, inode);
    });
  }

  /**
   * A folder with an invalid `CURRENT` counts as a damaged LevelDB.
   * @throws a system error, including for a missing `CURRENT`
   */
  #levelDbAt(path: string): SimulatedLevelDb {
    this.#requireReadable(path);
    const inode = this.machine.tree.lookup(path);
    if (inode?.type === "level") return inode;
    if (inode?.type === "file") throw systemError("ENOTDIR", path);
    if (inode?.get("CURRENT") === undefined) throw systemError("ENOENT", `${path}/CURRENT`);
    const damaged = new SimulatedLevelDb();
    damaged.damage = "CURRENT is invalid";
    return damaged;
  }

  /** Changes made before the call are durable when it resolves. */
  #sync(path: string, inode: SimulatedFile | SimulatedDirectory): Promise<void> {
    const { faults, events } = this.machine;
    const finish = startSync(inode);
    return this.perform("sync", () => {
      const hasFailed = faults.take("sync", path);
      finish(hasFailed);
      if (!hasFailed) return;
      events.record("sync-failed");
      throw systemError("EIO", `sync, ${path}`);
    });
  }

  #makeDirectory(path: string): SimulatedDirectory {
    const { directory, name } = this.machine.tree.locate(path);
    const existing = directory.get(name);
    if (existing?.type === "directory") return existing;
    if (existing !== undefined) throw systemError("EEXIST", path);
    const created = new SimulatedDirectory();
    directory.set(name, created);
    return created;
  }

  #removeEntry(path: string): void {
    const { tree } = this.machine;
    const { directory, name } = tree.locate(path);
    const inode = directory.get(name);
    directory.set(name, undefined);
    if (inode !== undefined) tree.onUnlinked(inode);
  }

  /** @throws a system error if a read failure is injected for the path */
  #requireReadable(path: string): void {
    if (this.machine.readFailures.size === 0) return;
    for (const [part, code] of this.machine.readFailures) {
      if (!path.includes(part)) continue;
      this.machine.events.record("read-refused");
      throw systemError(code, `read, ${path}`);
    }
  }

  #refuseAtRandom(path: string): void {
    if (this.machine.random() < refusalShare) throw systemError("EINVAL", path);
  }

  #requireSpace(path: string): void {
    if (this.machine.tree.freeBytes > 0) return;
    this.machine.events.record("disk-full");
    throw systemError("ENOSPC", path);
  }

  #misdirect(file: SimulatedFile, position: number): number {
    if (file.size < 2 * pageBytes) return position;
    this.machine.events.record("write-misdirected");
    return position >= pageBytes ? position - pageBytes : position + pageBytes;
  }

  #allocateFd(path: string, inode: Inode, access: Access): number {
    this.#lastFd += 1;
    this.#open.set(this.#lastFd, { path, inode, access });
    return this.#lastFd;
  }

  #openFile(fd: number): { readonly path: string; readonly inode: Inode; readonly access: Access } {
    const openFile = this.#open.get(fd);
    if (openFile === undefined) throw systemError("EBADF", String(fd));
    return openFile;
  }

  #file(fd: number, forbiddenAccess?: Access): { readonly path: string; readonly file: SimulatedFile } {
    const { path, inode, access } = this.#openFile(fd);
    if (access === forbiddenAccess) throw systemError("EBADF", `${path} is open to ${access}`);
    if (inode.type !== "file") throw systemError("EISDIR", path);
    return { path, file: inode };
  }
}

/** Not a system error, which the writer would take for a refusal and hide. Only a resizable buffer starts at a page. */
function requireWholePages(parts: readonly Uint8Array[], position: number): void {
  for (const { buffer, byteOffset, length } of parts) {
    assert.ok(buffer instanceof ArrayBuffer && buffer.resizable, "an uncached write needs an aligned buffer");
    assert.deepEqual([position % pageBytes, byteOffset % pageBytes, length % pageBytes], [0, 0, 0]);
  }
}

/** Starts a sync, and returns the function that completes it. */
function startSync(inode: SimulatedFile | SimulatedDirectory): (hasFailed: boolean) => void {
  if (inode.type === "file") {
    const through = inode.beginSync();
    return (hasFailed) => (hasFailed ? inode.failSync(through) : inode.endSync(through));
  }
  const through = inode.beginSync();
  return (hasFailed) => (hasFailed ? inode.failSync(through) : inode.endSync(through));
}
