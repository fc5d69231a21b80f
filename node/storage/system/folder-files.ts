/**
 * The file operations of a remote that is a folder (`remote/folder/`). They need only what FAT and SMB have too: no
 * links, modes or locks. No file stays open, so that the disk can be unmounted.
 */

import { mkdir, open, readdir, realpath, rename, rm, stat, statfs, truncate, unlink } from "node:fs/promises";
import { systemFiles } from "./system-files.ts";

const pieceBytes = 1024 ** 2;
const fatType = 0x4d44;

export function errnoOf(error: unknown): string | undefined {
  return error instanceof Error && "syscall" in error ? (error as NodeJS.ErrnoException).code : undefined;
}

/** Returns a handler for `catch` that drops these errors of the system. */
export function ignoring(...codes: readonly string[]): (error: unknown) => undefined {
  return (error) => {
    if (!codes.includes(errnoOf(error) ?? "")) throw error;
  };
}

export const folderFiles = {
  rename,
  truncate,
  unlink,
  stat: (path: string) => stat(path),
  names: (path: string) => readdir(path),
  realPath: (path: string) => realpath(path),
  makeFolder: (path: string) => mkdir(path),
  removeTree: (path: string) => rm(path, { recursive: true, force: true }),
  isFat: async (path: string) => (await statfs(path)).type === fatType,

  /** Undefined if the file system does not tell, like some FUSE mounts. */
  async space(path: string) {
    const { freeBytes = 0, totalBytes = 0 } = (await systemFiles.space(path).catch(() => undefined)) ?? {};
    return totalBytes > 0 ? { freeBytes, totalBytes } : undefined;
  },

  /** Reads up to `length` bytes. `sizeBytes` is the size of the file. */
  async read(path: string, offset = 0, length = Number.POSITIVE_INFINITY) {
    await using file = await open(path, "r");
    const { size } = await file.stat();
    const buffer = Buffer.allocUnsafeSlow(Math.max(0, Math.min(length, size - offset)));
    let filled = 0;
    while (filled < buffer.length) {
      const { bytesRead } = await file.read(buffer, filled, buffer.length - filled, offset + filled);
      if (bytesRead === 0) break;
      filled += bytesRead;
    }
    return { bytes: buffer.subarray(0, filled), sizeBytes: size };
  },

  /** Writes and syncs a new file, or with `offset` a part of an existing one. */
  async write(path: string, bytes: Uint8Array, signal: AbortSignal, offset?: number): Promise<void> {
    await using file = await open(path, offset === undefined ? "wx" : "r+");
    // A copy, because the caller may free `bytes` after an abort, while the system is still writing.
    const piece = Buffer.allocUnsafeSlow(Math.min(pieceBytes, bytes.length));
    for (let at = 0; at < bytes.length && !signal.aborted;) {
      const next = bytes.subarray(at, at + pieceBytes);
      piece.set(next);
      at += (await file.write(piece, 0, next.length, (offset ?? 0) + at)).bytesWritten;
    }
    await file.sync();
    signal.throwIfAborted();
  },

  /** Some network and FUSE file systems cannot sync a folder. */
  async syncFolder(path: string): Promise<void> {
    await using folder = await open(path, "r");
    await folder.sync().catch(ignoring("EINVAL", "ENOTSUP", "ENOSYS"));
  },
};
