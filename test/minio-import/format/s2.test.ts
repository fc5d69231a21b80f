import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { test } from "node:test";
import * as fc from "fast-check";
import { maskedCrc32c } from "../../../node/base/hash/crc32c.ts";
import { decompress } from "../../../node/minio-import/format/s2.ts";
import { examples } from "../../support/long-form.ts";
import { assertOnlyTrueBytes, damages } from "./support.ts";

const text = (value: string) => [...Buffer.from(value)];
const varint = (value: number): number[] => (value < 128 ? [value] : [(value & 127) | 128, ...varint(value >> 7)]);

function chunk(type: number, data: readonly number[], plain?: string): Buffer {
  const head = Buffer.alloc(plain === undefined ? 4 : 8, type);
  head.writeUIntLE(head.length - 4 + data.length, 1, 3);
  if (plain !== undefined) head.writeUInt32LE(maskedCrc32c(Buffer.from(plain)), 4);
  return Buffer.concat([head, Buffer.from(data)]);
}

/** Each code of the format, with the text that it appends. */
const codes: readonly (readonly [readonly number[], string])[] = [
  [[2 << 2, ...text("abc")], "abc"],
  [[(2 << 2) | 1, 3], "abcabc"],
  [[(2 << 2) | 1, 0], "abcabc"],
  [[(5 << 2) | 1, 0, 1], "abc".repeat(3)],
  [[(6 << 2) | 1, 0, 1, 0], "abc".repeat(87)],
  [[(7 << 2) | 1, 0, 1, 0, 0], "abc".repeat(21_847)],
  [[60 << 2, 69, ...text("0123456789".repeat(7))], "0123456789".repeat(7)],
  [[(39 << 2) | 2, 65, 0], "5678901234".repeat(4)],
  [[(1 << 2) | 3, 112, 0, 0, 0], "bc"],
];
const unpacked = codes.map(([, plain]) => plain).join("");
const content = Buffer.from(`${unpacked}as it is`);
const stream = Buffer.concat([
  chunk(0xff, text("S2sTwO")),
  chunk(0, [...varint(unpacked.length), ...codes.flatMap(([code]) => code)], unpacked),
  chunk(0xfe, text("padding")),
  chunk(1, text("as it is"), "as it is"),
  chunk(0x99, text("index")),
]);

function inPieces(bytes: Buffer, size: number): Readable {
  return Readable.from(
    Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) => bytes.subarray(at * size, (at + 1) * size)),
  );
}

test("S2: every code decodes, however the stream is cut into pieces", async () => {
  for (const size of [1, 3, 50, 1000])
    assert.deepEqual(await buffer(decompress(inPieces(stream, size), content.length)), content);
});

test("S2: a stream with another size than its object is damaged", async () => {
  await assert.rejects(buffer(decompress(inPieces(stream, 50), content.length - 1)), /longer than the object/);
  await assert.rejects(buffer(decompress(inPieces(stream, 50), content.length + 1)), /shorter than the object/);
});

test("S2: a block that claims more than 4 MiB is refused before it is allocated", async () => {
  await assert.rejects(buffer(decompress(inPieces(chunk(0, varint(2 ** 30), ""), 50), 2 ** 30)), /oversized/);
});

test("S2: a truncated or flipped stream never completes with a wrong byte", async () => {
  await fc.assert(
    fc.property(damages(stream), async (damaged) => {
      // A chunk whose type becomes a skippable one vanishes, which only the size at the end shows.
      const read = async function* () {
        yield await buffer(decompress(inPieces(damaged, 50), content.length));
      };
      await assertOnlyTrueBytes(read(), content);
    }),
    { numRuns: examples(300, 20_000) },
  );
});
