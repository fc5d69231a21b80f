/** Computes the CRC of concatenated pieces from the CRCs of the pieces, without their bytes. */

import type { DigestAlgorithm } from "./digests.ts";

type CrcAlgorithm = Extract<DigestAlgorithm, `crc${string}`>;

export interface PieceCrc {
  readonly sizeBytes: number;
  /** Big-endian. */
  readonly crc: Uint8Array;
}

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

const crcs: Readonly<Record<CrcAlgorithm, Crc>> = {
  crc32: { bits: 32, generator: { high: 0, low: 0xedb88320 } },
  crc32c: { bits: 32, generator: { high: 0, low: 0x82f63b78 } },
  crc64nvme: { bits: 64, generator: { high: 0x9a6c9329, low: 0xac4bc9b5 } },
};

export function isCrc(algorithm: string): algorithm is CrcAlgorithm {
  return Object.hasOwn(crcs, algorithm);
}

/**
 * crc(a ‖ b) = crc(a) · x^(8 · length of b) + crc(b). This holds for every CRC whose initial value equals its final XOR
 * mask. `preceding` is the CRC of the bytes before the pieces.
 */
export function combineCrcs(
  algorithm: CrcAlgorithm,
  pieces: readonly PieceCrc[],
  preceding: Uint8Array = Buffer.alloc(0),
): Buffer {
  const crc = crcs[algorithm];
  const shifts = byteShifts(crc);
  let sum = polynomialOf(preceding);
  for (const piece of pieces) {
    for (const [power, shift] of shifts.entries())
      if (Math.floor(piece.sizeBytes / 2 ** power) % 2 === 1) sum = multiply(crc, sum, shift);
    const { high, low } = polynomialOf(piece.crc);
    sum = { high: sum.high ^ high, low: sum.low ^ low };
  }
  const digest = Buffer.alloc(8);
  digest.writeInt32BE(sum.high, 0);
  digest.writeInt32BE(sum.low, 4);
  return digest.subarray(8 - crc.bits / 8);
}

function polynomialOf(crc: Uint8Array): Polynomial {
  const padded = Buffer.concat([Buffer.alloc(8), crc]).subarray(-8);
  return { high: padded.readInt32BE(0), low: padded.readInt32BE(4) };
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
