/** Reproducible bytes, and readers of chunks, for the tests of remotes. */

import { createHash } from "node:crypto";
import * as fc from "fast-check";
import { blockBytes } from "../../../node/remote/format/blocks.ts";

/** Sizes of up to about three blocks, half of them within a byte of a block's edge. */
export const sizesNearBlocks = fc.oneof(
  fc.nat(3 * blockBytes),
  fc.tuple(fc.nat(3), fc.integer({ min: -1, max: 1 })).map(([blocks, more]) => Math.max(0, blocks * blockBytes + more)),
);

/** 0, 1, …, 255, 0, 1, … */
export function countingBytes(sizeBytes: number): Buffer {
  return Buffer.alloc(
    sizeBytes,
    Uint8Array.from({ length: 256 }, (_, at) => at),
  );
}

/** Bytes without a period, so that a block in the wrong position differs from the right one. */
export function noiseBytes(sizeBytes: number, seed = 0): Buffer {
  return createHash("shake128", { outputLength: sizeBytes }).update(`${seed}`).digest();
}

export function inChunks(bytes: Buffer, chunkBytes: number): Buffer[] {
  const length = Math.ceil(bytes.length / chunkBytes);
  return Array.from({ length }, (_, at) => bytes.subarray(at * chunkBytes, (at + 1) * chunkBytes));
}

export async function bytesOf(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
  return Buffer.concat(await Array.fromAsync(chunks));
}

/** Returns what was yielded before the end or the error. */
export async function readUntilError(chunks: AsyncIterable<Uint8Array>): Promise<{ bytes: Buffer; error?: unknown }> {
  const received: Uint8Array[] = [];
  try {
    for await (const chunk of chunks) received.push(chunk);
    return { bytes: Buffer.concat(received) };
  } catch (error) {
    return { bytes: Buffer.concat(received), error };
  }
}
