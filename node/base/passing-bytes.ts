const all = new WeakSet<ArrayBuffer>();

/**
 * Marks bytes from a client that only pass through this node, and moves them into a new buffer without a copy. V8 frees
 * new buffers soon after their last use, and older ones only when it collects the whole heap. The old buffer is empty
 * afterwards.
 */
export function passing(bytes: Uint8Array): Uint8Array {
  const { buffer, byteLength } = bytes;
  if (!(buffer instanceof ArrayBuffer) || buffer.byteLength !== byteLength || byteLength < leastBytes) return bytes;
  const moved = buffer.transfer();
  all.add(moved);
  return Buffer.from(moved);
}

/** Copies bytes that are valid only until the next ones are read, for a reader that may keep them longer. */
export function passingCopy(bytes: Uint8Array): Uint8Array {
  return passing(Buffer.from(bytes));
}

/**
 * Frees the memory of `passing` chunks at once; nothing may use them any more. Chunks that are part of a larger buffer
 * stay.
 */
export function passed(chunks: readonly Uint8Array[]): void {
  for (const { buffer, byteLength } of chunks)
    if (buffer instanceof ArrayBuffer && buffer.byteLength === byteLength && all.delete(buffer)) buffer.transfer(0);
}

/** Joins the chunks, and frees the memory of those that are whole buffers: nothing else may use them. */
export function joined(chunks: readonly Uint8Array[], sizeBytes?: number): Buffer {
  const whole = Buffer.concat(chunks, sizeBytes);
  for (const chunk of chunks) free(chunk);
  return whole;
}

/** Frees the memory of a chunk that is its buffer, or all of it but `headBytes` before it. Nothing else may use that buffer. */
export function free({ buffer, byteOffset, byteLength }: Uint8Array, headBytes = 0): void {
  const isAll = byteOffset === headBytes && buffer.byteLength === headBytes + byteLength;
  if (isAll && byteLength >= leastBytes && buffer instanceof ArrayBuffer) buffer.transfer(0);
}

/** For smaller buffers the effort does not pay. */
const leastBytes = 16 * 1024;
