/**
 * Computes the CRC of a multipart object from the CRCs of its parts, so that CompleteMultipartUpload does not have to
 * read the data again.
 */

import { combineCrcs, isCrc, type PieceCrc } from "../../../base/hash/combine-crcs.ts";
import { sizeOf } from "../../../catalog/model/seal.ts";
import type { Checksum, FileRecord } from "../../../catalog/model/types.ts";
import type { ChecksumAlgorithm } from "../../../s3-format/object/checksums.ts";

/** Returns undefined if the algorithm is not a CRC, or if a part has no checksum of that algorithm. */
export function combinedCrc(
  algorithm: ChecksumAlgorithm,
  parts: readonly Pick<FileRecord, "blob" | "attributes">[],
): Checksum | undefined {
  if (!isCrc(algorithm)) return undefined;
  const pieces: PieceCrc[] = [];
  for (const { blob, attributes } of parts) {
    const checksum = attributes?.checksum;
    if (checksum?.algorithm !== algorithm || checksum.of !== "bytes") return undefined;
    pieces.push({ sizeBytes: sizeOf({ blob }), crc: Buffer.from(checksum.value, "base64") });
  }
  return { algorithm, value: combineCrcs(algorithm, pieces).toString("base64"), of: "bytes" };
}
