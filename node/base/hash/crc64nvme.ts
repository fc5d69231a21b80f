/** CRC-64/NVME, a checksum that newer S3 SDKs send by default. */

/**
 * Keeps the state in two 32-bit halves, because 64-bit integers are slow in JavaScript. Processes eight bytes per
 * iteration, with one lookup table per byte.
 */
export class Crc64Nvme {
  #high = -1;
  #low = -1;

  update(bytes: Uint8Array): void {
    let high = this.#high;
    let low = this.#low;
    let offset = 0;
    for (const end = bytes.length - 7; offset < end; offset += 8) {
      low ^= readWord(bytes, offset);
      high ^= readWord(bytes, offset + 4);
      let nextHigh = 0;
      let nextLow = 0;
      for (let byteIndex = 0; byteIndex < 4; byteIndex += 1) {
        const lowIndex = ((7 - byteIndex) << 8) | ((low >>> (8 * byteIndex)) & 0xff);
        const highIndex = ((3 - byteIndex) << 8) | ((high >>> (8 * byteIndex)) & 0xff);
        nextHigh ^= (highTable[lowIndex] as number) ^ (highTable[highIndex] as number);
        nextLow ^= (lowTable[lowIndex] as number) ^ (lowTable[highIndex] as number);
      }
      high = nextHigh;
      low = nextLow;
    }
    for (; offset < bytes.length; offset += 1) {
      const index = (low ^ (bytes[offset] as number)) & 0xff;
      low = ((low >>> 8) | (high << 24)) ^ (lowTable[index] as number);
      high = (high >>> 8) ^ (highTable[index] as number);
    }
    this.#high = high;
    this.#low = low;
  }

  digest(): Buffer {
    const digest = Buffer.allocUnsafe(8);
    digest.writeInt32BE(~this.#high, 0);
    digest.writeInt32BE(~this.#low, 4);
    return digest;
  }
}

function readWord(bytes: Uint8Array, offset: number): number {
  return (
    (bytes[offset] as number) |
    ((bytes[offset + 1] as number) << 8) |
    ((bytes[offset + 2] as number) << 16) |
    ((bytes[offset + 3] as number) << 24)
  );
}

/** Row `n` holds the contribution of each byte value to the checksum when `n` zero bytes follow it. */
const highTable = new Int32Array(8 * 256);
const lowTable = new Int32Array(8 * 256);
for (let byte = 0; byte < 256; byte += 1) {
  let value = BigInt(byte);
  for (let bit = 0; bit < 8; bit += 1) value = (value & 1n) === 1n ? (value >> 1n) ^ 0x9a6c9329ac4bc9b5n : value >> 1n;
  highTable[byte] = Number(BigInt.asIntN(32, value >> 32n));
  lowTable[byte] = Number(BigInt.asIntN(32, value));
}
for (let offset = 256; offset < highTable.length; offset += 1) {
  const [high, low] = [highTable[offset - 256] as number, lowTable[offset - 256] as number];
  highTable[offset] = (high >>> 8) ^ (highTable[low & 0xff] as number);
  lowTable[offset] = ((low >>> 8) | (high << 24)) ^ (lowTable[low & 0xff] as number);
}
