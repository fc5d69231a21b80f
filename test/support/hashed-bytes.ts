/** Measures how many bytes the code under test hashes. */

import { Hash } from "node:crypto";
import type { TestContext } from "node:test";

/**
 * Counts the bytes that this thread passes to `Hash.update` from now on. Counts during each call, because a chunk's
 * memory is freed later.
 */
export function countHashedBytes(t: TestContext): () => number {
  const { update } = Hash.prototype;
  let hashedBytes = 0;
  t.mock.method(Hash.prototype, "update", function counted(this: Hash, ...args: Parameters<Hash["update"]>) {
    hashedBytes += Buffer.byteLength(args[0]);
    return update.apply(this, args);
  });
  return () => hashedBytes;
}
