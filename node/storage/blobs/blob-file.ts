import { DepositoError } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import { type StorageDisk, systemCode } from "../disk.ts";
import { readFailure } from "../disk-errors.ts";

/** The file of one blob. */
export interface BlobFile {
  readonly blobId: BlobId;
  readonly path: string;
  readonly disk: StorageDisk;
  /** Told once of each read that failed: `blob-damaged` or `storage-unreadable`. */
  readonly onFailure: (error: DepositoError) => void;
}

/** @throws {DepositoError} `blob-not-found`, `storage-unreadable` */
export async function openPath({ blobId, path, disk }: BlobFile): Promise<number> {
  try {
    return await disk.open(path, "read");
  } catch (error) {
    if (systemCode(error) === "ENOENT") throw new DepositoError("blob-not-found", `no blob ${blobId} here`);
    throw readFailure(`blob ${blobId}`, error, "blob-damaged");
  }
}

export function lengthOf({ blobId, disk }: BlobFile, fd: number): number {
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
  let got: number;
  try {
    got = await disk.read(fd, into, position);
  } catch (error) {
    throw readFailure(`blob ${blobId}`, error, "blob-damaged");
  }
  if (got < length) throw damaged(blobId, `its file ended ${length - got} bytes early`);
  return into;
}

export function damaged(blobId: BlobId, why: string): DepositoError {
  return new DepositoError("blob-damaged", `blob ${blobId}: ${why}`);
}
