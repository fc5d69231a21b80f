import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { type BlobId, type NodeId, type WriteSequence, writeSequence } from "../../../node/base/ids.ts";
import { PullBatcher, type PullBatcherOptions } from "../../../node/maintenance/disk/pull-batcher.ts";
import type { BlobRead } from "../../../node/peers/types.ts";
import { blobOf, rejectsWith, type TestBlob } from "../../storage/blobs/builders.ts";

const source = "n2" as NodeId;
const other = "n3" as NodeId;

/**
 * A batcher whose peers have these blobs and whose disk fits them all. Records the size of each read and write batch.
 */
function pullsOf(blobs: readonly TestBlob[], changes: Partial<PullBatcherOptions> = {}) {
  const read: [NodeId, number][] = [];
  const stored: number[] = [];
  const reading = new Map(blobs.map((blob) => [blob.info.blobId, blob.bytes]));
  const pulls = new PullBatcher({
    findLocal: async () => undefined,
    read: async function* (from, wanted) {
      read.push([from, wanted.length]);
      for (const { blobId } of wanted) yield readOf(reading.get(blobId));
    },
    store: async (batch) => {
      stored.push(batch.length);
      return batch.map(({ info }, at) => ({ ...info, writeSequence: writeSequence(at + 1) }));
    },
    ...changes,
  });
  return { pulls, read, stored };
}

function readOf(bytes: Buffer | undefined): BlobRead {
  return bytes === undefined ? { failed: "blob-not-found" } : { bytes };
}

test("Small pulls: concurrent pulls are read with one call per source, and stored in batches", async () => {
  const blobs = Array.from({ length: 40 }, (_, at) => blobOf(at));
  const { pulls, read, stored } = pullsOf(blobs);
  const from = (at: number) => (at % 4 === 0 ? other : source);
  await Promise.all(blobs.map(({ info }, at) => pulls.pull(from(at), info)));
  assert.deepEqual(Object.fromEntries(read), { [source]: 30, [other]: 10 });
  assert.deepEqual([read.length, stored.length], [2, 2]);
});

test("Small pulls: while two calls to a source are in flight, further pulls are batched, up to a few MiB", async () => {
  const blobs = Array.from({ length: 60 }, () => blobOf(200_000));
  const gate = Promise.withResolvers<void>();
  const batchSizes: number[] = [];
  const { pulls } = pullsOf(blobs, {
    read: async function* (_from, wanted) {
      batchSizes.push(wanted.length);
      await gate.promise;
      for (const _ of wanted) yield { bytes: Buffer.alloc(200_000) };
    },
  });
  const all: Promise<WriteSequence>[] = [];
  for (const { info } of blobs) {
    all.push(pulls.pull(source, info));
    await new Promise((resolve) => setImmediate(resolve));
  }
  assert.deepEqual(batchSizes, [1, 1]);
  gate.resolve();
  await Promise.all(all);
  assert.deepEqual(batchSizes, [1, 1, 20, 20, 18]);
});

test("Small pulls: a blob that is missing, damaged or has a wrong digest does not fail the rest of its batch", async () => {
  const blobs = [10, 20, 30, 40].map((size) => blobOf(size));
  const { pulls, stored } = pullsOf(blobs, {
    read: async function* (_from, [, ...wanted]) {
      yield { failed: "blob-not-found" };
      yield { failed: "blob-damaged" };
      for (const { sizeBytes } of wanted.slice(1)) yield { bytes: Buffer.alloc(sizeBytes) };
    },
    store: async (batch) => {
      stored.push(batch.length);
      return batch.map(({ info }, at) =>
        at === 0 ? { failed: "digest-mismatch" } : { ...info, writeSequence: writeSequence(7) },
      );
    },
  });
  const [gone, damaged, wrong, intact] = blobs.map(({ info }) => pulls.pull(source, info));
  await Promise.all([
    rejectsWith("blob-not-found", gone as Promise<WriteSequence>),
    rejectsWith("blob-damaged", damaged as Promise<WriteSequence>),
    rejectsWith("digest-mismatch", wrong as Promise<WriteSequence>),
  ]);
  assert.equal(await intact, 7);
  assert.deepEqual(stored, [2]);
});

test("Small pulls: a blob that is already stored is not requested, and a failed local lookup fails only that pull", async () => {
  const [here, unknown, missing] = [10, 20, 30].map((size) => blobOf(size)) as [TestBlob, TestBlob, TestBlob];
  const requested: BlobId[] = [];
  const { pulls } = pullsOf([], {
    findLocal: async ({ blobId }) => {
      if (blobId === unknown.info.blobId) throw new DepositoError("internal-error", "too many open files");
      return blobId === here.info.blobId ? writeSequence(9) : undefined;
    },
    read: async function* (_from, wanted) {
      requested.push(...wanted.map(({ blobId }) => blobId));
      for (const { sizeBytes } of wanted) yield { bytes: Buffer.alloc(sizeBytes) };
    },
  });
  const all = [here, unknown, missing].map(({ info }) => pulls.pull(source, info));
  await rejectsWith("internal-error", all[1] as Promise<WriteSequence>);
  assert.deepEqual([await all[0], await all[2]], [9, 1]);
  assert.deepEqual(requested, [missing.info.blobId]);
});

test("Small pulls: if a batch does not fit on the disk, each blob that fits is still stored", async () => {
  const blobs = [10, 2000, 30].map((size) => blobOf(size));
  const { pulls } = pullsOf(blobs, {
    store: async (batch) => {
      const sizeBytes = batch.reduce((sum, { bytes }) => sum + bytes.length, 0);
      if (sizeBytes > 1000) throw new DepositoError("not-enough-space", "the disk is almost full");
      return batch.map(({ info }) => ({ ...info, writeSequence: writeSequence(1) }));
    },
  });
  const [first, large, last] = blobs.map(({ info }) => pulls.pull(source, info));
  await rejectsWith("not-enough-space", large as Promise<WriteSequence>);
  assert.deepEqual([await first, await last], [1, 1]);
});

test("Small pulls: if a source fails mid-batch, received blobs are stored, and the remaining and queued pulls fail", async () => {
  const blobs = Array.from({ length: 9 }, () => blobOf(10));
  const gate = Promise.withResolvers<void>();
  const { pulls, stored } = pullsOf(blobs, {
    read: async function* () {
      yield { bytes: Buffer.alloc(10) };
      await gate.promise;
      throw new DepositoError("peer-unreachable", "the connection broke");
    },
  });
  const all: Promise<string>[] = [];
  for (const [at, { info }] of blobs.entries()) {
    const result = pulls.pull(source, info).then(
      () => "here",
      (error: DepositoError) => error.code,
    );
    all.push(result);
    if (at >= 3) await new Promise((resolve) => setImmediate(resolve));
  }
  gate.resolve();
  const [first, second, ...rest] = await Promise.all(all);
  assert.deepEqual([first, second], ["here", "peer-unreachable"]);
  assert.equal(rest.filter((each) => each === "here").length, 1, "the first blob of the second call");
  assert.deepEqual(stored, [1, 1], "no further call was made");
});
