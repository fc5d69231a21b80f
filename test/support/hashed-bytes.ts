import { Hash } from "node:crypto";
import type { TestContext } from "node:test";

/** Counts what this thread hashes in pieces from now on. It counts at each call, since the memory of a piece is freed later. */
export function countHashedBytes(t: TestContext): () => number {
  const { update } = Hash.prototype;
  let hashedBytes = 0;
  t.mock.method(Hash.prototype, "update", function counted(this: Hash, ...args: Parameters<Hash["update"]>) {
    hashedBytes += Buffer.byteLength(args[0]);
    return update.apply(this, args);
  });
  return () => hashedBytes;
}
