/**
 * Reads linked blobs, whose payload is spread over several hard-linked files (`linked-format.ts`). It presents them to
 * `blob-reader.ts` as if they were one ordinary blob file.
 */

import { join } from "node:path";
import { hasCode } from "../../base/errors.ts";
import { listDirectory } from "../disk/directories.ts";
import { readFailure } from "../disk/disk-errors.ts";
import { type BlobFile, damagedError, openBlobFile, readExactly } from "./blob-file.ts";
import { type BlobContent, type BlobHeader, extentsOffset, headerBytes } from "./blob-format.ts";
import { encodeExtents, extentName, extentsOfNames, findExtent, folderSuffix } from "./linked-format.ts";

/**
 * Returns the content of a linked blob whose own file is open as `fd`. Positions are those of an ordinary blob file.
 */
export async function openLinkedContent(
  file: BlobFile,
  fd: number,
  header: BlobHeader,
  length: number,
): Promise<BlobContent> {
  const { sizeBytes } = header.blob;
  const listAt = extentsOffset(sizeBytes);
  const extents = new ExtentFiles(file, await readExactly(file, fd, listAt, length - listAt));
  return {
    header,
    onFailure: file.onFailure,
    bytes: (position, count, into) =>
      position < headerBytes + sizeBytes
        ? extents.read(position - headerBytes, count, into)
        : readExactly(file, fd, position - sizeBytes, count, into),
    close: () => {
      extents.close();
      file.disk.close(fd);
    },
  };
}

/**
 * Reads part of the payload without verifying it, using only the file names in the blob's folder. Returns undefined if
 * the blob has no folder.
 * @throws {DepositoError} `blob-damaged`, `storage-unreadable`
 */
export async function readUnverifiedExtents(
  file: BlobFile,
  start: number,
  length: number,
): Promise<Buffer | undefined> {
  const names = await listDirectory(file.disk, folderOf(file)).catch((error: unknown) => {
    throw readFailure(`blob ${file.blobId}`, error, "blob-damaged");
  });
  const list = encodeExtents(extentsOfNames(names));
  if (list.length === 0) return undefined;
  const extents = new ExtentFiles(file, list);
  try {
    return await extents.read(start, length);
  } finally {
    extents.close();
  }
}

function folderOf({ path, linksPath }: BlobFile): string {
  return linksPath ?? path + folderSuffix;
}

/** Reads across the files of a linked blob, keeping one open at a time. Calls must not overlap. */
class ExtentFiles {
  readonly #file: BlobFile;
  readonly #list: Buffer;
  #open: { readonly name: string; readonly fd: number } | undefined;

  constructor(file: BlobFile, list: Buffer) {
    this.#file = file;
    this.#list = list;
  }

  async read(position: number, length: number, into: Buffer = Buffer.allocUnsafeSlow(length)): Promise<Buffer> {
    for (let filled = 0; filled < length;) {
      const at = position + filled;
      const extent = findExtent(this.#list, at);
      if (at < extent.start) throw damagedError(this.#file.blobId, `no extent contains byte ${at}`);
      const count = Math.min(length - filled, extent.end - at);
      const fd = await this.#descriptorOf(extentName(extent));
      await readExactly(this.#file, fd, extent.offset + at - extent.start, count, into.subarray(filled));
      filled += count;
    }
    return into.subarray(0, length);
  }

  close(): void {
    if (this.#open !== undefined) this.#file.disk.close(this.#open.fd);
    this.#open = undefined;
  }

  async #descriptorOf(name: string): Promise<number> {
    if (this.#open?.name === name) return this.#open.fd;
    this.close();
    const file = this.#file;
    const fd = await openBlobFile({ ...file, path: join(folderOf(file), name) }).catch((error: unknown) => {
      throw hasCode(error, "blob-not-found") ? damagedError(file.blobId, `its extent ${name} is missing`) : error;
    });
    this.#open = { name, fd };
    return fd;
  }
}
