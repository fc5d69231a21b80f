/**
 * Joins the blocks of a large read from a remote. Each chunk costs a write to the client's socket and a pass through
 * every layer above, which together take longer than decrypting a block.
 */

import type { Clock } from "../../base/clock.ts";
import { invariant } from "../../base/invariant.ts";
import { freeBuffer } from "../../base/transient-buffers.ts";
import type { ReadBufferPool } from "../../storage/blobs/read-buffer-pool.ts";

/** The blocks of a slow remote are passed on as they arrive, so that the client sees progress. */
const maxHoldMs = 50;

/**
 * Yields the bytes of `blocks` in chunks that are valid until the next read, and frees each block. After a failure,
 * the bytes that were not yielded yet are dropped.
 */
export async function* joinChunks(
  blocks: AsyncIterable<Uint8Array>,
  pool: ReadBufferPool,
  clock: Pick<Clock, "monotonicMs">,
): AsyncGenerator<Uint8Array, void, undefined> {
  const buffers = pool.acquire();
  const [buffer] = buffers;
  let isComplete = false;
  try {
    invariant(buffer !== undefined, () => "the pool returned no buffer");
    let filled = 0;
    let yieldedMs = Number.NEGATIVE_INFINITY;
    for await (const block of blocks) {
      for (let offset = 0; offset < block.length; ) {
        const piece = block.subarray(offset, offset + buffer.length - filled);
        buffer.set(piece, filled);
        filled += piece.length;
        offset += piece.length;
        if (filled < buffer.length && clock.monotonicMs() - yieldedMs < maxHoldMs) continue;
        yield buffer.subarray(0, filled);
        filled = 0;
        yieldedMs = clock.monotonicMs();
      }
      freeBuffer(block);
    }
    if (filled > 0) yield buffer.subarray(0, filled);
    isComplete = true;
  } finally {
    // A reader that stopped early may still be writing the last chunk to its socket.
    pool.release(buffers, isComplete);
  }
}
