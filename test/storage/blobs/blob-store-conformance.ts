/** The conformance suite that every `BlobStore` must pass, whatever its layout and disk. */

import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { after, before, describe, test } from "node:test";
import * as fc from "fast-check";
import { hasCode } from "../../../node/base/errors.ts";
import { type BlobId, newBlobId, type Sha256 } from "../../../node/base/ids.ts";
import { BlockTable, checksumsOf, type StoredBlob } from "../../../node/storage/blobs/blob-format.ts";
import type { BlobStore } from "../../../node/storage/types.ts";
import { type CrashOptions, describeCrashes } from "./blob-store-crashes.ts";
import { blobOf, readBack, rejectsWith, stream, type TestBlob } from "./builders.ts";

/** A store under test, in its own directory. */
export interface BlobStoreHarness {
  readonly store: BlobStore;
  /** Closes the store and reopens it in the same directory, as the next boot. */
  reopen(): Promise<BlobStore>;
  /** Flips one bit on disk, in the blob's header, payload or CRC table. */
  damage(blobId: BlobId, where: "header" | "bytes" | "table"): Promise<void>;
  /** Resolves when `usage` of the open store is complete. */
  counted(): Promise<void>;
  /** The number of staging files on disk. */
  stagesOnDisk(): Promise<number>;
  /** Closes the store and removes its directory. */
  close(): Promise<void>;
}

const KiB = 1024;
const blockBytes = 64 * KiB;
const boundarySizes = [
  // Both sides of the small-blob limit, for tiny segments and for the default settings.
  ...[100_000, 256 * KiB].flatMap((limit) => [limit, limit + 1]),
  0,
  1,
  100,
  blockBytes - 1,
  blockBytes,
  blockBytes + 1,
  2 * blockBytes,
  8 * blockBytes,
  9 * blockBytes + 7,
];

/** Defines the suite. Pass `crash` to include the tests that kill the store's process. */
export function describeBlobStore(
  name: string,
  open: () => Promise<BlobStoreHarness>,
  crash: CrashOptions | undefined,
): void {
  describe(`Blob store (${name})`, () => {
    let harness: BlobStoreHarness;
    let store: BlobStore;
    before(async () => {
      harness = await open();
      store = harness.store;
    });
    after(() => harness.close());
    const current = () => store;
    const reopen = async () => {
      store = await harness.reopen();
    };

    describeWriting(current, () => harness);
    describeReading(current);
    describeDamage(current, () => harness);
    describeRemoveAndList(current, () => harness);
    describeCollection(current, () => harness);
    describeReopening(current, () => harness, reopen);
    if (crash !== undefined) describeCrashes(crash);
  });
}

function describeWriting(store: () => BlobStore, harness: () => BlobStoreHarness): void {
  for (const size of boundarySizes)
    test(`a blob of ${size} bytes round-trips exactly, whether streamed or stored in one call`, async () => {
      const [streamed, stored] = [blobOf(size), blobOf(size)];
      await stream(store(), streamed);
      await store().store([stored]);
      for (const { info, bytes } of [streamed, stored])
        assert.ok((await readBack(store(), info.blobId)).equals(bytes), `${size} bytes`);
    });

  test("chunk boundaries do not affect the stored blob", async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat(90_000), { maxLength: 8 }), async (sizes) => {
        const blob = blobOf(sizes.reduce((sum, size) => sum + size, 0));
        const writer = await store().stage(blob.info.blobId, undefined);
        let at = 0;
        for (const size of sizes) await writer.write(blob.bytes.subarray(at, (at += size)));
        await writer.commit(blob.info);
        assert.ok((await readBack(store(), blob.info.blobId)).equals(blob.bytes));
      }),
      { numRuns: 25 },
    );
  });

  test("nothing is visible before commit", async () => {
    const blob = blobOf(200_000);
    const writer = await store().stage(blob.info.blobId, undefined);
    await writer.write(blob.bytes);
    await rejectsWith("blob-not-found", store().open(blob.info.blobId));
    await writer.commit(blob.info);
    assert.ok((await readBack(store(), blob.info.blobId)).equals(blob.bytes));
  });

  test("a commit with a wrong digest or size stores nothing", async () => {
    for (const [code, wrong] of [
      ["digest-mismatch", { sha256: "0".repeat(64) as Sha256 }],
      ["size-mismatch", { sizeBytes: 3 }],
    ] as const) {
      const blob = blobOf(100_000);
      const writer = await store().stage(blob.info.blobId, 100_000);
      await writer.write(blob.bytes);
      await rejectsWith(code, writer.commit({ ...blob.info, ...wrong }));
      await rejectsWith("blob-not-found", store().open(blob.info.blobId));
      assert.equal(await harness().stagesOnDisk(), 0);
    }
  });

  test("a blob streamed with a checksum is stored only if its bytes match the checksum", async () => {
    const { info, bytes } = blobOf(600_000);
    const table = new BlockTable(info.blobId);
    table.add(bytes);
    const { tableCrc } = table.finish();
    const commit = async (expectedBytes: number | undefined, sent: Buffer, checksum?: number) => {
      const writer = await store().stage(info.blobId, expectedBytes, true);
      await writer.write(sent);
      return await writer.commit(info, checksum);
    };
    const flipped = Buffer.from(bytes);
    flipped.writeUInt8(flipped.readUInt8(300_000) ^ 1, 300_000);
    for (const expectedBytes of [undefined, bytes.length]) {
      await rejectsWith("digest-mismatch", commit(expectedBytes, flipped, tableCrc));
      await rejectsWith("digest-mismatch", commit(expectedBytes, bytes));
      await rejectsWith("blob-not-found", store().open(info.blobId));
      assert.equal(await harness().stagesOnDisk(), 0);
      await commit(expectedBytes, bytes, tableCrc);
      assert.ok((await readBack(store(), info.blobId)).equals(bytes));
      await store().remove([info.blobId]);
    }
  });

  test("a batch with checksums rejects a blob with wrong bytes, but accepts correct bytes with a wrong checksum", async () => {
    const [right, damaged, mistaken] = [blobOf(70_000), blobOf(70_000), blobOf(70_000)];
    const withChecksum = ({ info, bytes }: typeof right) => {
      const checksum = checksumsOf(info.blobId, bytes).tableCrc;
      return { info, bytes: Buffer.from(bytes), checksum };
    };
    const given = [right, damaged].map(withChecksum);
    given[1]?.bytes.fill(given[1].bytes.readUInt8(69_000) ^ 1, 69_000, 69_001);
    const results = await store().store([...given, { ...mistaken, checksum: 1 }]);
    assert.deepEqual(
      results.map((result) => "failed" in result),
      [false, true, false],
    );
    await rejectsWith("blob-not-found", store().open(damaged.info.blobId));
    for (const { info, bytes } of [right, mistaken]) assert.ok((await readBack(store(), info.blobId)).equals(bytes));
  });

  test("a wrong digest in a batch fails only that blob", async () => {
    const [first, wrong, last] = [blobOf(10), blobOf(10), blobOf(10)];
    const results = await store().store([first, { ...wrong, bytes: Buffer.alloc(10) }, last]);
    assert.deepEqual(results[1], { failed: "digest-mismatch" });
    assert.equal((results[0] as StoredBlob).blobId, first.info.blobId);
    assert.ok((await readBack(store(), last.info.blobId)).equals(last.bytes));
    await rejectsWith("blob-not-found", store().open(wrong.info.blobId));
    assert.equal(await harness().stagesOnDisk(), 0);
  });

  test("cancel discards the blob, is idempotent, and has no effect after commit", async () => {
    const [given, kept] = [blobOf(100_000), blobOf(100_000)];
    const writer = await store().stage(given.info.blobId, undefined);
    const written = writer.write(given.bytes);
    await Promise.all([writer.cancel(), writer.cancel(), written]);
    await writer.cancel();
    await rejectsWith("upload-aborted", writer.commit(given.info));
    await rejectsWith("blob-not-found", store().open(given.info.blobId));

    const committed = await store().stage(kept.info.blobId, undefined);
    await committed.write(kept.bytes);
    await Promise.all([committed.commit(kept.info), committed.cancel()]);
    await committed.cancel();
    assert.ok((await readBack(store(), kept.info.blobId)).equals(kept.bytes));
    assert.equal(await harness().stagesOnDisk(), 0);
  });

  test("a writer rejects writes as soon as cancel is called", async () => {
    for (const expectedBytes of [undefined, 600_000]) {
      const blob = blobOf(600_000);
      const writer = await store().stage(blob.info.blobId, expectedBytes);
      await writer.write(blob.bytes.subarray(0, 10));
      const cancelled = writer.cancel();
      await rejectsWith("upload-aborted", writer.write(blob.bytes.subarray(10)));
      await cancelled;
      assert.equal(await harness().stagesOnDisk(), 0);
    }
  });

  test("staging sequence numbers increase with every commit", async () => {
    const first = await stream(store(), blobOf(5));
    const [second] = await store().store([blobOf(5)]);
    const third = await stream(store(), blobOf(5));
    assert.ok(first.writeSequence < (second as StoredBlob).writeSequence);
    assert.ok((second as StoredBlob).writeSequence < third.writeSequence);
  });

  test("a hundred concurrent writers, readers and removers do not interfere", async () => {
    const blobs = Array.from({ length: 100 }, (_, at) => blobOf((at * 7919) % 150_000));
    await Promise.all(
      blobs.map(async (blob, at) => {
        await (at % 2 === 0 ? stream(store(), blob, 10_000) : store().store([blob]));
        const reads = [readBack(store(), blob.info.blobId), readBack(store(), blob.info.blobId)];
        for (const bytes of await Promise.all(reads)) assert.ok(bytes.equals(blob.bytes));
        if (at % 3 === 0) await store().remove([blob.info.blobId]);
      }),
    );
    for (const [at, { info }] of blobs.entries())
      if (at % 3 === 0) await rejectsWith("blob-not-found", store().open(info.blobId));
      else assert.equal((await readBack(store(), info.blobId)).length, info.sizeBytes);
  });

  test("concurrent writes of the same blob store it once", async () => {
    const blob = blobOf(1000);
    await harness().counted();
    const before = store().usage();
    await Promise.all([store().store([blob, blob]), store().store([blob]), stream(store(), blob)]);
    assert.deepEqual(store().usage(), { files: before.files + 1, bytes: before.bytes + 1000 });
    assert.ok((await readBack(store(), blob.info.blobId)).equals(blob.bytes));
  });
}

function describeReading(store: () => BlobStore): void {
  test("reading any range returns the matching slice", async () => {
    const blobs = await Promise.all(
      [...boundarySizes, 20 * blockBytes + 3].map(async (size) => {
        const blob = blobOf(size);
        await stream(store(), blob, blockBytes);
        return blob;
      }),
    );
    const near = fc.oneof(
      fc.nat(21 * blockBytes),
      fc.nat(20).map((block) => block * blockBytes),
    );
    await fc.assert(
      fc.property(fc.constantFrom(...blobs), near, near, async ({ info, bytes }, a, b) => {
        const [start, end] = [Math.min(a, b, bytes.length), Math.min(Math.max(a, b), bytes.length)];
        const part = await readBack(store(), info.blobId, { start, end });
        assert.ok(part.equals(bytes.subarray(start, end)), `[${start}, ${end}) of ${bytes.length}`);
      }),
      { numRuns: 150 },
    );
  });

  test("an invalid or out-of-bounds range is rejected", async () => {
    const blob = blobOf(10);
    await store().store([blob]);
    for (const range of [
      { start: 0, end: 11 },
      { start: -1, end: 5 },
      { start: 5, end: 4 },
      { start: 0.5, end: 5 },
    ]) {
      const reader = await store().open(blob.info.blobId);
      assert.throws(
        () => reader.read(range),
        (error) => hasCode(error, "range-not-satisfiable"),
      );
      await reader.close();
    }
  });

  test("chunks are at most 1 MiB, and 12 MiB are streamed in bounded memory", async () => {
    const part = blobOf(1024 * KiB).bytes;
    const whole = Buffer.alloc(12 * part.length, part);
    const info = { blobId: newBlobId(), sizeBytes: whole.length, sha256: hash("sha256", whole, "hex") as Sha256 };
    const writer = await store().stage(info.blobId, undefined);
    for (let at = 0; at < 12; at += 1) await writer.write(part);
    await writer.commit(info);
    const reader = await store().open(info.blobId);
    let maxBufferBytes = 0;
    let sizeBytes = 0;
    for await (const chunk of reader.read({ start: 0, end: info.sizeBytes })) {
      assert.ok(chunk.length <= 1024 * KiB && chunk.buffer.byteLength <= 1100 * KiB);
      assert.ok(whole.subarray(sizeBytes, sizeBytes + chunk.length).equals(chunk));
      sizeBytes += chunk.length;
      maxBufferBytes = Math.max(maxBufferBytes, chunk.buffer.byteLength);
    }
    assert.equal(sizeBytes, info.sizeBytes);
    await store().remove([info.blobId]);
  });

  test("an open reader still works after its blob is removed", async () => {
    const blob = blobOf(300_000);
    await stream(store(), blob);
    const reader = await store().open(blob.info.blobId);
    await store().remove([blob.info.blobId]);
    const chunks: Uint8Array[] = [];
    for await (const chunk of reader.read({ start: 0, end: 300_000 })) chunks.push(chunk);
    assert.ok(Buffer.concat(chunks).equals(blob.bytes));
  });
}

function describeDamage(store: () => BlobStore, harness: () => BlobStoreHarness): void {
  for (const size of [1, 5000, blockBytes, 40 * blockBytes + 9])
    for (const where of ["header", "bytes", "table"] as const)
      test(`a flipped bit in the ${where} of ${size} bytes is never served`, async () => {
        const blob = blobOf(size);
        await stream(store(), blob);
        await harness().damage(blob.info.blobId, where);
        const served: Uint8Array[] = [];
        const read = async () => {
          const reader = await store().open(blob.info.blobId);
          for await (const chunk of reader.read({ start: 0, end: size })) served.push(chunk);
        };
        await rejectsWith("blob-damaged", read());
        const prefix = Buffer.concat(served);
        assert.ok(prefix.length < size && prefix.equals(blob.bytes.subarray(0, prefix.length)));
      });

  test("storing a damaged blob again repairs it", async () => {
    const blob = blobOf(blockBytes);
    await store().store([blob]);
    await harness().damage(blob.info.blobId, "bytes");
    await rejectsWith("blob-damaged", readBack(store(), blob.info.blobId));
    await stream(store(), blob);
    assert.ok((await readBack(store(), blob.info.blobId)).equals(blob.bytes));
  });
}

function describeRemoveAndList(store: () => BlobStore, harness: () => BlobStoreHarness): void {
  test("remove is idempotent, reduces the usage once, and ignores unknown blobs", async () => {
    const [kept, removed] = [blobOf(10), blobOf(20)];
    await store().store([kept, removed]);
    await harness().counted();
    const before = store().usage();
    await Promise.all([store().remove([removed.info.blobId, newBlobId()]), store().remove([removed.info.blobId])]);
    await store().remove([removed.info.blobId]);
    await store().remove([]);
    await rejectsWith("blob-not-found", store().open(removed.info.blobId));
    assert.ok((await readBack(store(), kept.info.blobId)).equals(kept.bytes));
    assert.deepEqual(store().usage(), { files: before.files - 1, bytes: before.bytes - 20 });
  });

  test("list returns every blob in id order, whatever the page size", async () => {
    const stored = await store().store(Array.from({ length: 40 }, (_, at) => blobOf(at)));
    const all = await store().list(undefined, 10_000);
    const ids = all.map((blob) => blob.blobId);
    assert.deepEqual(ids, [...ids].sort());
    for (const blob of stored)
      assert.deepEqual(
        all.find(({ blobId }) => blobId === (blob as StoredBlob).blobId),
        blob,
      );
    for (const limit of [1, 7]) {
      const paged: BlobId[] = [];
      for (let page = await store().list(undefined, limit); page.length > 0;) {
        assert.ok(page.length <= limit);
        paged.push(...page.map((blob) => blob.blobId));
        page = await store().list(paged.at(-1), limit);
      }
      assert.deepEqual(paged, ids);
    }
  });
}

function describeCollection(store: () => BlobStore, harness: () => BlobStoreHarness): void {
  async function exists(blobId: BlobId): Promise<boolean> {
    for await (const blobIds of store().blobIds()) if (blobIds.includes(blobId)) return true;
    return false;
  }

  test("blobIds yields every blob in id order", async () => {
    await store().store(Array.from({ length: 20 }, () => blobOf(3)));
    const named: BlobId[] = [];
    for await (const blobIds of store().blobIds()) named.push(...blobIds);
    const listed = (await store().list(undefined, 10_000)).map(({ blobId }) => blobId);
    assert.deepEqual(
      named.filter((blobId) => listed.includes(blobId)),
      listed,
    );
    assert.deepEqual(named, [...named].sort());
  });

  test("garbage collection removes blobs up to the fence, and reports totals and the lowest remaining sequence number", async () => {
    await harness().counted();
    const [old, young] = [blobOf(1000), blobOf(2000)];
    const { writeSequence } = await stream(store(), old);
    const later = await stream(store(), young);
    assert.equal(store().lastWriteSequence, later.writeSequence);
    const before = store().usage();
    const collected = await store().collect([old.info.blobId, young.info.blobId, newBlobId()], writeSequence);
    assert.deepEqual(collected, { files: 1, bytes: 1000, lowestRemaining: later.writeSequence });
    assert.deepEqual(store().usage(), { files: before.files - 1, bytes: before.bytes - 1000 });
    assert.deepEqual([await exists(old.info.blobId), await exists(young.info.blobId)], [false, true]);
  });

  test("garbage collection keeps a blob that is stored again concurrently", async () => {
    const blob = blobOf(5000);
    const { writeSequence } = await stream(store(), blob);
    const [replaced, collected] = await Promise.all([
      stream(store(), blob),
      store().collect([blob.info.blobId], writeSequence),
    ]);
    assert.ok((await readBack(store(), blob.info.blobId)).equals(blob.bytes) && replaced.writeSequence > writeSequence);
    assert.ok(collected.files <= 1);
    assert.deepEqual(await store().collect([blob.info.blobId], writeSequence), {
      files: 0,
      bytes: 0,
      lowestRemaining: replaced.writeSequence,
    });
  });

  test("a file with a damaged header is collected once the fence reaches the sequence number at which it was first seen", async () => {
    const blob = blobOf(500_000);
    const { writeSequence } = await stream(store(), blob);
    await harness().damage(blob.info.blobId, "header");
    const { writeSequence: firstSeen } = await stream(store(), blobOf(1));
    assert.equal((await store().collect([blob.info.blobId], writeSequence)).lowestRemaining, firstSeen);
    await stream(store(), blobOf(1));
    assert.equal(
      (await store().collect([blob.info.blobId], writeSequence)).lowestRemaining,
      firstSeen,
      "the number is remembered",
    );
    assert.equal((await store().collect([blob.info.blobId], firstSeen)).files, 1);
    assert.equal(await exists(blob.info.blobId), false);
  });
}

function describeReopening(store: () => BlobStore, harness: () => BlobStoreHarness, reopen: () => Promise<void>): void {
  test("a reopened store keeps and counts committed blobs, and discards staged ones", async () => {
    const kept: TestBlob[] = [blobOf(0), blobOf(1000), blobOf(200_000)];
    await store().store(kept);
    const lost = blobOf(200_000);
    const writer = await store().stage(lost.info.blobId, undefined);
    await writer.write(lost.bytes);
    await harness().counted();
    const usage = store().usage();
    const { writeSequence } = await stream(store(), blobOf(0));
    await reopen();
    await harness().counted();
    assert.deepEqual(store().usage(), { files: usage.files + 1, bytes: usage.bytes });
    for (const { info, bytes } of kept) assert.ok((await readBack(store(), info.blobId)).equals(bytes));
    await rejectsWith("blob-not-found", store().open(lost.info.blobId));
    assert.equal(await harness().stagesOnDisk(), 0);
    assert.ok(
      (await stream(store(), blobOf(0))).writeSequence > writeSequence,
      "sequence numbers increase across a restart",
    );
  });

  test("a writer cannot commit after its store is closed", async () => {
    const blob = blobOf(10);
    const writer = await store().stage(blob.info.blobId, undefined);
    await writer.write(blob.bytes);
    const before = store();
    await reopen();
    await assert.rejects(writer.commit(blob.info));
    await assert.rejects(before.open(blob.info.blobId));
    await rejectsWith("blob-not-found", store().open(blob.info.blobId));
  });
}
