/**
 * CRC-32C (Castagnoli); Node has only the CRC of zlib. Sixteen bytes at a time, each by a table of its own (after "slicing by eight", Kounavis
 * and Berry 2005), and read as words: every start of a node goes over all its tables. `seed`: the checksum of what came first.
 */
export function crc32c(bytes: Uint8Array, seed = 0): number {
  const { buffer, byteOffset, length } = bytes;
  const alignedStart = Math.min(length, -byteOffset & 3); // where whole words begin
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

/** What four bytes contribute to the checksum when so many zeros follow them. */
function wordContribution(zeros: number, word: number): number {
  return (
    byteContribution(zeros + 3, word & 0xff) ^
    byteContribution(zeros + 2, (word >>> 8) & 0xff) ^
    byteContribution(zeros + 1, (word >>> 16) & 0xff) ^
    byteContribution(zeros, word >>> 24)
  );
}

/** The same for a single byte. */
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
