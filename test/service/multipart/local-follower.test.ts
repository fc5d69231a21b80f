import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { Readable } from "node:stream";
import { type TestContext, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { matchesDigest } from "../../../node/base/hash/blob-digest.ts";
import { Crc64Nvme } from "../../../node/base/hash/crc64nvme.ts";
import { newBlobId } from "../../../node/base/ids.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { presentNodes } from "../../../node/catalog/placement/holders.ts";
import { shownSha256 } from "../../../node/encryption/digests.ts";
import type { FileEncryption } from "../../../node/encryption/types.ts";
import { maxIdleMs } from "../../../node/maintenance/disk/assembly.ts";
import { maxPartDelayMs } from "../../../node/service/multipart/ask-followers.ts";
import { completeAndRemove } from "../../../node/service/multipart/complete.ts";
import { maxFollowedUploads, maxLagBytes } from "../../../node/service/multipart/local-follower.ts";
import {
  abortAndRemove,
  newUploadId,
  partNumberOf,
  writePart,
  writeUpload,
} from "../../../node/service/multipart/upload-store.ts";
import { blockBytes } from "../../../node/storage/blobs/blob-format.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";
import { sha256Of } from "../../support/sha256.ts";
import { testKey, testKeys } from "../../support/test-keys.ts";

const shared = await InProcessCluster.start({ nodes: 3, clusterKeys: () => testKeys });
const sealed: FileEncryption = { kind: "s3", key: testKey };
/** Too large for a segment, and not aligned to blocks. Two parts are enough for a linked blob. */
const partBytes = 600_001;
let serial = 0;

/** Each request of the upload goes to the next node. */
async function startUpload(cluster: InProcessCluster, encryption?: FileEncryption) {
  const nextNode = () => ({
    service: cluster.node(serial++ % cluster.nodes.length).service,
    context: { grant: cluster.grant },
  });
  const upload = { bucket: "bin", key: String(serial), startedAt: 1, checksum: undefined, contentType: "video/mp4" };
  const id = await writeUpload(nextNode(), newUploadId(cluster.grant, systemRandom), upload);
  const sent = new Map<number, Buffer>();
  return {
    put(part: number, sizeBytes = partBytes): Promise<FileRecord> {
      const bytes = randomBytes(sizeBytes);
      sent.set(part, bytes);
      const request = {
        body: Readable.from([bytes]),
        declaredBytes: sizeBytes,
        sendContinue: () => undefined,
        encryption,
      };
      return writePart(nextNode(), { id, part, upload }, request);
    },
    abort: () => abortAndRemove(nextNode(), upload, id),
    /** Verifies the file and its replicas. Returns the numbers of the parts that any node read for the completion. */
    async complete(t: TestContext, numbers: readonly number[]): Promise<readonly number[]> {
      await cluster.settle();
      const scans = cluster.nodes.map(({ blobs }) => t.mock.method(blobs, "readPart").mock);
      const opens = cluster.nodes.map(({ blobs }) => t.mock.method(blobs, "open").mock);
      let parts: readonly FileRecord[] = [];
      const { name, blob, holders } = await completeAndRemove(nextNode(), {
        name: parseFileName(`bin/${upload.key}`),
        id,
        blobId: newBlobId(),
        onAttempt: () => undefined,
        plan: async (_, stored) => {
          parts = stored.filter((part) => numbers.includes(partNumberOf(part)));
          const preconditions = { ifMatch: undefined, ifNoneMatch: undefined };
          return { parts, inspector: undefined, encryption, preconditions, attributes: () => ({}) };
        },
        confirm: async () => undefined,
      });
      const read = [
        ...scans.flatMap(({ calls }) => calls.map((call) => call.arguments[0].blobId)),
        ...opens.flatMap(({ calls }) => calls.map((call) => call.arguments[0])),
      ];
      const bytes = Buffer.concat(numbers.map((number) => sent.get(number) ?? assert.fail()));
      assert.equal(shownSha256(testKeys, blob), sha256Of(bytes));
      assert.ok((await cluster.retrieve(0, name)).equals(bytes));
      assert.equal(presentNodes(holders).length, 2);
      for (const { node } of holders) {
        const chunks = await cluster.holder(node).read(blob.blobId, { start: 0, end: blob.sizeBytes });
        assert.ok(matchesDigest(Buffer.concat(await Array.fromAsync(chunks)), blob.sha256));
      }
      return parts.filter((part) => read.includes(part.blob.blobId)).map(partNumberOf);
    },
  };
}

const orders = [
  { claim: "parts in any order are not read again", sent: [3, 1, 4, 2], listed: [1, 2, 3, 4], read: [] },
  { claim: "a part that is replaced before its turn is not read again", sent: [2, 2, 1], listed: [1, 2], read: [] },
  { claim: "a new first part starts again", sent: [1, 2, 1], listed: [1, 2], read: [] },
  { claim: "all parts are read if an assembled one was replaced", sent: [1, 2, 2], listed: [1, 2], read: [1, 2] },
  { claim: "all parts are read if an assembled one is omitted", sent: [1, 2, 3], listed: [1, 2], read: [1, 2] },
];

for (const [kind, encryption] of Object.entries({ plain: undefined, encrypted: sealed })) {
  for (const { claim, sent, listed, read } of orders)
    test(`Assembly, ${kind}: ${claim}`, async (t) => {
      const upload = await startUpload(shared, encryption);
      for (const number of sent) await upload.put(number);
      assert.deepEqual(await upload.complete(t, listed), read);
    });

  test(`Assembly, ${kind}: the completion adds the parts after a gap in the numbers`, async (t) => {
    const upload = await startUpload(shared, encryption);
    await Promise.all([upload.put(1, 2 ** 19), upload.put(3, 2 ** 19)]);
    // Only the coordinator can hash the plaintext of such a list.
    assert.deepEqual(await upload.complete(t, [1, 3]), encryption === undefined ? [3] : [1, 3]);
  });

  test(`Assembly, ${kind}: parts that have lain for long are read again`, async (t) => {
    const upload = await startUpload(shared, encryption);
    await upload.put(1);
    await shared.settle();
    shared.clock.advance(maxIdleMs);
    await upload.put(2);
    assert.deepEqual(await upload.complete(t, [1, 2]), [1, 2]);
  });

  test(`Assembly, ${kind}: an upload completes if the holders refuse to follow it`, async (t) => {
    const refuse = () => Promise.reject(new DepositoError("peer-refused", "an older release"));
    for (const { service } of shared.nodes)
      for (const call of ["notePart", "maskedSha256"] as const) t.mock.method(service.follower, call, refuse);
    const upload = await startUpload(shared, encryption);
    await Promise.all([upload.put(1), upload.put(2)]);
    assert.deepEqual(await upload.complete(t, [1, 2]), [1, 2]);
  });
}

/** Counts the bytes of parts that each node reads from now on. Returns the counts in descending order. */
function countReads(t: TestContext): () => readonly number[] {
  const counters = shared.nodes.map(({ blobs }) => {
    const counter = { sizeBytes: 0 };
    const readPart = blobs.readPart.bind(blobs);
    t.mock.method(blobs, "readPart", async function* (...args: Parameters<typeof readPart>) {
      for await (const chunk of readPart(...args)) {
        counter.sizeBytes += chunk.length;
        yield chunk;
      }
    });
    return counter;
  });
  return () => counters.map(({ sizeBytes }) => sizeBytes).sort((one, other) => other - one);
}

const alignedBytes = 9 * blockBytes;
const unalignedBytes = alignedBytes + 7;

for (const { claim, sizes, secondReads } of [
  {
    claim: "only the hashing holder reads full blocks",
    sizes: [alignedBytes, alignedBytes, unalignedBytes],
    secondReads: 7,
  },
  {
    claim: "every holder reads a part that starts inside a block",
    sizes: [unalignedBytes, alignedBytes, alignedBytes],
    secondReads: 7 + 2 * alignedBytes,
  },
])
  test(`Assembly: ${claim}`, async (t) => {
    const reads = countReads(t);
    const upload = await startUpload(shared);
    for (const number of [2, 1, 3]) await upload.put(number, sizes[number - 1]);
    assert.deepEqual(await upload.complete(t, [1, 2, 3]), []);
    assert.deepEqual(reads(), [3 * alignedBytes + 7, secondReads, 0]);
  });

test("Assembly: every holder reads a part that has waited long for its turn", async (t) => {
  const reads = countReads(t);
  const upload = await startUpload(shared);
  await upload.put(2, alignedBytes);
  shared.clock.advance(maxIdleMs);
  await upload.put(1, alignedBytes);
  await upload.complete(t, [1, 2]);
  assert.deepEqual(reads(), [2 * alignedBytes, alignedBytes, 0]);
});

test("Assembly: the digest of encrypted parts is combined from theirs, except for a part with a SHA-256", async (t) => {
  const upload = await startUpload(shared, sealed);
  const { update } = Crc64Nvme.prototype;
  let hashedBytes = 0;
  t.mock.method(Crc64Nvme.prototype, "update", function (this: Crc64Nvme, bytes: Uint8Array) {
    hashedBytes += bytes.length;
    update.call(this, bytes);
  });
  await upload.put(2);
  const small = await upload.put(3, 1000);
  const forOnePart = hashedBytes;
  await upload.put(1);
  await shared.settle();
  assert.equal(hashedBytes, 2 * forOnePart + small.blob.sizeBytes);
  await upload.complete(t, [1, 2, 3]);
});

test("Assembly: the coordinator hashes the plaintext if the holders lacked the key", async (t) => {
  const upload = await startUpload(shared, sealed);
  const { mock } = t.mock.method(testKeys, "all", () => []);
  await Promise.all([upload.put(1), upload.put(2)]);
  mock.restore();
  assert.deepEqual(await upload.complete(t, [1, 2]), [1, 2]);
});

test("Assembly: a part waits for a holder that is behind, for a limited time, but never for a missing part", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 1 }, t);
  const { blobs, service } = cluster.node(0);
  const disk = Promise.withResolvers<void>();
  const readPart = blobs.readPart.bind(blobs);
  const upload = await startUpload(cluster);
  await upload.put(1);
  const third = await upload.put(3, maxLagBytes);
  t.mock.method(blobs, "readPart", async function* (...args: Parameters<typeof readPart>) {
    await disk.promise;
    yield* readPart(...args);
  });
  await upload.put(2);

  for (const release of [() => cluster.clock.advance(maxPartDelayMs), () => disk.resolve()]) {
    const announced = service.multipart.announcePart(third, 3);
    const state = await Promise.race([announced, cluster.settle().then(() => "waiting")]);
    if (state !== "waiting") disk.resolve();
    assert.equal(state, "waiting");
    release();
    await announced;
  }
});

test("Assembly: an abort through any node ends it on every holder", async (t) => {
  const starts = shared.nodes.map(({ holder }) => t.mock.method(holder, "startAssembly").mock);
  const upload = await startUpload(shared);
  await upload.put(1);
  await upload.abort();
  await shared.settle();
  assert.deepEqual(
    starts.flatMap(({ calls }) => calls.map(({ result }) => result?.ended.aborted)),
    [true, true],
  );
});

test("Assembly: a node follows a limited number of uploads, and ends them all when it stops", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 1 }, t);
  const { mock } = t.mock.method(cluster.node(0).holder, "startAssembly");
  await Promise.all(Array.from({ length: maxFollowedUploads + 1 }, async () => (await startUpload(cluster)).put(1, 1)));
  assert.equal(mock.callCount(), maxFollowedUploads);
  await cluster.stop();
  assert.ok(mock.calls.every(({ result }) => result?.ended.aborted));
});

test("a part stays in the page cache of exactly the holders that will read it", async (t) => {
  const stages = shared.nodes.map(({ id, blobs }) => ({ id, mock: t.mock.method(blobs, "stage").mock }));
  const cachers = ({ blob }: FileRecord) =>
    stages
      .filter(({ mock }) => mock.calls.some(({ arguments: args }) => args[0] === blob.blobId && args[3]?.isReadSoon))
      .map(({ id }) => id);
  for (const [encryption, sizeBytes, readerCount] of [
    [undefined, 10 * blockBytes, 1],
    [undefined, partBytes, 2],
    [sealed, 10 * blockBytes, 2],
  ] as const) {
    const upload = await startUpload(shared, encryption);
    const first = await upload.put(1, sizeBytes);
    const readers = presentNodes(first.holders).slice(0, readerCount).toSorted();
    for (const part of [first, await upload.put(2, sizeBytes), await upload.put(3, sizeBytes)])
      assert.deepEqual(cachers(part), readers);
    await upload.abort();
  }
});
