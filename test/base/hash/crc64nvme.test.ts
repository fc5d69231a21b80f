import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { maxFoldBytes, minFoldBytes } from "../../../node/base/hash/crc64-fold.ts";
import { Crc64Nvme } from "../../../node/base/hash/crc64nvme.ts";
import { seededBytes } from "./seeded-bytes.ts";

/** The definition, bit by bit, in two halves of 32 bits. */
function bitwiseCrc(bytes: Uint8Array): string {
  let [high, low] = [-1, -1];
  for (const byte of bytes) {
    low ^= byte;
    for (let bit = 0; bit < 8; bit += 1) {
      const mask = -(low & 1);
      low = ((low >>> 1) | (high << 31)) ^ (mask & 0xac4bc9b5);
      high = (high >>> 1) ^ (mask & 0x9a6c9329);
    }
  }
  return [high, low].map((half) => (~half >>> 0).toString(16).padStart(8, "0")).join("");
}

test("CRC-64/NVME: the reference gives the published check value", () => {
  assert.equal(bitwiseCrc(Buffer.from("123456789")), "ae8b14860a799888");
});

test("CRC-64/NVME: interleaved checksums match the reference for any lengths, splits and alignments", async () => {
  const near = (size: number) => fc.integer({ min: size - 17, max: size + 17 });
  const edges = [17, minFoldBytes, maxFoldBytes, maxFoldBytes + minFoldBytes].map(near);
  const update = fc.record({
    which: fc.nat(1),
    offset: fc.nat(63),
    size: fc.oneof(...edges, fc.nat(2 * maxFoldBytes)),
  });
  const property = fc.property(fc.nat(), fc.array(update, { maxLength: 5 }), (seed, updates) => {
    const checksums = [0, 1].map(() => ({ crc: new Crc64Nvme(), chunks: [] as Uint8Array[] }));
    for (const [index, { which, offset, size }] of updates.entries()) {
      const chunk = seededBytes(seed + index, offset + size).subarray(offset);
      checksums[which]?.chunks.push(Buffer.from(chunk));
      checksums[which]?.crc.update(chunk);
      assert.ok(
        checksums[which]?.chunks.at(-1)?.every((byte, at) => byte === chunk[at]),
        "the input is unchanged",
      );
    }
    for (const { crc, chunks } of checksums)
      assert.equal(crc.digest().toString("hex"), bitwiseCrc(Buffer.concat(chunks)));
  });
  await fc.assert(property, { numRuns: 60 });
});
