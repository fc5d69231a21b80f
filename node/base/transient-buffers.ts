/**
 * Frees large, short-lived buffers explicitly instead of waiting for the garbage collector. This keeps memory use low
 * while file contents stream through a node.
 */

const transientBuffers = new WeakSet<ArrayBuffer>();

/**
 * Marks client bytes that only pass through this node, and transfers them to a new buffer without copying. V8 frees
 * young buffers soon after their last use, but old ones only in a full collection. The original buffer is detached.
 */
export function markTransient(bytes: Uint8Array): Uint8Array {
  const { buffer, byteLength } = bytes;
  if (!(buffer instanceof ArrayBuffer) || buffer.byteLength !== byteLength || byteLength < minBytes) return bytes;
  const moved = buffer.transfer();
  transientBuffers.add(moved);
  return Buffer.from(moved);
}

/** Copies bytes that are valid only until the next read, for a consumer that may keep them longer. */
export function copyTransient(bytes: Uint8Array): Uint8Array {
  return markTransient(Buffer.from(bytes));
}

/**
 * Immediately frees the chunks marked by `markTransient`; they must not be used afterwards. Skips chunks that are views
 * of a larger buffer.
 */
export function freeTransient(chunks: readonly Uint8Array[]): void {
  for (const { buffer, byteLength } of chunks)
    if (buffer instanceof ArrayBuffer && buffer.byteLength === byteLength && transientBuffers.delete(buffer))
      buffer.transfer(0);
}

/** Concatenates the chunks, and frees those that span their whole buffer. The chunks must not be used afterwards. */
export function concatAndFree(chunks: readonly Uint8Array[], sizeBytes?: number): Buffer {
  const result = Buffer.concat(chunks, sizeBytes);
  for (const chunk of chunks) freeBuffer(chunk);
  return result;
}

/** Frees a chunk's buffer if it holds only the chunk and `headerBytes` before it. Nothing else may use that buffer. */
export function freeBuffer({ buffer, byteOffset, byteLength }: Uint8Array, headerBytes = 0): void {
  const ownsBuffer = byteOffset === headerBytes && buffer.byteLength === headerBytes + byteLength;
  if (ownsBuffer && byteLength >= minBytes && buffer instanceof ArrayBuffer) buffer.transfer(0);
}

/** Smaller buffers are not worth the overhead. */
const minBytes = 16 * 1024;
