/** Chooses the digest of a new streamed or linked blob: a CRC where nobody would see its SHA-256. */

import { crcScheme, type DigestScheme, sha256Scheme } from "../../base/hash/blob-digest.ts";
import type { BlobId } from "../../base/ids.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import { isHidden } from "../../catalog/model/names.ts";
import type { FileBlob } from "../../catalog/model/types.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import type { DepositRequest } from "../request/file-requests.ts";

/** The scheme for ciphertext, and for a body with `hasUnseenDigest`. */
export function unseenScheme({ replication }: Pick<ServiceOptions, "replication">, blobId: BlobId): DigestScheme {
  return hasFeature(readLevel(replication.catalog), "crcDigests") ? crcScheme(blobId) : sha256Scheme;
}

/** The algorithm for the digest of a linked blob with this part. */
export function linkedAlgorithm(
  options: Pick<ServiceOptions, "replication">,
  { blobId, seal }: FileBlob,
): DigestScheme["algorithm"] {
  return (seal === undefined ? sha256Scheme : unseenScheme(options, blobId)).algorithm;
}

/** Whether the body is ciphertext or a multipart upload's part, and nothing needs its SHA-256. */
export function hasUnseenDigest(request: DepositRequest): boolean {
  const { name, seal, completes, encryption, declaredSha256, idempotency } = request;
  if (declaredSha256 !== undefined) return false;
  // A retry is compared by the digest in the seal, or else by that of its body.
  if (seal !== undefined) return true;
  if (idempotency !== undefined) return false;
  // Under a customer's key, the object's digest is derived from those of its parts.
  return completes !== undefined && isHidden(name) && encryption?.kind !== "customer";
}
