/**
 * CRC-32C (Castagnoli), for S3 checksums and for verifying LevelDB's files. Node provides only zlib's CRC-32. Speed
 * matters, because a node checks all its LevelDB tables at every start.
 */

import { addonFor } from "./crc32.ts";

/** `seed` is the checksum of the preceding bytes. */
export function crc32c(bytes: Uint8Array, seed = 0): number {
  return (addonFor(bytes)?.crc32c ?? crc32cByTables)(bytes, seed);
}

/**
 * Processes 16 bytes per iteration, read as 32-bit words, with one lookup table per byte (after "slicing by eight",
 * Kounavis and Berry 2005).
 */
function crc32cByTables(bytes: Uint8Array, seed: number): number {
  const { buffer, byteOffset, length } = bytes;
  const alignedStart = Math.min(length, -byteOffset & 3); // offset of the first aligned word
  const blockCount = (length - alignedStart) >> 4;
  const words = blockCount === 0 ? noWords : new Int32Array(buffer, byteOffset + alignedStart, blockCount * 4);
  let crc = ~seed;
  for (let index = 0; index < alignedStart; index += 1) crc = updateByte(crc, bytes[index] as number);
  for (let index = 0; index < words.length; index += 4)
    crc =
      wordContribution(0, words[index + 3] as number) ^
      wordContribution(4, words[index + 2] as number) ^
      wordContribution(8, words[index + 1] as number) ^
      wordContribution(12, crc ^ (words[index] as number));
  for (let index = alignedStart + blockCount * 16; index < length; index += 1)
    crc = updateByte(crc, bytes[index] as number);
  return ~crc >>> 0;
}

/** The checksum in LevelDB's files: CRC-32C, masked so that data which contains checksums does not weaken it. */
export function maskedCrc32c(bytes: Uint8Array): number {
  const crc = crc32c(bytes);
  return (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0;
}

function updateByte(crc: number, byte: number): number {
  return byteContribution(0, (crc ^ byte) & 0xff) ^ (crc >>> 8);
}

/** The contribution of a four-byte word to the checksum when `zeros` zero bytes follow it. */
function wordContribution(zeros: number, word: number): number {
  return (
    byteContribution(zeros + 3, word & 0xff) ^
    byteContribution(zeros + 2, (word >>> 8) & 0xff) ^
    byteContribution(zeros + 1, (word >>> 16) & 0xff) ^
    byteContribution(zeros, word >>> 24)
  );
}

/** The contribution of one byte to the checksum when `zeros` zero bytes follow it. */
function byteContribution(zeros: number, value: number): number {
  return tables[(zeros << 8) | value] as number;
}

const noWords = new Int32Array(0);
const tables = new Int32Array(16 * 256);
for (let value = 0; value < 256; value += 1) {
  let crc = value;
  for (let bit = 0; bit < 8; bit += 1) crc = (crc & 1) === 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
  tables[value] = crc;
}
for (let index = 256; index < tables.length; index += 1) {
  const shorter = tables[index - 256] as number;
  tables[index] = (tables[shorter & 0xff] as number) ^ (shorter >>> 8);
}

/**
 * Returns whether `bytes` have this masked checksum, after flipping one bit back if that is all that it takes. A CRC is
 * linear, so the difference between two checksums tells the position of the bit.
 */
export function correctOneBit(bytes: Buffer, masked: number): boolean {
  const unmask = (value: number) => ((value - 0xa282_ead8) >>> 17) | ((value - 0xa282_ead8) << 15);
  const difference = unmask(masked) ^ unmask(maskedCrc32c(bytes));
  if (difference === 0) return true;
  for (let [bit, effect] = [8 * bytes.length - 1, 1]; bit >= 0; bit -= 1) {
    effect = (effect >>> 1) ^ (effect & 1 ? 0x82f6_3b78 : 0);
    if (effect !== difference) continue;
    bytes.writeUInt8(bytes.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3);
    return true;
  }
  return false;
}
