import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { test } from "node:test";
import * as fc from "fast-check";
import { hasCode } from "../../../node/base/errors.ts";
import type { BlobId } from "../../../node/base/ids.ts";
import { blockBytes, sealedBlockBytes } from "../../../node/remote/format/blocks.ts";
import { readPacked, readSealed, sealBlob, sealedSize } from "../../../node/remote/format/sealed-blob.ts";
import { dataKey } from "../../../node/remote/layout.ts";
import type { ByteSpan } from "../../../node/remote/types.ts";
import { bytesOf, countingBytes, inChunks, noiseBytes, readUntilError, sizesNearBlocks } from "../support/bytes.ts";
import { MemoryRemote } from "../support/memory-remote.ts";

const { signal } = new AbortController();
const masterKey = countingBytes(32);
const objectId = "00000000-0000-4000-8000-00000000000a";
const blobId = "00000000-0000-4000-8000-00000000000b" as BlobId;
const identityOf = (plain: Buffer, id: string = blobId) => ({ blobId: id as BlobId, sizeBytes: plain.length });
const seal = (plain: Buffer, { key = masterKey, object = objectId, blob = blobId as string } = {}) =>
  bytesOf(sealBlob(key, object, identityOf(plain, blob), [plain]));

function storeWith(object: Buffer): MemoryRemote {
  const store = new MemoryRemote();
  store.objects.set(dataKey(objectId), object);
  return store;
}

function read(store: MemoryRemote, plain: Buffer, range?: ByteSpan, offset = 0) {
  return readSealed(store, masterKey, { objectId, offset }, identityOf(plain), range, signal);
}

/** A blob, and a range of it that often starts or ends at the edge of a block. */
const blobAndRange = fc.tuple(sizesNearBlocks, sizesNearBlocks, sizesNearBlocks).map((sizes) => {
  const [offset = 0, end = 0, sizeBytes = 0] = sizes.toSorted((a, b) => a - b);
  const plain = noiseBytes(sizeBytes);
  return { plain, range: { offset, length: end - offset }, expected: plain.subarray(offset, end) };
});

test("Sealed blob: the stored format is fixed", async () => {
  // Computed from the description of the format, with Python's `cryptography` package.
  assert.equal(
    (await seal(Buffer.from("deposito"))).toString("hex"),
    "dbb7f3240e4e24c5f496a2913eeb95925bfacdbffa09ea83",
  );
  assert.equal((await seal(Buffer.alloc(0))).toString("hex"), "a2927dd39303ca98322ef9a83bdd3a91");
  assert.equal(
    hash("sha256", await seal(countingBytes(150_000))),
    "b9e258e453654e90d53e3376a90ae81f7c8b3d688f64bcdd0a358de96569824d",
  );
});

test("Sealed blob: any range is read back, with one request for only its blocks", async () => {
  const property = fc.property(blobAndRange, fc.nat(1000), async ({ plain, range, expected }, offset) => {
    const sealed = await seal(plain);
    const store = storeWith(Buffer.concat([Buffer.alloc(offset), sealed, Buffer.alloc(100)]));
    const get = store.get.bind(store);
    const lengths: number[] = [];
    store.get = (key, span) => {
      lengths.push(span?.length ?? Number.POSITIVE_INFINITY);
      return get(key, span, signal);
    };

    assert.equal(sealed.length, sealedSize(plain.length));
    assert.ok(expected.equals(await bytesOf(read(store, plain, range, offset))));
    assert.ok(
      lengths.length <= 1 && lengths.every((length) => length < sealedSize(range.length) + 2 * blockBytes + 16),
    );
    assert.ok(plain.equals(await bytesOf(read(store, plain, undefined, offset))));
  });
  await fc.assert(property);
});

test("Sealed blob: sealing gives the same bytes from any block on, however the source is cut", async () => {
  const property = fc.property(sizesNearBlocks, fc.nat(), fc.nat(100_000), async (sizeBytes, pick, chunkBytes) => {
    const plain = noiseBytes(sizeBytes);
    const block = pick % Math.max(1, Math.ceil(sizeBytes / blockBytes));
    const rest = inChunks(plain.subarray(block * blockBytes), 1000 + chunkBytes);
    const resumed = await bytesOf(sealBlob(masterKey, objectId, identityOf(plain), rest, block));
    assert.ok(resumed.equals((await seal(plain)).subarray(block * sealedBlockBytes)));
  });
  await fc.assert(property);
});

test("Sealed blob: a source of another size is refused", async () => {
  for (const sizeBytes of [0, 10, blockBytes, 2 * blockBytes])
    for (const actual of [sizeBytes + 1, ...(sizeBytes > 0 ? [sizeBytes - 1, 0] : [])])
      await assert.rejects(bytesOf(sealBlob(masterKey, objectId, { blobId, sizeBytes }, [Buffer.alloc(actual)])), {
        code: "size-mismatch",
      });
});

/** Each returns a changed object. `at` is a position in `sealed`. */
const faults: Record<string, (sealed: Buffer, at: number, plain: Buffer) => Buffer | Promise<Buffer>> = {
  "a flipped bit": (sealed, at) => Buffer.from(sealed).fill(sealed.readUInt8(at) ^ (1 << (at % 8)), at, at + 1),
  "a truncated object": (sealed, at) => sealed.subarray(0, at),
  "a missing byte": (sealed, at) => Buffer.concat([sealed.subarray(0, at), sealed.subarray(at + 1)]),
  "a swap of two blocks": (sealed) => {
    const [one, two, ...rest] = inChunks(sealed, sealedBlockBytes);
    return one && two ? Buffer.concat([two, one, ...rest]) : sealed.subarray(1);
  },
  "another version of the file": (_sealed, _at, plain) => seal(Buffer.alloc(plain.length, 1), { blob: "older" }),
  "the same blob from another object": (_sealed, _at, plain) => seal(plain, { object: "another" }),
  "an object of another cluster": (_sealed, _at, plain) => seal(plain, { key: Buffer.alloc(32, 7) }),
};

for (const [name, damage] of Object.entries(faults))
  test(`Sealed blob: ${name} is detected, and no wrong byte is yielded`, async () => {
    const property = fc.property(blobAndRange, fc.nat(), async ({ plain, range, expected }, pick) => {
      const sealed = await seal(plain);
      const store = storeWith(await damage(sealed, pick % sealed.length, plain));

      const whole = await readUntilError(read(store, plain));
      const part = await readUntilError(read(store, plain, range));

      assert.ok(hasCode(whole.error, "remote-damaged"));
      assert.ok(whole.bytes.equals(plain.subarray(0, whole.bytes.length)));
      // The damage may lie outside the range.
      assert.ok(part.error === undefined || hasCode(part.error, "remote-damaged"));
      assert.ok(part.bytes.equals(part.error ? expected.subarray(0, part.bytes.length) : expected));
    });
    await fc.assert(property, { numRuns: 40 });
  });

test("Sealed blob: a pack is read with one request, and damage costs only the blobs that it touches", async () => {
  const blobs = fc.array(fc.tuple(fc.oneof(fc.nat(300), sizesNearBlocks), fc.boolean()), {
    minLength: 1,
    maxLength: 8,
  });
  const property = fc.property(blobs, fc.nat(), fc.boolean(), async (shapes, pick, isCut) => {
    let object = Buffer.alloc(0);
    const entries = [];
    for (const [number, [sizeBytes, isRequested]] of shapes.entries()) {
      const plain = noiseBytes(sizeBytes, number);
      if (isRequested) entries.unshift({ ...identityOf(plain, `blob-${number}`), offset: object.length, plain });
      object = Buffer.concat([object, await seal(plain, { blob: `blob-${number}` })]);
    }
    const at = pick % object.length;
    const store = storeWith(isCut ? object.subarray(0, at) : object.fill(object.readUInt8(at) ^ 1, at, at + 1));

    const results = await Array.fromAsync(readPacked(store, masterKey, objectId, entries, signal));

    assert.equal(results.length, entries.length);
    // A pack that ends early is read again in halves.
    assert.ok(store.calls.length <= (isCut ? 2 * entries.length : Math.min(1, entries.length)));
    for (const { entry, chunks } of results) {
      const isHit = at < entry.offset + sealedSize(entry.sizeBytes) && (isCut || at >= entry.offset);
      assert.ok(isHit ? chunks === undefined : chunks && entry.plain.equals(Buffer.concat(chunks)));
    }
  });
  await fc.assert(property);
});

test("Sealed blob: a remote that is down does not make a pack's blobs count as damaged", async () => {
  const plain = noiseBytes(10);
  const store = storeWith(await seal(plain));
  store.faults.set("down", 1);
  const results = readPacked(store, masterKey, objectId, [{ ...identityOf(plain), offset: 0 }], signal);
  await assert.rejects(Array.fromAsync(results), { code: "remote-unreachable" });
});
