/**
 * Checks a single replica on this node's disk: whether it exists, and whether its content is intact. The scrub, the
 * proofs and the loss reports share these checks.
 */

import { BufferAccount } from "../base/buffer-pool.ts";
import { hasCode } from "../base/errors.ts";
import { DigestVerifier, schemeOf } from "../base/hash/blob-digest.ts";
import type { BlobId } from "../base/ids.ts";
import type { BlobInfo } from "../catalog/model/types.ts";
import { type LocalHolder, type LostReplica, lossOf } from "../storage/local-holder.ts";

/** The result of a check. `sound` means intact; `stopped` means that the check was cut short. */
export type ReplicaCondition = "sound" | LostReplica["how"] | "stopped";

/**
 * Reads a whole local replica. Verifies each block against its checksum, and the whole content against the catalog's
 * digest. `takeBytes` is awaited after each chunk, and stops the check by resolving to false.
 * @throws {DepositoError} if the error says nothing about the replica, as when the node is stopping.
 */
export async function checkReplica(
  holder: Pick<LocalHolder, "read">,
  { blobId, sizeBytes, sha256 }: BlobInfo,
  takeBytes: (bytes: number) => Promise<boolean>,
): Promise<ReplicaCondition> {
  const digest = new DigestVerifier(schemeOf(sha256));
  try {
    for await (const chunk of await holder.read(blobId, { start: 0, end: sizeBytes }, new BufferAccount("readers"))) {
      digest.update(chunk);
      if (!(await takeBytes(chunk.length))) return "stopped";
    }
    return digest.matches(sha256) ? "sound" : "damaged";
  } catch (error) {
    // A replica whose size differs from the catalog's is damaged too, whatever the cause.
    const how = hasCode(error, "range-not-satisfiable") ? "damaged" : lossOf(error);
    if (how === undefined) throw error;
    return how;
  }
}

/** Whether this node's disk has the blob. A damaged or unreadable blob counts as existing. */
export async function existsOnDisk(holder: Pick<LocalHolder, "read">, blobId: BlobId): Promise<boolean> {
  try {
    for await (const _ of await holder.read(blobId, { start: 0, end: 0 })) break;
    return true;
  } catch (error) {
    const how = lossOf(error);
    if (how === undefined) throw error;
    return how !== "gone";
  }
}
