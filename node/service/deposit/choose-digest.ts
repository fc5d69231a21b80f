/** Chooses the digest of a new streamed or linked blob: a CRC where nobody would see its SHA-256. */

import { crcScheme, type DigestScheme, sha256Scheme } from "../../base/hash/blob-digest.ts";
import { isHidden } from "../../catalog/model/names.ts";
import type { FileBlob } from "../../catalog/model/types.ts";
import type { DepositRequest } from "../request/file-requests.ts";

/** The algorithm for the digest of a linked blob with this part. */
export function linkedAlgorithm({ blobId, seal }: FileBlob): DigestScheme["algorithm"] {
  return (seal === undefined ? sha256Scheme : crcScheme(blobId)).algorithm;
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
