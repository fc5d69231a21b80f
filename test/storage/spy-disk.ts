/** A `StorageDisk` wrapper that records calls, and lets tests delay them or inject failures. */

import type { LevelDbHandle, LevelDbReader, StorageDisk } from "../../node/storage/disk/storage-disk.ts";
import { systemDisk } from "../../node/storage/system/system-disk.ts";

export type DiskOperation =
  | "make-directory"
  | "remove-tree"
  | "create"
  | "open"
  | "write"
  | "read"
  | "sync-file"
  | "sync-directory"
  | "rename"
  | "link"
  | "unlink"
  | "create-level"
  | "cut-level"
  | "open-level"
  | "level-write"
  | "level-sync";

export interface DiskCall {
  readonly operation: DiskOperation;
  /** The target of the call; for a rename, the new name. */
  readonly path: string;
  /** The size of a file read or write. */
  readonly bytes: number;
}

/** A disk whose methods a test can replace. */
export interface SpyDisk extends Mutable<StorageDisk> {
  /** The successful calls, in order of completion. */
  readonly done: DiskCall[];
  /** Runs before each call. Throwing fails the call, and a pending promise delays it. */
  before: (call: DiskCall) => void | Promise<void>;
  /** Overrides the read methods of a LevelDB; by default none. */
  reads: (path: string, level: LevelDbReader) => Partial<LevelDbReader>;
  /** Overrides the read methods of a LevelDB snapshot; by default none. */
  snapshots: (level: LevelDbReader) => Partial<LevelDbReader>;
}

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

export function spyDisk(inner: StorageDisk = systemDisk): SpyDisk {
  const paths = new Map<number, string>();
  const watch = async <Result>(
    operation: DiskOperation,
    path: string,
    bytes: number,
    call: () => Promise<Result>,
  ): Promise<Result> => {
    const diskCall = { operation, path, bytes };
    await spy.before(diskCall);
    const result = await call();
    spy.done.push(diskCall);
    return result;
  };
  const opened = async (path: string, fd: number): Promise<number> => {
    paths.set(fd, path);
    return fd;
  };
  const readsOf = (level: LevelDbReader): LevelDbReader => ({
    get: (key) => level.get(key),
    rows: (range, groupBytes) => level.rows(range, groupBytes),
    first: (range, limit) => level.first(range, limit),
  });
  const reader = (path: string, level: LevelDbReader): LevelDbReader => ({
    ...readsOf(level),
    ...spy.reads(path, level),
  });
  const watched = (path: string, level: LevelDbHandle): LevelDbHandle => ({
    get: (key) => reader(path, level).get(key),
    rows: (range, groupBytes) => reader(path, level).rows(range, groupBytes),
    first: (range, limit) => reader(path, level).first(range, limit),
    snapshot: () => {
      const snapshot = level.snapshot();
      return { ...readsOf(snapshot), close: () => snapshot.close(), ...spy.snapshots(snapshot) };
    },
    eraseDeleted: (signal) => level.eraseDeleted(signal),
    close: () => level.close(),
    write: (writes, options) => watch("level-write", path, 0, () => level.write(writes, options)),
    sync: () => watch("level-sync", path, 0, () => level.sync()),
  });
  const nameOf = (fd: number) => paths.get(fd) ?? "unknown";
  const spy: SpyDisk = {
    done: [],
    before: () => undefined,
    reads: () => ({}),
    snapshots: () => ({}),
    makeDirectory: (path) => watch("make-directory", path, 0, () => inner.makeDirectory(path)),
    removeTree: (path) => watch("remove-tree", path, 0, () => inner.removeTree(path)),
    create: (path) => watch("create", path, 0, async () => opened(path, await inner.create(path))),
    open: (path, access) => watch("open", path, 0, async () => opened(path, await inner.open(path, access))),
    write: (fd, parts, at) =>
      watch(
        "write",
        nameOf(fd),
        parts.reduce((sum, part) => sum + part.length, 0),
        () => inner.write(fd, parts, at),
      ),
    writeSynced: async (fd, parts, at) => {
      await spy.write(fd, parts, at);
      await spy.syncFile(fd);
    },
    read: (fd, into, at) => watch("read", nameOf(fd), into.length, () => inner.read(fd, into, at)),
    syncFile: (fd) => watch("sync-file", nameOf(fd), 0, () => inner.syncFile(fd)),
    syncDirectory: (fd) => watch("sync-directory", nameOf(fd), 0, () => inner.syncDirectory(fd)),
    rename: (from, to) => watch("rename", to, 0, () => inner.rename(from, to)),
    link: (from, to) => watch("link", to, 0, () => inner.link(from, to)),
    unlink: (path) => watch("unlink", path, 0, () => inner.unlink(path)),
    createLevelDb: (path, memory) =>
      watch("create-level", path, 0, async () => watched(path, await inner.createLevelDb(path, memory))),
    repairLevelDb: (path) => watch("cut-level", path, 0, () => inner.repairLevelDb(path)),
    openLevelDb: (path, memory) =>
      watch("open-level", path, 0, async () => watched(path, await inner.openLevelDb(path, memory))),
    close: (fd) => inner.close(fd),
    sizeOf: (fd) => inner.sizeOf(fd),
    sizeAt: (path) => inner.sizeAt(path),
    names: (path) => inner.names(path),
    space: (path) => inner.space(path),
    levelDbBytes: (path) => inner.levelDbBytes(path),
    lock: (path) => inner.lock(path),
  };
  return spy;
}

/** Whether the call changes something, or makes a change durable. */
export function isChange({ operation }: DiskCall): boolean {
  return !["open", "read", "open-level", "cut-level"].includes(operation);
}

/** Creates a system error with the given code. */
export function systemError(code: string): Error {
  return Object.assign(new Error(`${code}: injected`), { code });
}

/** Makes `method` fail with EIO for one path. Returns a function that ends the fault. */
export function failAt(disk: SpyDisk, method: "names" | "sizeAt" | "space", path: string): () => void {
  const original = disk[method];
  const failing = (at: string) => (at === path ? Promise.reject(systemError("EIO")) : original(at));
  Object.assign(disk, { [method]: failing });
  return () => void Object.assign(disk, { [method]: original });
}
