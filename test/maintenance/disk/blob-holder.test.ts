import assert from "node:assert/strict";
import { after, before, beforeEach, describe, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { sleep } from "../../../node/base/flow/abort.ts";
import { type NodeId, newBlobId, type Sha256, writeSequence } from "../../../node/base/ids.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { BlobHolder, type BlobHolderOptions } from "../../../node/maintenance/disk/blob-holder.ts";
import type { PeerClient } from "../../../node/peers/types.ts";
import type { StoredBlob } from "../../../node/storage/blobs/blob-format.ts";
import type { BlobStore } from "../../../node/storage/types.ts";
import { AutoAdvancingClock } from "../../simulator/disk/auto-advancing-clock.ts";
import { type BlobHarness, blobHarness } from "../../storage/blobs/blob-harness.ts";
import { blobOf, openFilesBelow, readBack, rejectsWith, type TestBlob } from "../../storage/blobs/builders.ts";
import { type SpyDisk, spyDisk } from "../../storage/spy-disk.ts";
import { ManualClock } from "../../support/manual-clock.ts";

const self = "n1" as NodeId;
const peer = "n2" as NodeId;
const MiB = 1024 * 1024;

let disk: SpyDisk;
let harness: BlobHarness;

/** A peer client that supports the only calls a holder makes: reading one large blob, or a batch of small ones. */
function peersThatServe(serve: PeerClient["readBlob"], serveMany?: PeerClient["readBlobs"]): PeerClient {
  const refuse = () => Promise.reject(new DepositoError("peer-unreachable", "not in this test"));
  return {
    hello: refuse,
    askToJoin: refuse,
    storeSmall: refuse,
    openSink: refuse,
    requestPull: refuse,
    requestCopy: refuse,
    linkParts: refuse,
    verify: refuse,
    follower: () => ({ notePart: refuse, maskedSha256: refuse }),
    prune: refuse,
    counters: refuse,
    discard: refuse,
    jobs: refuse,
    requests: refuse,
    snapshotChunk: refuse,
    uploads: () => assert.fail("unexpected call for uploads"),
    abortCalls: () => undefined,
    close: async () => undefined,
    readBlob: serve,
    readBlobs: serveMany ?? (() => assert.fail("unexpected batch read")),
  };
}

const noPeers = peersThatServe(() => Promise.reject(new DepositoError("peer-unreachable", "no node is there")));

function holder(options: Partial<BlobHolderOptions> = {}): BlobHolder {
  return new BlobHolder({
    replicaBytes: () => ({ usedBytes: 0, missingBytes: 0 }),
    self,
    blobs: harness.store,
    peers: noPeers,
    freeBytes: () => 1000 * MiB,
    minFreeBytes: 100 * MiB,
    collectionFence: () => writeSequence(0),
    clock: new ManualClock(),
    logger: silentLogger,
    ...options,
  });
}

async function deposit(target: BlobHolder, { info, bytes }: TestBlob) {
  const sink = await target.openSink(info.blobId, info.sizeBytes);
  await sink.write([bytes]);
  return await sink.commit(info);
}

async function* chunksOf(bytes: Buffer, chunkBytes = 64_000): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
}

before(async () => {
  disk = spyDisk();
  harness = await blobHarness({ disk });
});
after(() => harness.close());
beforeEach(() => {
  disk.before = () => undefined;
  disk.done.length = 0;
});

describe("Local holder: sinks", () => {
  test("committing a sink returns the staged number of the stored blob", async () => {
    const blob = blobOf(200_000);
    const writeSequence = await deposit(holder(), blob);
    const [listed] = (await harness.store.list(undefined, 1000)).filter(({ blobId }) => blobId === blob.info.blobId);
    assert.equal(listed?.writeSequence, writeSequence);
  });

  test("a commit with a wrong digest, or an abort at any time, stores nothing", async () => {
    const blob = blobOf(1000);
    const wrong = await holder().openSink(blob.info.blobId, undefined);
    await wrong.write([blob.bytes]);
    await rejectsWith("digest-mismatch", wrong.commit({ ...blob.info, sha256: "0".repeat(64) as Sha256 }));
    await wrong.abort();
    const aborted = await holder().openSink(blob.info.blobId, undefined);
    await Promise.all([aborted.write([blob.bytes]), aborted.abort()]);
    await aborted.abort();
    await rejectsWith("blob-not-found", harness.store.open(blob.info.blobId));
    assert.equal(await harness.stagesOnDisk(), 0);
  });
});

describe("Local holder: the low-water mark", () => {
  test("no write starts once free space has reached the mark", async () => {
    const full = holder({ freeBytes: () => 100 * MiB });
    await rejectsWith("not-enough-space", full.openSink(newBlobId(), undefined));
    await rejectsWith("not-enough-space", full.storeSmall([blobOf(1)]));
    assert.deepEqual(disk.done, []);
  });

  test("a blob of known size must fit above the mark, after the reservations of other sinks", async () => {
    const target = holder({ freeBytes: () => 110 * MiB });
    await rejectsWith("not-enough-space", target.openSink(newBlobId(), 11 * MiB));
    const first = await target.openSink(newBlobId(), 6 * MiB);
    await rejectsWith("not-enough-space", target.openSink(newBlobId(), 6 * MiB));
    await first.abort();
    await (await target.openSink(newBlobId(), 6 * MiB)).abort();
  });

  test("an upload of unknown size does not use space reserved for another upload", async () => {
    const target = holder({ freeBytes: () => 103 * MiB });
    const known = await target.openSink(newBlobId(), 2 * MiB);
    const unknown = await target.openSink(newBlobId(), undefined);
    await unknown.write([Buffer.alloc(MiB)]);
    await rejectsWith("not-enough-space", unknown.write([Buffer.alloc(1)]));
    await known.write([Buffer.alloc(2 * MiB)]);
    await Promise.all([known.abort(), unknown.abort()]);
  });

  test("an upload of unknown size fails at the mark, even before free space is measured again", async () => {
    let freeBytes = 102 * MiB;
    const target = holder({ freeBytes: () => freeBytes });
    const sink = await target.openSink(newBlobId(), undefined);
    await sink.write([Buffer.alloc(MiB)]);
    await sink.write([Buffer.alloc(MiB)]);
    await rejectsWith("not-enough-space", sink.write([Buffer.alloc(1)]));
    freeBytes = 99 * MiB;
    await sink.write([]); // needs no space
    freeBytes = 103 * MiB;
    await sink.write([Buffer.alloc(1)]);
    await sink.abort();
  });
});

describe("Local holder: small blobs", () => {
  test("concurrent calls each get their own results", async () => {
    const target = holder();
    const calls = Array.from({ length: 20 }, (_, at) => [blobOf(at), { ...blobOf(5), bytes: Buffer.alloc(5) }]);
    const results = await Promise.all(calls.map((call) => target.storeSmall(call)));
    for (const [at, [kept, refused]] of results.entries()) {
      assert.equal((kept as StoredBlob).blobId, calls[at]?.[0]?.info.blobId);
      assert.deepEqual(refused, { failed: "digest-mismatch" });
    }
  });

  test("writes are refused while too many bytes are queued for the disk, and accepted again afterwards", async () => {
    const gate = Promise.withResolvers<void>();
    const target = holder({
      blobs: storeWith({ store: (batch) => gate.promise.then(() => batch.map(() => ({ failed: "digest-mismatch" }))) }),
    });
    const large = blobOf(40 * MiB);
    const waiting = target.storeSmall([large]);
    await rejectsWith("too-many-requests", target.storeSmall([large]));
    gate.resolve();
    await waiting;
    await target.storeSmall([large]);
  });
});

describe("Local holder: reading", () => {
  test("returns a range, rejects a missing blob or an out-of-bounds range at once, and leaves no file open", async () => {
    const blob = blobOf(500_000);
    await deposit(holder(), blob);
    const openBefore = openFilesBelow(harness.dataDir);
    const chunks: Uint8Array[] = [];
    for await (const chunk of await holder().read(blob.info.blobId, { start: 7, end: 400_000 })) chunks.push(chunk);
    assert.ok(Buffer.concat(chunks).equals(blob.bytes.subarray(7, 400_000)));
    await rejectsWith("blob-not-found", holder().read(newBlobId(), { start: 0, end: 1 }));
    await rejectsWith("range-not-satisfiable", holder().read(blob.info.blobId, { start: 0, end: 500_001 }));
    assert.equal(openFilesBelow(harness.dataDir), openBefore);
  });
});

describe("Local holder: pulling", () => {
  /** Too large to be pulled in a batch. */
  const largeBytes = 3_000_000;

  /** A holder whose peer serves one blob, and the ranges requested from that peer. */
  function serving(blob: TestBlob) {
    const requested: { start: number; end: number }[] = [];
    const peers = peersThatServe(async (from, blobId, range) => {
      assert.deepEqual([from, blobId], [peer, blob.info.blobId]);
      requested.push(range);
      return chunksOf(blob.bytes);
    });
    return { requested, target: holder({ peers }) };
  }

  test("a blob is copied in full, and concurrent pulls of it share one transfer", async () => {
    const blob = blobOf(largeBytes);
    const { requested, target } = serving(blob);
    const [first, second] = await Promise.all([target.pull(peer, blob.info), target.pull(peer, blob.info)]);
    assert.equal(first, second);
    assert.deepEqual(requested, [{ start: 0, end: largeBytes }]);
    assert.ok((await readBack(harness.store, blob.info.blobId)).equals(blob.bytes));
  });

  test("small blobs are pulled in one batch, which also replaces a damaged local copy", async () => {
    const blobs = [0, 1, 1000, 256 * 1024, 2 * 1024 * 1024].map(blobOf);
    const requested: number[] = [];
    const peers = peersThatServe(
      () => assert.fail("unexpected read of a single blob"),
      async function* (_from, wanted) {
        requested.push(wanted.length);
        for (const { blobId } of wanted) {
          yield { bytes: blobs.find(({ info }) => info.blobId === blobId)?.bytes ?? Buffer.alloc(0) };
        }
      },
    );
    const target = holder({ peers });
    const intact = blobOf(500);
    const [writeSequence, damaged] = [await deposit(target, intact), await deposit(target, blobs[2] as TestBlob)];
    await harness.damage((blobs[2] as TestBlob).info.blobId, "bytes");
    const all = await Promise.all([...blobs, intact].map(({ info }) => target.pull(peer, info)));
    assert.deepEqual(requested, [5]);
    assert.equal(all[5], writeSequence);
    assert.ok((all[2] ?? 0) > damaged);
    for (const { info, bytes } of blobs) assert.ok((await readBack(harness.store, info.blobId)).equals(bytes));
  });

  test("a blob that is already stored is not copied again", async () => {
    const blob = blobOf(largeBytes);
    const { requested, target } = serving(blob);
    const writeSequence = await deposit(target, blob);
    assert.equal(await target.pull(peer, blob.info), writeSequence);
    assert.deepEqual(requested, []);
  });

  test("a stored blob behind the collection fence is copied again under a higher staged number", async () => {
    const blob = blobOf(largeBytes);
    const writeSequence = await deposit(holder(), blob);
    const peers = peersThatServe(async () => chunksOf(blob.bytes));
    const fenced = holder({ peers, collectionFence: () => writeSequence });
    const restaged = await fenced.pull(peer, blob.info);
    assert.ok(restaged > writeSequence);
    assert.equal((await fenced.collect([blob.info.blobId], writeSequence)).files, 0);
    assert.equal(await fenced.pull(peer, blob.info), restaged);
  });

  test("a pull of a blob that another request is storing resolves only once the blob is durable", async () => {
    const blob = blobOf(largeBytes); // a file of its own: a blob in a segment is not visible until it is synced
    const { target } = serving(blob);
    const renamed = Promise.withResolvers<void>();
    const mayFinish = Promise.withResolvers<void>();
    const ended: string[] = [];
    disk.before = async ({ operation, path }) => {
      if (operation !== "sync-directory" || !path.endsWith(blob.info.blobId.slice(0, 2))) return;
      renamed.resolve();
      await mayFinish.promise;
      ended.push("synced");
    };
    const storing = target.storeSmall([blob]);
    await renamed.promise;
    const pulling = target.pull(peer, blob.info).then(() => ended.push("pulled"));
    await readBack(harness.store, blob.info.blobId); // already readable
    await readBack(harness.store, blob.info.blobId);
    mayFinish.resolve();
    await Promise.all([storing, pulling]);
    assert.deepEqual(ended, ["synced", "pulled"]);
  });

  test("a pull syncs a whole local copy, which a killed process may have left only in the page cache", async () => {
    const blob = blobOf(largeBytes);
    const { requested, target } = serving(blob);
    await deposit(target, blob);
    disk.done.length = 0;
    await target.pull(peer, blob.info);
    assert.equal(requested.length, 0);
    assert.ok(disk.done.some(({ operation, path }) => operation === "sync-file" && path.endsWith(blob.info.blobId)));
  });

  test("a blob that is deleted while a pull checks the local copy is copied from the peer", async () => {
    const blob = blobOf(largeBytes);
    const { requested, target } = serving(blob);
    await deposit(target, blob);
    const [opened, deleted] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    disk.before = async ({ operation, path }) => {
      if (operation !== "read" || !path.endsWith(blob.info.blobId)) return;
      opened.resolve();
      await deleted.promise;
    };
    const pulling = target.pull(peer, blob.info);
    await opened.promise;
    await target.discard([blob.info.blobId]);
    deleted.resolve();
    await pulling;
    assert.equal(requested.length, 1);
    assert.ok((await readBack(harness.store, blob.info.blobId)).equals(blob.bytes));
  });

  for (const where of ["header", "bytes", "table"] as const)
    test(`a pull replaces a local replica with damage in its ${where}`, async () => {
      const blob = blobOf(largeBytes);
      const { requested, target } = serving(blob);
      const damaged = await deposit(target, blob);
      await harness.damage(blob.info.blobId, where);
      assert.ok((await target.pull(peer, blob.info)) > damaged);
      assert.equal(requested.length, 1);
      assert.ok((await readBack(harness.store, blob.info.blobId)).equals(blob.bytes));
    });

  for (const sizeBytes of [57, largeBytes]) {
    for (const where of ["header", "table"] as const)
      test(`a replica of ${sizeBytes} B with intact content and a damaged ${where} is rewritten from the local disk`, async () => {
        const blob = blobOf(sizeBytes);
        const target = holder();
        const damaged = await deposit(target, blob);
        await harness.damage(blob.info.blobId, where);
        assert.ok((await target.pull(self, blob.info)) > damaged);
        assert.ok((await readBack(harness.store, blob.info.blobId)).equals(blob.bytes));
      });

    test(`a pull of ${sizeBytes} B from the local disk fails if the content is corrupt or missing`, async () => {
      const blob = blobOf(sizeBytes);
      const target = holder();
      await rejectsWith("blob-not-found", target.pull(self, blob.info));
      await deposit(target, blob);
      await harness.damage(blob.info.blobId, "bytes");
      await rejectsWith("blob-damaged", target.pull(self, blob.info));
      await rejectsWith("blob-damaged", readBack(harness.store, blob.info.blobId));
      assert.equal(await harness.stagesOnDisk(), 0);
    });
  }

  test("a pull resumes at its offset each time the connection breaks", async () => {
    const blob = blobOf(largeBytes);
    const starts: number[] = [];
    const breaking = async function* (rest: Buffer): AsyncGenerator<Uint8Array> {
      yield rest.subarray(0, MiB);
      if (rest.length > MiB) throw new DepositoError("peer-unreachable", "broken in the middle");
    };
    const peers = peersThatServe(async (_from, _blobId, { start }) => {
      starts.push(start);
      return breaking(blob.bytes.subarray(start));
    });
    await holder({ peers }).pull(peer, blob.info);
    assert.deepEqual(starts, [0, MiB, 2 * MiB]);
    assert.ok((await readBack(harness.store, blob.info.blobId)).equals(blob.bytes));
  });

  test("a pull waits for a restarting source, but no longer than the transfer has taken so far", async () => {
    for (const [backMs, starts] of [
      [15_000, [0, MiB]],
      [25_000, [0]],
    ] as const) {
      const blob = blobOf(largeBytes);
      const clock = new AutoAdvancingClock();
      const served: number[] = [];
      const ended = () => new DepositoError("peer-unreachable", "its process has ended");
      const slow = async function* (start: number, signal: AbortSignal): AsyncGenerator<Uint8Array> {
        await sleep(clock, 10_000, signal);
        yield blob.bytes.subarray(start, start + MiB);
        if (start === 0) throw ended();
        yield blob.bytes.subarray(start + MiB);
      };
      const peers = peersThatServe(async (_from, _blobId, { start }, signal) => {
        if (start > 0 && clock.monotonicMs() < backMs) throw ended();
        served.push(start);
        return slow(start, signal);
      });
      const pulled = holder({ peers, clock }).pull(peer, blob.info);
      await (starts.length === 1 ? rejectsWith("peer-unreachable", pulled) : pulled);
      assert.deepEqual(served, starts);
    }
  });

  test("corrupt bytes, a broken connection or a refusal store nothing, and the next pull starts over", async () => {
    const blob = blobOf(largeBytes);
    const failures: (() => AsyncIterable<Uint8Array>)[] = [
      () => chunksOf(Buffer.alloc(largeBytes)),
      () => chunksOf(blob.bytes.subarray(0, 1000)),
      async function* () {
        yield blob.bytes.subarray(0, 100_000);
        throw new DepositoError("peer-unreachable", "broken in the middle");
      },
      () => {
        throw new DepositoError("peer-unreachable", "and gone");
      },
    ];
    let at = 0;
    const target = holder({ peers: peersThatServe(async () => failures[at++]?.() ?? chunksOf(blob.bytes)) });
    for (const code of ["digest-mismatch", "size-mismatch", "peer-unreachable"] as const)
      await rejectsWith(code, target.pull(peer, blob.info));
    assert.equal(await harness.stagesOnDisk(), 0);
    await rejectsWith("blob-not-found", harness.store.open(blob.info.blobId));
    await target.pull(peer, blob.info);
    assert.ok((await readBack(harness.store, blob.info.blobId)).equals(blob.bytes));
  });

  test("closing the holder aborts a pull in flight", async () => {
    const blob = blobOf(largeBytes);
    const requested = Promise.withResolvers<void>();
    const peers = peersThatServe((_from, _blobId, _range, signal) => {
      requested.resolve();
      return new Promise((_, reject) =>
        signal.addEventListener("abort", () => reject(new DepositoError("peer-unreachable", "aborted"))),
      );
    });
    const target = holder({ peers });
    const pulled = rejectsWith("peer-unreachable", target.pull(peer, blob.info));
    await requested.promise;
    await target.close();
    await pulled;
    assert.equal(await harness.stagesOnDisk(), 0);
  });
});

/** The store under test, with some methods overridden. */
function storeWith(calls: Partial<BlobStore>): BlobStore {
  const { store } = harness;
  return {
    stage: (blobId, expectedBytes) => store.stage(blobId, expectedBytes),
    readPart: (...part) => store.readPart(...part),
    stageLinked: (blobId) => store.stageLinked(blobId),
    maxSegmentBlobBytes: store.maxSegmentBlobBytes,
    mayHoldSmall: (blobId) => store.mayHoldSmall(blobId),
    store: (blobs) => store.store(blobs),
    open: (blobId) => store.open(blobId),
    readUnverified: (...which) => store.readUnverified(...which),
    ensureDurable: (blobId) => store.ensureDurable(blobId),
    remove: (blobIds) => store.remove(blobIds),
    list: (after, limit) => store.list(after, limit),
    blobIds: (after) => store.blobIds(after),
    headerOf: (blobId) => store.headerOf(blobId),
    separateEarlierBlobs: () => store.separateEarlierBlobs(),
    missingIds: () => store.missingIds(),
    get lastWriteSequence() {
      return store.lastWriteSequence;
    },
    collect: (blobIds, upTo) => store.collect(blobIds, upTo),
    packedBytes: () => store.packedBytes(),
    reclaimableBytes: () => store.reclaimableBytes(),
    eraseRemoved: () => store.eraseRemoved(),
    eraseIndex: (signal) => store.eraseIndex(signal),
    reclaimSpace: (freeBytes) => store.reclaimSpace(freeBytes),
    get isCounted() {
      return store.isCounted;
    },
    get hasUnknownBlobs() {
      return store.hasUnknownBlobs;
    },
    usage: () => store.usage(),
    close: () => store.close(),
    ...calls,
  };
}
