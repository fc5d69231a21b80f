import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { type BlobId, newBlobId } from "../../../node/base/ids.ts";
import { SpaceBudget } from "../../../node/maintenance/disk/space-budget.ts";
import type { BlobSink, SinkHints } from "../../../node/storage/local-holder.ts";
import { examples } from "../../support/long-form.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { retainedBytes } from "../../support/retained-bytes.ts";
import { until } from "../../support/until.ts";
import { blobInfoOf, ok } from "../support/nodes.ts";
import { bytesOf, failsWith, KeepAliveClock, neverAborted, pair, rawServer } from "../support/pair.ts";
import { storeOne } from "../support/store-one.ts";

test("openSink: a blob written in chunks of any size, including empty chunks or none, is stored intact on the peer", async () => {
  const { coordinator, holder } = await pair();
  const client = coordinator.client();
  for (const sizes of [[], [0, 1, 0, 2], [1_000_000, 3, 70_000, 65_536]]) {
    const chunks = sizes.map((size, at) => Buffer.alloc(size, at + 1));
    const bytes = Buffer.concat(chunks);
    const info = blobInfoOf(bytes);
    const sink = await client.openSink(holder.id, info.blobId);
    assert.equal(sink.node, holder.id);
    for (const chunk of chunks) await sink.write([chunk]);
    const writeSequence = await sink.commit(info);
    assert.deepEqual(holder.holder.blobs.get(info.blobId), { info, bytes, writeSequence });
    await sink.abort(); // after a commit it does nothing
  }
  assert.equal(holder.holder.aborted, 0);
});

test("openSink: the peer gets the blob's size, checksum and hints if they are known", async () => {
  const { coordinator, holder } = await pair();
  const received: unknown[] = [];
  const open = holder.holder.openSink.bind(holder.holder);
  Object.assign(holder.holder, {
    async openSink(
      blobId: BlobId,
      expectedBytes: number | undefined,
      hasChecksum: boolean,
      hints: SinkHints,
    ): Promise<BlobSink> {
      const sink = await open(blobId);
      const commit: BlobSink["commit"] = (blobInfo, checksum) => {
        received.push([expectedBytes, hasChecksum, checksum, hints.isReadSoon, hints.sparesUndo]);
        return sink.commit(blobInfo);
      };
      return { ...sink, commit };
    },
  });
  const bytes = bytesOf("known");
  const known = [
    [undefined, false, undefined, false, false],
    [5, false, undefined, false, false],
    [undefined, true, 0, true, false],
    [5, true, 0xffffffff, false, true],
    [5, true, 1, true, true],
  ] as const;
  for (const [expectedBytes, hasChecksum, checksum, isReadSoon, sparesUndo] of known) {
    const blobInfo = blobInfoOf(bytes);
    const sink = await coordinator
      .client()
      .openSink(holder.id, blobInfo.blobId, expectedBytes, hasChecksum, { isReadSoon, sparesUndo });
    await sink.write([bytes]);
    await sink.commit(blobInfo, checksum);
  }
  assert.deepEqual(received, known);
});

test("openSink: a node without free space refuses before the first byte", async () => {
  const { coordinator, holder } = await pair();
  holder.holder.refuseWith = new DepositoError("not-enough-space", "full");
  await assert.rejects(coordinator.client().openSink(holder.id, newBlobId()), failsWith("not-enough-space"));
});

test("openSink: if two blobs do not both fit, the second is refused before its first byte, unless its size is unknown", async () => {
  const { coordinator, holder } = await pair();
  const client = coordinator.client();
  const budget = new SpaceBudget({
    replicaBytes: () => ({ usedBytes: 0, missingBytes: 0 }),
    freeBytes: () => 1000e9,
    minFreeBytes: 0,
  });
  const open = holder.holder.openSink.bind(holder.holder);
  Object.assign(holder.holder, {
    async openSink(blobId: BlobId, expectedBytes: number | undefined) {
      budget.reserve(expectedBytes);
      return await open(blobId);
    },
  });
  const first = await client.openSink(holder.id, newBlobId(), 600e9);
  await assert.rejects(client.openSink(holder.id, newBlobId(), 600e9), failsWith("not-enough-space"));
  const unknown = await client.openSink(holder.id, newBlobId());
  await Promise.all([first.abort(), unknown.abort()]);
});

test("openSink: a disk that fills up in the middle fails the next writes, and nothing is kept", async () => {
  const { coordinator, holder } = await pair();
  const sink = await coordinator.client().openSink(holder.id, newBlobId());
  await sink.write([Buffer.alloc(10)]);
  holder.holder.refuseWith = new DepositoError("not-enough-space", "full");
  await assert.rejects(async () => {
    for (;;) await sink.write([Buffer.alloc(100_000)]);
  }, failsWith("not-enough-space"));
  assert.equal(holder.holder.blobs.size, 0);
});

test("openSink: after a blob is refused in the middle, the next call gets a response immediately", async () => {
  const { coordinator, holder } = await pair();
  const client = coordinator.client();
  holder.holder.beforeWrite = () => Promise.reject(new DepositoError("not-enough-space", "full"));
  // The whole blob is sent before the refusal arrives, so the connection is reused.
  const refused = async () => {
    const sink = await client.openSink(holder.id, newBlobId());
    for (let chunk = 0; chunk < 5; chunk++) await sink.write([Buffer.alloc(65_536)]);
    await sink.commit(blobInfoOf(bytesOf("")));
  };
  for (let again = 0; again < 20; again++) await assert.rejects(refused(), failsWith("not-enough-space"));
});

test("openSink: bytes that do not match the digest are refused, and nothing is kept", async () => {
  const { coordinator, holder } = await pair();
  const blobInfo = blobInfoOf(bytesOf("these"));
  const sink = await coordinator.client().openSink(holder.id, blobInfo.blobId);
  await sink.write([bytesOf("those")]);
  await assert.rejects(sink.commit(blobInfo), failsWith("digest-mismatch"));
  assert.deepEqual([holder.holder.blobs.size, holder.holder.aborted], [0, 1]);
});

test("openSink: an aborted blob is not kept, and may be aborted twice", async () => {
  const { coordinator, holder } = await pair();
  const aborted = Promise.withResolvers<void>();
  const sink = await coordinator.client().openSink(holder.id, newBlobId());
  holder.holder.beforeWrite = async () => aborted.resolve();
  await sink.write([Buffer.alloc(300_000)]);
  await sink.abort();
  await sink.abort();
  await aborted.promise;
  await until("the holder aborts", () => holder.holder.aborted > 0);
  assert.equal(holder.holder.blobs.size, 0);
  await assert.rejects(sink.write([bytesOf("more")]), failsWith("peer-unreachable"));
});

test("Slow clients do not block transfers between nodes, however many of them read and deposit", async () => {
  const clock = new ManualClock(); // no deadline expires, however busy the machine is
  const { coordinator, holder } = await pair({ clock });
  const client = coordinator.client({ clock });
  const bytes = Buffer.alloc(512 * 1024);
  const blobInfo = blobInfoOf(bytes);
  holder.holder.put(blobInfo, bytes);
  const stop = new AbortController();
  const range = { start: 0, end: bytes.length };
  const slow = Array.from({ length: 260 }, () => ({
    reading: client.readBlob(holder.id, blobInfo.blobId, range, stop.signal),
    depositing: client.openSink(holder.id, newBlobId()),
  }));
  await Promise.all(slow.map(({ reading }) => reading));
  const sinks = await Promise.all(slow.map(({ depositing }) => depositing));
  const chunks = await client.readBlob(holder.id, blobInfo.blobId, range, neverAborted);
  let readBytes = 0;
  for await (const chunk of chunks) readBytes += chunk.length;
  assert.equal(readBytes, bytes.length);
  const sink = await client.openSink(holder.id, blobInfo.blobId);
  await sink.write([bytes]);
  await sink.commit(blobInfo);
  await Promise.all(sinks.map((each) => each.abort()));
  stop.abort();
});

test("openSink: writes and the commit fail if the peer dies in the middle", async () => {
  const { coordinator, holder } = await pair();
  const sink = await coordinator.client().openSink(holder.id, newBlobId());
  await sink.write([Buffer.alloc(10)]);
  await holder.close();
  await assert.rejects(async () => {
    for (;;) await sink.write([Buffer.alloc(100_000)]);
  }, failsWith("peer-unreachable"));
  await assert.rejects(sink.commit(blobInfoOf(bytesOf(""))), failsWith("peer-unreachable"));
});

test("openSink: a write times out if the peer stops accepting bytes", async () => {
  const { coordinator, holder } = await pair();
  const gate = Promise.withResolvers<void>();
  holder.holder.beforeWrite = () => gate.promise;
  const sink = await coordinator.client({ deadlines: { progressMs: 200 } }).openSink(holder.id, newBlobId());
  await assert.rejects(async () => {
    for (;;) await sink.write([Buffer.alloc(1024 * 1024)]);
  }, failsWith("peer-unreachable"));
  gate.resolve();
});

test("openSink: the call times out if the peer accepts the connection but never responds", async () => {
  const { cluster, coordinator, holder } = await pair();
  const { port } = await rawServer(() => {});
  ok(cluster.members.get(holder.id)).address = { host: "127.0.0.1", port };
  const client = coordinator.client({ deadlines: { handshakeMs: 100, progressMs: 100 } });
  await assert.rejects(client.openSink(holder.id, newBlobId()), failsWith("peer-unreachable"));
  await assert.rejects(
    storeOne(client, holder.id, blobInfoOf(bytesOf("x")), bytesOf("x")),
    failsWith("peer-unreachable"),
  );
});

test("openSink: a commit may outlast the deadline while the peer sends keep-alives", async () => {
  const clock = new KeepAliveClock();
  const { coordinator, holder } = await pair({ clock });
  holder.holder.beforeCommit = () => clock.advancePastTimeout();
  const blobInfo = blobInfoOf(bytesOf("slow"));
  const sink = await coordinator.client({ clock, deadlines: clock }).openSink(holder.id, blobInfo.blobId);
  await sink.write([bytesOf("slow")]);
  await sink.commit(blobInfo);
  assert.equal(holder.holder.blobs.size, 1);
});

test("openSink: a slow or queued client may take minutes between chunks", async () => {
  const clock = new KeepAliveClock(100_000);
  const { coordinator, holder } = await pair({ clock, uploadIdleMs: 10_000 });
  const blobInfo = blobInfoOf(bytesOf("slow"));
  const sink = await coordinator.client({ clock }).openSink(holder.id, blobInfo.blobId);
  for (const piece of ["sl", "ow"]) {
    await sink.write([bytesOf(piece)]);
    await clock.advancePastTimeout();
  }
  await sink.commit(blobInfo);
  assert.equal(holder.holder.blobs.size, 1);
});

test("openSink: a slow disk applies backpressure to the coordinator, so a large blob uses constant memory", async () => {
  const { coordinator, holder } = await pair();
  holder.holder.discardBytes = true;
  // Models a single disk, which serializes concurrent writes.
  let diskQueue = Promise.resolve();
  holder.holder.beforeWrite = () => {
    diskQueue = diskQueue.then(async () => {
      for (let pause = 0; pause < 2; pause += 1) await new Promise<void>((resolve) => setImmediate(resolve));
    });
    return diskQueue;
  };
  const chunk = Buffer.alloc(1024 * 1024, 3);
  const hash = createHash("sha256");
  const sink = await coordinator.client().openSink(holder.id, newBlobId());
  let highestBytes = 0;
  let farthestBytes = 0;
  const before = retainedBytes();
  for (let mib = 1; mib <= examples(80, 256); mib += 1) {
    hash.update(chunk);
    await sink.write([chunk]);
    if (mib % 16 === 0) highestBytes = Math.max(highestBytes, retainedBytes() - before);
    farthestBytes = Math.max(farthestBytes, mib * chunk.length - holder.holder.receivedBytes);
  }
  await sink.abort();
  const mib = (bytes: number) => Math.round(bytes / 1024 / 1024);
  // Both socket buffers and one chunk may be between the two.
  assert.ok(mib(farthestBytes) <= 24, `${mib(farthestBytes)} MiB between the coordinator and the disk`);
  assert.ok(mib(highestBytes) <= 48, `${mib(highestBytes)} MiB more memory`);
});
