const transientBuffers = new WeakSet<ArrayBuffer>();

/**
 * Marks bytes from a client that only pass through this node, and moves them into a new buffer without a copy. V8 frees
 * new buffers soon after their last use, and older ones only when it collects the whole heap. The old buffer is empty
 * afterwards.
 */
export function markTransient(bytes: Uint8Array): Uint8Array {
  const { buffer, byteLength } = bytes;
  if (!(buffer instanceof ArrayBuffer) || buffer.byteLength !== byteLength || byteLength < minBytes) return bytes;
  const moved = buffer.transfer();
  transientBuffers.add(moved);
  return Buffer.from(moved);
}

/** Copies bytes that are valid only until the next ones are read, for a reader that may keep them longer. */
export function copyTransient(bytes: Uint8Array): Uint8Array {
  return markTransient(Buffer.from(bytes));
}

/**
 * Frees the memory of `markTransient` chunks at once; nothing may use them any more. Chunks that are part of a larger buffer
 * stay.
 */
export function freeTransient(chunks: readonly Uint8Array[]): void {
  for (const { buffer, byteLength } of chunks)
    if (buffer instanceof ArrayBuffer && buffer.byteLength === byteLength && transientBuffers.delete(buffer))
      buffer.transfer(0);
}

/** Joins the chunks, and frees the memory of those that are whole buffers: nothing else may use them. */
export function concatAndFree(chunks: readonly Uint8Array[], sizeBytes?: number): Buffer {
  const result = Buffer.concat(chunks, sizeBytes);
  for (const chunk of chunks) freeBuffer(chunk);
  return result;
}

/** Frees the memory of a chunk that is its buffer, or all of it but `headerBytes` before it. Nothing else may use that buffer. */
export function freeBuffer({ buffer, byteOffset, byteLength }: Uint8Array, headerBytes = 0): void {
  const ownsBuffer = byteOffset === headerBytes && buffer.byteLength === headerBytes + byteLength;
  if (ownsBuffer && byteLength >= minBytes && buffer instanceof ArrayBuffer) buffer.transfer(0);
}

/** For smaller buffers the effort does not pay. */
const minBytes = 16 * 1024;
