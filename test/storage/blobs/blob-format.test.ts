import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { crc32 } from "node:zlib";
import * as fc from "fast-check";
import { hasCode } from "../../../node/base/errors.ts";
import { type BlobId, newBlobId, type Sha256, writeSequence } from "../../../node/base/ids.ts";
import {
  BlockChecksums,
  BlockTable,
  blockBytes,
  checksumsOf,
  decodeHeader,
  encodeHeader,
  fileBytes,
  headerBytes,
  payloadBytes,
} from "../../../node/storage/blobs/blob-format.ts";

const blobId = "01234567-89ab-4def-8123-456789abcdef" as BlobId;
const sha256 = "0f".repeat(32) as Sha256;
const header = {
  blob: { blobId, sizeBytes: 70_000, sha256, writeSequence: writeSequence(3 * 2 ** 30 + 5) },
  tableCrc: 0xdeadbeef,
};

describe("Blob format", () => {
  test("the header matches the documented layout byte for byte", () => {
    const expectedHex =
      "6465706f7369746f" + // deposito
      "00000001" + // version
      "00010000" + // block size
      "0123456789ab4def8123456789abcdef" +
      "0f".repeat(32) +
      "0000000000011170" + // size
      "00000000c0000005" + // staged
      "deadbeef" +
      "00".repeat(40);
    const crc = crc32(Buffer.from(expectedHex, "hex")).toString(16).padStart(8, "0");
    assert.equal(encodeHeader(header).toString("hex"), expectedHex + crc);
  });

  test("a header round-trips, even with the largest numbers", () => {
    const large = {
      blob: { ...header.blob, sizeBytes: 2 ** 50, writeSequence: writeSequence(2 ** 53 - 1) },
      tableCrc: 0,
    };
    for (const sample of [header, large])
      assert.deepEqual(decodeHeader(encodeHeader(sample), blobId, fileBytes(sample.blob.sizeBytes)), sample);
  });

  test("a flipped header bit, a wrong id or a wrong length is detected as damage", () => {
    const isDamaged = (error: unknown) => hasCode(error, "blob-damaged");
    for (let bit = 0; bit < headerBytes * 8; bit += 1) {
      const flipped = encodeHeader(header);
      flipped.writeUInt8(flipped.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3);
      assert.throws(() => decodeHeader(flipped, blobId, fileBytes(70_000)), isDamaged, `bit ${bit}`);
    }
    assert.throws(() => decodeHeader(encodeHeader(header), newBlobId(), fileBytes(70_000)), isDamaged);
    assert.throws(() => decodeHeader(encodeHeader(header), blobId, fileBytes(70_001)), isDamaged);
    assert.throws(() => decodeHeader(encodeHeader(header).subarray(0, 100), blobId, 100), isDamaged);
    // Valid checksum, but a wrong magic, version or block size.
    for (const at of [0, 11, 15]) {
      const other = encodeHeader(header);
      other.writeUInt8(other.readUInt8(at) ^ 1, at);
      other.writeUInt32BE(crc32(other.subarray(0, 124)), 124);
      assert.throws(() => decodeHeader(other, blobId, fileBytes(70_000)), isDamaged, `byte ${at}`);
    }
  });

  test("payloadBytes is the inverse of fileBytes", async () => {
    const sizes = fc.oneof(
      fc.nat(10 * blockBytes),
      fc.nat(50).map((blocks) => blocks * blockBytes),
      fc.maxSafeNat(),
    );
    await fc.assert(
      fc.property(sizes, (size) => {
        const possible = Math.min(size, 2 ** 52);
        assert.equal(payloadBytes(fileBytes(possible)), possible);
      }),
    );
  });

  test("the CRC table is independent of chunk boundaries and can grow beyond one page", () => {
    const bytes = Buffer.alloc(3 * blockBytes + 17, 7);
    const whole = new BlockTable(blobId);
    whole.add(bytes);
    const cut = new BlockTable(blobId);
    for (let at = 0; at < bytes.length; at += 1000) cut.add(bytes.subarray(at, at + 1000));
    const expected = whole.finish();
    assert.deepEqual(cut.finish(), expected);
    assert.deepEqual(checksumsOf(blobId, bytes), expected);
    const checksums = new BlockChecksums(blobId);
    assert.equal(expected.table.length, 16);
    assert.equal(expected.table.readUInt32BE(12), crc32(bytes.subarray(3 * blockBytes), checksums.seed(3)));

    const long = new BlockTable(blobId);
    const block = Buffer.alloc(blockBytes);
    for (let count = 0; count < 4100; count += 1) long.add(block);
    const { table } = long.finish();
    assert.equal(table.length, 4100 * 4);
    assert.equal(table.readUInt32BE(4099 * 4), crc32(block, checksums.seed(4099)));
  });

  test("identical blocks have different checksums at different offsets and in different blobs", () => {
    const [here, there] = [new BlockChecksums(blobId), new BlockChecksums(newBlobId())];
    const seeds = new Set(Array.from({ length: 1000 }, (_, block) => here.seed(block)));
    assert.equal(seeds.size, 1000);
    assert.notEqual(here.seed(0), there.seed(0));
  });
});
