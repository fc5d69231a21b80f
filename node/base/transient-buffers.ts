/**
 * Tracks who owns the chunks of a body on its way through a node, so that their last user can free them, or return
 * them to the pool (`buffer-pool.ts`), without waiting for the garbage collector.
 */

import { minPooledBytes, recycle, takeBuffer } from "./buffer-pool.ts";
import type { Chunks } from "./byte-reader.ts";
import { totalLength } from "./chunks.ts";
import { invariant } from "./invariant.ts";

/** Each transient buffer, with the length of the one chunk that uses it. That chunk starts at offset 0. */
const transientBuffers = new WeakMap<ArrayBuffer, number>();

/**
 * Marks bytes that only pass through this node, and transfers them to a new buffer without copying. V8 frees
 * young buffers soon after their last use, but old ones only in a full collection. The original buffer is detached.
 */
export function markTransient(bytes: Uint8Array): Uint8Array {
  const { buffer, byteLength } = bytes;
  if (!(buffer instanceof ArrayBuffer) || buffer.byteLength !== byteLength || byteLength < minPooledBytes) return bytes;
  return transientChunk(buffer.transfer(), byteLength);
}

/** Returns an uninitialized transient chunk. */
export function allocateTransient(sizeBytes: number): Buffer<ArrayBuffer> {
  return transientChunk(takeBuffer(sizeBytes).buffer, sizeBytes);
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
  return joinTransient([bytes]);
}

/** Copies the chunks into one, which is transient unless it is small. */
export function joinTransient(chunks: readonly Uint8Array[]): Buffer {
  const sizeBytes = totalLength(chunks);
  if (sizeBytes < minPooledBytes) return Buffer.concat(chunks);
  const joined = allocateTransient(sizeBytes);
  let at = 0;
  for (const chunk of chunks) {
    joined.set(chunk, at);
    at += chunk.length;
  }
  return joined;
}

/** Immediately frees those of the chunks that are transient; they must not be used afterwards. */
export function freeTransient(chunks: readonly Uint8Array[]): void {
  for (const chunk of chunks) if (isTransient(chunk) && transientBuffers.delete(chunk.buffer)) recycle(chunk.buffer);
}

/** Frees each transient chunk when the next is asked for. V8 would collect them only after tens of megabytes. */
export async function* freedAfterUse(chunks: Chunks): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    yield chunk;
    freeTransient([chunk]);
  }
}

/** Frees a chunk's buffer if it holds only the chunk and `headerBytes` before it. Nothing else may use that buffer. */
export function freeBuffer({ buffer, byteOffset, byteLength }: Uint8Array, headerBytes = 0): void {
  if (byteOffset !== headerBytes || byteLength < minPooledBytes || !(buffer instanceof ArrayBuffer)) return;
  if ((transientBuffers.get(buffer) ?? buffer.byteLength) !== headerBytes + byteLength) return;
  transientBuffers.delete(buffer);
  recycle(buffer);
}
