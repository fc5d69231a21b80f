import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { test } from "node:test";
import * as fc from "fast-check";
import { hasCode } from "../../../node/base/errors.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { copyTransient } from "../../../node/base/transient-buffers.ts";
import { blockBytes, sealedBlockBytes } from "../../../node/remote/format/blocks.ts";
import { newKeyring, rotateKeyring } from "../../../node/remote/format/keyring.ts";
import { openSpan, openStream, sealStream, streamSealer } from "../../../node/remote/format/sealed-stream.ts";
import type { ByteSpan } from "../../../node/remote/types.ts";
import { bytesOf, countingBytes, inChunks, noiseBytes, readUntilError, sizesNearBlocks } from "../support/bytes.ts";

const keys = [{ number: 258, key: countingBytes(32) }];
const name = "backups/one";
const headerBytes = 35;
const seal = (plain: Buffer) => bytesOf(sealStream(keys, name, [plain], { secret: (size) => Buffer.alloc(size, 9) }));
const damaged = { code: "remote-damaged" };

test("Sealed stream: the stored format is fixed", async () => {
  // Computed from the description of the format, with Python's `cryptography` package.
  assert.equal(
    hash("sha256", await seal(Buffer.from("deposito"))),
    "4c792bd6ff4656d9c31698e340c829658d7ae86f4ab055e3d18e9d71c9af1b40",
  );
  assert.equal(
    hash("sha256", await seal(countingBytes(blockBytes))),
    "33adc3413f352648f64e69e6c07300bd1b9bd60ad72dcb41056ccc4ada6d21e9",
  );
});

test("Sealed stream: it opens to the same bytes, however it is cut into chunks", async () => {
  const chunkSizes = fc.integer({ min: 1000, max: 100_000 });
  const property = fc.property(sizesNearBlocks, chunkSizes, async (sizeBytes, chunkBytes) => {
    const plain = noiseBytes(sizeBytes);
    const sealed = await bytesOf(sealStream(keys, name, inChunks(plain, chunkBytes), systemRandom));
    assert.ok(plain.equals(await bytesOf(openStream(keys, name, inChunks(sealed, chunkBytes)))));
  });
  await fc.assert(property);
});

test("Sealed stream: a changed, shortened or extended stream fails, and yields no wrong byte", async () => {
  const positions = fc.oneof(
    fc.nat(),
    fc.nat(headerBytes),
    fc.nat(3).map((blocks) => headerBytes + blocks * sealedBlockBytes),
  );
  const property = fc.property(sizesNearBlocks, positions, async (sizeBytes, position) => {
    const plain = noiseBytes(sizeBytes);
    const sealed = await seal(plain);
    const at = position % sealed.length;
    const flipped = Buffer.from(sealed).fill(sealed.readUInt8(at) ^ 1, at, at + 1);
    for (const chunks of [[flipped], [sealed.subarray(0, at)], [sealed, sealed.subarray(at)]]) {
      const { bytes, error } = await readUntilError(openStream(keys, name, chunks));
      assert.ok(hasCode(error, "remote-damaged"));
      assert.ok(bytes.equals(plain.subarray(0, bytes.length)));
    }
  });
  await fc.assert(property);
});

test("Sealed stream: it does not open under another name, and a second write uses another key", async () => {
  const plain = noiseBytes(100);
  const write = () => bytesOf(sealStream(keys, name, [plain], systemRandom));
  const [first, second] = [await write(), await write()];

  await assert.rejects(bytesOf(openStream(keys, "backups/two", [first])), damaged);
  assert.notDeepEqual(first.subarray(headerBytes), second.subarray(headerBytes));
});

test("Sealed stream: after a rotation old streams still open, and the old key opens no new one", async () => {
  const before = newKeyring(systemRandom);
  const after = rotateKeyring(before, systemRandom);
  const plain = noiseBytes(100);

  assert.deepEqual(await bytesOf(openStream(after, name, sealStream(before, name, [plain], systemRandom))), plain);
  await assert.rejects(bytesOf(openStream(before, name, sealStream(after, name, [plain], systemRandom))), {
    ...damaged,
    message: /needs key number 2/,
  });
});

test("Sealed stream: a sealer repeats its bytes, and yields no other block under the same nonce", async () => {
  const sealer = streamSealer(keys, name, systemRandom);
  const plain = Buffer.alloc(2 * blockBytes + 1, 1);
  const first = await bytesOf(sealer([plain]));
  assert.deepEqual(await bytesOf(sealer(inChunks(plain, 1000))), first);
  for (const other of [Buffer.from(plain).fill(2, blockBytes), plain.subarray(1), Buffer.concat([plain, plain])]) {
    const yielded: Uint8Array[] = [];
    const read = async () => {
      for await (const chunk of sealer([other])) yielded.push(chunk);
    };
    await assert.rejects(read, { code: "digest-mismatch" });
    const start = Buffer.concat(yielded);
    assert.deepEqual(start, first.subarray(0, start.length));
  }
});

test("Sealed stream: a store's chunks are freed once they are read, so a large run leaves no garbage", async () => {
  const plain = noiseBytes(3 * blockBytes);
  const sealed = await seal(plain);
  const chunks = [0, 1].map((half) => copyTransient(sealed.subarray(half * 100_000, (half + 1) * 100_000)));

  const opened = await bytesOf(openStream(keys, name, chunks));

  assert.ok(opened.equals(plain));
  assert.deepEqual(
    chunks.map(({ length }) => length),
    [0, 0],
  );
});

test("Sealed stream: a span has exactly its bytes, wherever it begins and ends", async () => {
  const plain = noiseBytes(3 * blockBytes);
  const sealed = await seal(plain);
  const read = ({ offset, length }: ByteSpan) => [sealed.subarray(offset, offset + length)];
  const edges = [0, 1, blockBytes - 1, blockBytes, blockBytes + 1, 2 * blockBytes, plain.length];

  for (const offset of edges)
    for (const end of edges.filter((each) => each > offset)) {
      const span = await openSpan(keys, { name, sizeBytes: sealed.length }, { offset, length: end - offset }, read);
      assert.ok(plain.subarray(offset, end).equals(span), `${offset} to ${end}`);
    }
});
