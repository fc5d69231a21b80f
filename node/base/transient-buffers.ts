/**
 * Frees large, short-lived buffers explicitly instead of waiting for the garbage collector. This keeps memory use low
 * while file contents stream through a node.
 */

import { invariant } from "./invariant.ts";

/** The size of the buffers that are reused, because the system zeroes each page of a new one. */
export const pooledBytes = 1024 * 1024;
const maxPooled = 8;

/** Each transient buffer, with the length of the one chunk that uses it. That chunk starts at offset 0. */
const transientBuffers = new WeakMap<ArrayBuffer, number>();
/** Reused only until V8 collects them, so an idle node keeps none. */
const pool: WeakRef<ArrayBuffer>[] = [];

/**
 * Marks client bytes that only pass through this node, and transfers them to a new buffer without copying. V8 frees
 * young buffers soon after their last use, but old ones only in a full collection. The original buffer is detached.
 */
export function markTransient(bytes: Uint8Array): Uint8Array {
  const { buffer, byteLength } = bytes;
  if (!(buffer instanceof ArrayBuffer) || buffer.byteLength !== byteLength || byteLength < minBytes) return bytes;
  return transientChunk(buffer.transfer(), byteLength);
}

/** Returns an uninitialized transient chunk. */
export function allocateTransient(sizeBytes: number): Buffer<ArrayBuffer> {
  let buffer: ArrayBuffer | undefined;
  while (sizeBytes === pooledBytes && buffer === undefined && pool.length > 0) buffer = pool.pop()?.deref();
  return transientChunk(buffer ?? Buffer.allocUnsafeSlow(sizeBytes).buffer, sizeBytes);
}

/** Whether nothing but this chunk uses its buffer. Its holder may then change it, free it, or hand it to a thread. */
export function isTransient(chunk: Uint8Array): chunk is Uint8Array<ArrayBuffer> {
  return chunk.byteOffset === 0 && transientBuffers.get(chunk.buffer as ArrayBuffer) === chunk.byteLength;
}

/** Returns the start of a transient chunk as a transient chunk, which takes its place. */
export function shortenTransient(chunk: Uint8Array, sizeBytes: number): Buffer {
  invariant(isTransient(chunk), () => "only a transient chunk can be shortened");
  return transientChunk(chunk.buffer, sizeBytes);
}

function transientChunk(buffer: ArrayBuffer, sizeBytes: number): Buffer<ArrayBuffer> {
  transientBuffers.set(buffer, sizeBytes);
  return Buffer.from(buffer, 0, sizeBytes);
}

/** Copies bytes that are valid only until the next read, for a consumer that may keep them longer. */
export function copyTransient(bytes: Uint8Array): Uint8Array {
  return markTransient(Buffer.from(bytes));
}

/** Immediately frees those of the chunks that are transient; they must not be used afterwards. */
export function freeTransient(chunks: readonly Uint8Array[]): void {
  for (const chunk of chunks) if (isTransient(chunk) && transientBuffers.delete(chunk.buffer)) recycle(chunk.buffer);
}

/** Frees a buffer. It is detached even if its memory is reused, so that a stale chunk cannot show another's bytes. */
export function recycle(buffer: ArrayBuffer): void {
  if (buffer.byteLength === pooledBytes && pool.length < maxPooled) pool.push(new WeakRef(buffer.transfer()));
  else buffer.transfer(0);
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
