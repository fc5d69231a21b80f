/**
 * Reads the checksum that a client sent with an upload, which MinIO stores as:
 *
 *   flags:varint  digest  [ number of parts:varint  [ the digest of each part ] ]
 */

import type { FileAttributes } from "../../catalog/model/types.ts";
import { type ChecksumAlgorithm, digestBytes, joinPartChecksums } from "../../s3-format/object/checksums.ts";

const flags = { trailer: 0x1, multipart: 0x40, partDigests: 0x80, fullObject: 0x200 } as const;
/** By the flags that are left without those above. */
const algorithms: Readonly<Record<number, ChecksumAlgorithm>> = {
  2: "sha256",
  4: "sha1",
  8: "crc32",
  16: "crc32c",
  256: "crc64nvme",
};

/** Undefined if the format is unknown. */
export function checksumAttributes(stored: Uint8Array): Pick<FileAttributes, "checksum" | "partChecksums"> | undefined {
  let offset = 0;
  const take = (sizeBytes: number): Buffer => Buffer.from(stored.subarray(offset, (offset += sizeBytes)));
  // Two bytes hold all flags, and any number of parts.
  const takeVarint = (): number => {
    const low = take(1)[0] ?? 0;
    return low < 0x80 ? low : low - 0x80 + 0x80 * (take(1)[0] ?? 0);
  };
  const type = takeVarint();
  const algorithm = algorithms[type & ~(flags.trailer | flags.multipart | flags.partDigests | flags.fullObject)];
  if (algorithm === undefined) return undefined;
  const takeDigest = () =>
    ({ algorithm, value: take(digestBytes[algorithm]).toString("base64"), of: "bytes" }) as const;
  const whole = takeDigest();
  const partCount = type & flags.multipart ? takeVarint() : 0;
  const parts = Array.from({ length: type & flags.partDigests ? partCount : 0 }, takeDigest);
  if (offset !== stored.length) return undefined;
  const isComposite = (type & (flags.multipart | flags.fullObject)) === flags.multipart;
  return {
    checksum: isComposite ? { algorithm, value: `${whole.value}-${partCount}`, of: "parts" } : whole,
    partChecksums: joinPartChecksums(parts),
  };
}
