/** Generates large, deterministic test content. */

const chunkBytes = 256 * 1024;

/** Yields `sizeBytes` bytes in chunks, without holding them all in memory. */
export async function* pseudoBytes(sizeBytes: number): AsyncGenerator<Uint8Array> {
  const pattern = Buffer.alloc(chunkBytes);
  for (let at = 0; at < chunkBytes; at++) pattern[at] = (at * 31 + (at >> 8) * 17) % 251;
  for (let remaining = sizeBytes, chunkIndex = 0; remaining > 0; remaining -= chunkBytes, chunkIndex++) {
    const bytes = Buffer.from(pattern.subarray(0, Math.min(remaining, chunkBytes)));
    bytes.writeUInt32LE(chunkIndex, 0);
    yield bytes;
  }
}
