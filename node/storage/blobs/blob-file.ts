/**
 * Low-level helpers that open and read the file of one blob and translate system errors into `DepositoError`s. The blob
 * readers are built on them.
 */

import { DepositoError } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import { readFailure } from "../disk/disk-errors.ts";
import { type StorageDisk, systemErrorCode } from "../disk/storage-disk.ts";

export interface BlobFile {
  readonly blobId: BlobId;
  readonly path: string;
  /** The folder of a linked blob, if it is not beside `path`. */
  readonly linksPath?: string;
  readonly disk: StorageDisk;
  /** Called once for each failed read, with `blob-damaged` or `storage-unreadable`. */
  readonly onFailure: (error: DepositoError) => void;
}

/** @throws {DepositoError} `blob-not-found`, `storage-unreadable` */
export async function openBlobFile({ blobId, path, disk }: BlobFile): Promise<number> {
  try {
    return await disk.open(path, "read");
  } catch (error) {
    if (systemErrorCode(error) === "ENOENT")
      throw new DepositoError("blob-not-found", `blob ${blobId} is not on this node`);
    throw readFailure(`blob ${blobId}`, error, "blob-damaged");
  }
}

export function fileLength({ blobId, disk }: BlobFile, fd: number): number {
  try {
    return disk.sizeOf(fd);
  } catch (error) {
    throw readFailure(`blob ${blobId}`, error, "blob-damaged");
  }
}

export async function readExactly(
  { blobId, disk }: BlobFile,
  fd: number,
  position: number,
  length: number,
  buffer: Buffer = Buffer.allocUnsafeSlow(length),
): Promise<Buffer> {
  const into = buffer.subarray(0, length);
  let bytesRead: number;
  try {
    bytesRead = await disk.read(fd, into, position);
  } catch (error) {
    throw readFailure(`blob ${blobId}`, error, "blob-damaged");
  }
  if (bytesRead < length) throw damagedError(blobId, `its file ended ${length - bytesRead} bytes early`);
  return into;
}

export function damagedError(blobId: BlobId, reason: string): DepositoError {
  return new DepositoError("blob-damaged", `blob ${blobId}: ${reason}`);
}
