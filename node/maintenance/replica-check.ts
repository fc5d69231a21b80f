import { createHash } from "node:crypto";
import { hasCode } from "../base/errors.ts";
import type { BlobId } from "../base/ids.ts";
import type { BlobInfo } from "../catalog/model/types.ts";
import { ReadBufferPool } from "../storage/blobs/read-buffer-pool.ts";
import type { LocalHolder, LostReplica } from "../storage/local-holder.ts";

/** What became of one look at a replica; `stopped`: it was not read to its end. */
export type ReplicaCondition = "sound" | LostReplica["how"] | "stopped";

/**
 * Reads a whole replica of this node, each block against its checksum and all of it against the digest that the catalog
 * names. `takeBytes` is asked after each chunk whether the next may be read.
 * @throws {DepositoError} what says nothing about the replica: `storage-unreadable` where the disk does not show it now.
 */
export async function checkReplica(
  holder: Pick<LocalHolder, "read">,
  { blobId, sizeBytes, sha256 }: BlobInfo,
  takeBytes: (bytes: number) => Promise<boolean>,
): Promise<ReplicaCondition> {
  const digest = createHash("sha256");
  try {
    for await (const chunk of await holder.read(blobId, { start: 0, end: sizeBytes }, new ReadBufferPool())) {
      digest.update(chunk);
      if (!(await takeBytes(chunk.length))) return "stopped";
    }
    return digest.digest("hex") === sha256 ? "sound" : "damaged";
  } catch (error) {
    if (hasCode(error, "blob-not-found")) return "gone";
    // A size that does not fit the catalog's is damage too, wherever it comes from.
    if (hasCode(error, "blob-damaged") || hasCode(error, "range-not-satisfiable")) return "damaged";
    throw error;
  }
}

/** Whether this node's disk has anything of a blob, as far as it shows. */
export async function existsOnDisk(holder: Pick<LocalHolder, "read">, blobId: BlobId): Promise<boolean> {
  try {
    for await (const _ of await holder.read(blobId, { start: 0, end: 0 })) break;
    return true;
  } catch (error) {
    if (hasCode(error, "blob-not-found")) return false;
    if (hasCode(error, "blob-damaged") || hasCode(error, "storage-unreadable")) return true;
    throw error;
  }
}
