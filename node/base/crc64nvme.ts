/**
 * CRC-64/NVME, which newer SDKs send by themselves. Its 64 bits are kept as two halves of 32, since whole numbers of 64 bits are slow here;
 * eight bytes are taken at a time, each by a table of its own.
 */
export class Crc64Nvme {
  #high = -1;
  #low = -1;

  update(bytes: Uint8Array): void {
    let high = this.#high;
    let low = this.#low;
    let at = 0;
    for (const end = bytes.length - 7; at < end; at += 8) {
      low ^= word(bytes, at);
      high ^= word(bytes, at + 4);
      let nextHigh = 0;
      let nextLow = 0;
      for (let place = 0; place < 4; place += 1) {
        const early = ((7 - place) << 8) | ((low >>> (8 * place)) & 0xff);
        const late = ((3 - place) << 8) | ((high >>> (8 * place)) & 0xff);
        nextHigh ^= (highs[early] as number) ^ (highs[late] as number);
        nextLow ^= (lows[early] as number) ^ (lows[late] as number);
      }
      high = nextHigh;
      low = nextLow;
    }
    for (; at < bytes.length; at += 1) {
      const index = (low ^ (bytes[at] as number)) & 0xff;
      low = ((low >>> 8) | (high << 24)) ^ (lows[index] as number);
      high = (high >>> 8) ^ (highs[index] as number);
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

function word(bytes: Uint8Array, at: number): number {
  return (
    (bytes[at] as number) |
    ((bytes[at + 1] as number) << 8) |
    ((bytes[at + 2] as number) << 16) |
    ((bytes[at + 3] as number) << 24)
  );
}

/** Row `n` has what a byte leaves in the checksum when `n` zeros came after it. */
const highs = new Int32Array(8 * 256);
const lows = new Int32Array(8 * 256);
for (let byte = 0; byte < 256; byte += 1) {
  let value = BigInt(byte);
  for (let bit = 0; bit < 8; bit += 1) value = (value & 1n) === 1n ? (value >> 1n) ^ 0x9a6c9329ac4bc9b5n : value >> 1n;
  highs[byte] = Number(BigInt.asIntN(32, value >> 32n));
  lows[byte] = Number(BigInt.asIntN(32, value));
}
for (let at = 256; at < highs.length; at += 1) {
  const [high, low] = [highs[at - 256] as number, lows[at - 256] as number];
  highs[at] = (high >>> 8) ^ (highs[low & 0xff] as number);
  lows[at] = ((low >>> 8) | (high << 24)) ^ (lows[low & 0xff] as number);
}
