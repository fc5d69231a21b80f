import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { systemRandom } from "../../node/base/random-source.ts";
import { joinSeals } from "../../node/catalog/model/seal.ts";
import type { Seal } from "../../node/catalog/model/types.ts";
import { FileKey } from "../../node/encryption/file-key.ts";
import { openRange, PartSealer, sealedRange } from "../../node/encryption/sealed-file.ts";
import { blockBytes, sealedBlockBytes } from "../../node/remote/format/blocks.ts";
import { sealedSize } from "../../node/remote/format/sealed-blob.ts";
import { collect, someBytes } from "../support/in-process-cluster.ts";
import { sha256Of } from "../support/sha256.ts";
import { testKey } from "../support/test-keys.ts";

function sealPart(plain: Uint8Array, cuts: number[] = []) {
  const sealer = new PartSealer({ kind: "s3", key: testKey }, systemRandom);
  const ends = [...cuts.toSorted((a, b) => a - b), plain.length];
  const pieces = ends.map((end, at) => plain.subarray(ends[at - 1] ?? 0, end));
  const blob = Buffer.concat([sealer.update(pieces.slice(0, 2)), sealer.update(pieces.slice(2)), sealer.end()]);
  return { blob, seal: sealer.sealFor({ sizeBytes: plain.length, sha256: sha256Of(plain) }) };
}

function sealFile(plains: Uint8Array[], cuts: number[] = []) {
  const parts = plains.map((plain) => sealPart(plain, cuts));
  const seals = parts.map(({ seal }) => seal) as [Seal, ...Seal[]];
  return { blob: Buffer.concat(parts.map(({ blob }) => blob)), seal: joinSeals(seals, seals[0].sha256) };
}

/** Overwrites each chunk when the next one is requested, as a source with pooled buffers does. */
function* lentChunks(bytes: Buffer, cuts: number[]): Generator<Buffer> {
  const ends = [...cuts.toSorted((a, b) => a - b), bytes.length];
  for (const [at, end] of ends.entries()) {
    const chunk = Buffer.from(bytes.subarray(ends[at - 1] ?? 0, end));
    yield chunk;
    chunk.fill(0);
  }
}

const nearBlocks = fc
  .tuple(fc.nat(3), fc.constantFrom(-1, 0, 0, 1, 777))
  .map(([blocks, more]) => Math.max(0, blocks * blockBytes + more));

test("Sealed file: any range of any parts opens from its own blocks, however the bytes arrived", async () => {
  const lists = fc.array(nearBlocks, { minLength: 1, maxLength: 4 });
  await fc.assert(
    fc.property(lists, lists, nearBlocks, nearBlocks, async (sizes, cuts, start, length) => {
      const plains = sizes.map((size) => someBytes(size));
      const whole = Buffer.concat(plains);
      const range = { start, end: Math.min(whole.length, start + length) };
      fc.pre(range.start < range.end);
      const { blob, seal } = sealFile(plains, cuts);
      assert.equal(
        blob.length,
        sizes.map(sealedSize).reduce((sum, size) => sum + size),
      );
      const needed = sealedRange(seal, range);
      assert.ok(needed.end - needed.start < range.end - range.start + 2 * sealedBlockBytes + 200);
      const opened = await collect(
        openRange(testKey, seal, range, lentChunks(blob.subarray(needed.start, needed.end), cuts)),
      );
      assert.ok(opened.equals(whole.subarray(range.start, range.end)));
    }),
    { seed: 1, numRuns: 150 },
  );
});

const plain = someBytes(2 * blockBytes);
const { blob, seal } = sealFile([plain, plain]);
const block = (number: number) => blob.subarray(number * sealedBlockBytes, (number + 1) * sealedBlockBytes);
const forgeries: Record<string, { blocks: Buffer[]; intact: number; parts?: Seal; key?: FileKey }> = {
  "a changed byte": { blocks: [block(0), Buffer.from(block(1)).fill(~block(1).readUInt8(9) & 0xff, 9, 10)], intact: 1 },
  "swapped blocks": { blocks: [block(1), block(0)], intact: 0 },
  "swapped parts with equal bytes": { blocks: [2, 3, 0, 1].map(block), intact: 0 },
  "another attempt at a part": { blocks: [block(0), block(1), sealPart(plain).blob], intact: 2 },
  "a missing last block": { blocks: [0, 1, 2].map(block), intact: 3 },
  "a part that the seal cuts short": { blocks: [blob], parts: { ...seal, partSizes: [blockBytes] }, intact: 0 },
  "another key": { blocks: [blob], key: new FileKey(Buffer.alloc(32, 2)), intact: 0 },
};
for (const [what, { blocks, intact, parts = seal, key = testKey }] of Object.entries(forgeries)) {
  test(`Sealed file: with ${what}, only the blocks before it are yielded`, async () => {
    let yielded = 0;
    await assert.rejects(
      async () => {
        for await (const chunk of openRange(key, parts, { start: 0, end: seal.sizeBytes }, blocks))
          yielded += chunk.length;
      },
      { code: "blob-damaged" },
    );
    assert.equal(yielded, intact * blockBytes);
  });
}
