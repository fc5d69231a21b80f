/**
 * The reader's only access to MinIO's files. It never writes. A result is undefined only if the file does not exist:
 * a fault of the medium is an `UnreadableError`, and any other failure is a refusal, which no flag can skip.
 */

import { isUtf8 } from "node:buffer";
import * as fs from "node:fs";
import { constants } from "node:os";
import { promisify } from "node:util";
import { unreadableRefusal } from "../../server/directory/minio-state.ts";
import { UnreadableError } from "../problems.ts";

// These cost half as much as the file handles of fs/promises.
const open = promisify(fs.open);
const readv = promisify(fs.readv);

/** Without O_NONBLOCK, opening a named pipe would wait for ever. */
const readOnly = fs.constants.O_RDONLY | fs.constants.O_NOFOLLOW | fs.constants.O_NONBLOCK;
/** A folder up to this size has few entries, and is listed with one call. */
const smallFolderBytes = 16 * 1024;

const { EIO, ENXIO, ENODEV, EBADMSG } = constants.errno;
/** How a failing disk answers. XFS and ext4 report damaged metadata as EBADMSG or EUCLEAN, which Node does not name. */
const mediumFaults = new Map(
  Object.entries({ EIO, ENXIO, ENODEV, EBADMSG, EUCLEAN: 117 }).map(([name, number]) => [-number, name]),
);

export type FolderEntry = fs.Dirent<Buffer>;

/** Reads a file, or its first `maxBytes`. */
export async function readBytes(path: string, maxBytes = Infinity): Promise<Buffer | undefined> {
  return (await readInto(path, 0, (sizeBytes) => [Buffer.allocUnsafe(Math.min(sizeBytes, maxBytes))]))?.[0];
}

/** Fills the buffers that `allocate` makes, one after the other, with the file's bytes from `position`. */
export async function readInto(
  path: string,
  position: number,
  allocate: (fileBytes: number) => Buffer[],
): Promise<Buffer[] | undefined> {
  let descriptor: number | undefined;
  try {
    descriptor = await open(path, readOnly);
    // Opening has loaded the inode, so this does not wait for the disk.
    const stats = fs.fstatSync(descriptor);
    if (stats.isDirectory()) return undefined;
    const buffers = allocate(stats.size);
    for (let rest = buffers, offset = position; rest.some(({ length }) => length > 0);) {
      let { bytesRead } = await readv(descriptor, rest, offset);
      if (bytesRead === 0) throw new UnreadableError("damaged", `${path} has become shorter`);
      offset += bytesRead;
      rest = rest.map((buffer) => {
        const filled = Math.min(bytesRead, buffer.length);
        bytesRead -= filled;
        return buffer.subarray(filled);
      });
    }
    return buffers;
  } catch (error) {
    return absentOrThrow(error, path);
  } finally {
    if (descriptor !== undefined) fs.closeSync(descriptor);
  }
}

/** Describes a symbolic link itself, not its target. */
export function statOf(path: string): Promise<fs.Stats | undefined> {
  return fs.promises.lstat(path).catch((error: unknown) => absentOrThrow(error, path));
}

/**
 * Lists a folder in bounded memory. A large one is opened only when its first entry is asked for. A small one is read
 * at once, at a third of the cost: looking for its `xl.meta` has just brought it into the cache.
 */
export function listFolder(path: string): FolderEntry[] | AsyncGenerator<FolderEntry> {
  try {
    // Some file systems give every folder the size 0.
    const { size } = fs.lstatSync(path);
    if (size === 0 || size > smallFolderBytes) return streamFolder(path);
    return fs.readdirSync(path, { withFileTypes: true, encoding: "buffer" });
  } catch (error) {
    return absentOrThrow(error, path) ?? [];
  }
}

async function* streamFolder(path: string): AsyncGenerator<FolderEntry> {
  try {
    // Node's types lack this encoding, which keeps names that are not UTF-8.
    const folder = await fs.promises.opendir(path, { encoding: "buffer" as BufferEncoding, bufferSize: 512 });
    yield* folder as AsyncIterable<unknown> as AsyncIterable<FolderEntry>;
  } catch (error) {
    absentOrThrow(error, path);
  }
}

/** Undefined if the name is not UTF-8. */
export function nameOf(entry: FolderEntry): string | undefined {
  return isUtf8(entry.name) ? entry.name.toString() : undefined;
}

export function linkError(path: string): UnreadableError {
  return new UnreadableError("link", `${path} is a symbolic link, which the import does not follow`);
}

/** Returns `error` if it concerns one object. @throws any other error */
export function asUnreadable(error: unknown): UnreadableError {
  if (error instanceof UnreadableError) return error;
  throw error;
}

function absentOrThrow(error: unknown, path: string): undefined {
  if (error instanceof UnreadableError) throw error;
  const { code, errno = 0 } = error as NodeJS.ErrnoException;
  if (code === "ENOENT" || code === "ENOTDIR") return undefined;
  if (code === "ELOOP") throw linkError(path);
  const fault = mediumFaults.get(errno);
  if (fault !== undefined) throw new UnreadableError("damaged", `the disk cannot read ${path} (${fault})`);
  throw unreadableRefusal(path, error);
}
