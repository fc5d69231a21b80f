/**
 * Computes the CRC of a multipart object from the CRCs of its parts, so that CompleteMultipartUpload does not have to
 * read the data again.
 */

import { sizeOf } from "../../../catalog/model/seal.ts";
import type { Checksum, FileRecord } from "../../../catalog/model/types.ts";
import type { ChecksumAlgorithm } from "../../../s3-format/object/checksums.ts";

/**
 * A polynomial over GF(2) in the bit order of a reflected CRC. It is held in two 32-bit words because `BigInt` is slow.
 * A 32-bit CRC uses only `low`.
 */
interface Polynomial {
  readonly high: number;
  readonly low: number;
}

interface Crc {
  readonly bits: 32 | 64;
  readonly generator: Polynomial;
}

const crcs: Partial<Record<ChecksumAlgorithm, Crc>> = {
  crc32: { bits: 32, generator: { high: 0, low: 0xedb88320 } },
  crc32c: { bits: 32, generator: { high: 0, low: 0x82f63b78 } },
  crc64nvme: { bits: 64, generator: { high: 0x9a6c9329, low: 0xac4bc9b5 } },
};

/**
 * Combines the CRCs of the parts: crc(a ‖ b) = crc(a) · x^(8 · length of b) + crc(b). This holds for every CRC whose
 * initial value equals its final XOR mask. Returns undefined if the algorithm is not a CRC, or if a part has no
 * checksum of that algorithm.
 */
export function combinedCrc(
  algorithm: ChecksumAlgorithm,
  parts: readonly Pick<FileRecord, "blob" | "attributes">[],
): Checksum | undefined {
  const crc = crcs[algorithm];
  if (crc === undefined) return undefined;
  const shifts = byteShifts(crc);
  let sum: Polynomial = { high: 0, low: 0 };
  for (const { blob, attributes } of parts) {
    const partChecksum = attributes?.checksum;
    if (partChecksum?.algorithm !== algorithm || partChecksum.of !== "bytes") return undefined;
    for (const [power, shift] of shifts.entries())
      if (Math.floor(sizeOf({ blob }) / 2 ** power) % 2 === 1) sum = multiply(crc, sum, shift);
    const value = Buffer.concat([Buffer.alloc(8 - crc.bits / 8), Buffer.from(partChecksum.value, "base64")]);
    sum = { high: sum.high ^ value.readInt32BE(0), low: sum.low ^ value.readInt32BE(4) };
  }
  const digest = Buffer.alloc(8);
  digest.writeInt32BE(sum.high, 0);
  digest.writeInt32BE(sum.low, 4);
  return { algorithm, value: digest.toString("base64", 8 - crc.bits / 8), of: "bytes" };
}

/** Returns x^(8 · 2^n) for each of the 53 bit positions n of a size. */
function byteShifts(crc: Crc): readonly Polynomial[] {
  const x8 = 0x00800000;
  let shift: Polynomial = crc.bits === 64 ? { high: x8, low: 0 } : { high: 0, low: x8 };
  const shifts = [shift];
  while (shifts.length < 53) shifts.push((shift = multiply(crc, shift, shift)));
  return shifts;
}

/** Multiplies two polynomials modulo the generator. The highest bit is the coefficient of x^0. */
function multiply({ bits, generator }: Crc, one: Polynomial, other: Polynomial): Polynomial {
  let { high, low } = other;
  let productHigh = 0;
  let productLow = 0;
  for (let bit = bits - 1; bit >= 0; bit -= 1) {
    const isSet = -((bit >= 32 ? one.high >>> (bit - 32) : one.low >>> bit) & 1);
    productHigh ^= high & isSet;
    productLow ^= low & isSet;
    const overflows = -(low & 1);
    low = ((low >>> 1) | (high << 31)) ^ (generator.low & overflows);
    high = (high >>> 1) ^ (generator.high & overflows);
  }
  return { high: productHigh, low: productLow };
}
