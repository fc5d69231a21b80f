import assert from "node:assert/strict";
import type { Socket } from "node:net";
import { test } from "node:test";
import { promisify } from "node:util";
import { DepositoError } from "../../../node/base/errors.ts";
import { newBlobId } from "../../../node/base/ids.ts";
import { encodeMessage } from "../../../node/peers/rpc/exchange.ts";
import { encodeFrame, frameTypes } from "../../../node/peers/transport/frames.ts";
import type { BlobRead } from "../../../node/peers/types.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { until } from "../../support/until.ts";
import { blobInfoOf } from "../support/nodes.ts";
import { bytesOf, failsWith, KeepAliveClock, neverAborted, pair, readAll, startFakePeer } from "../support/pair.ts";

test("readBlob: returns exactly the requested range", async () => {
  const { coordinator, holder } = await pair();
  const bytes = Buffer.from(Array.from({ length: 300_000 }, (_, at) => at % 251));
  const info = blobInfoOf(bytes);
  holder.holder.put(info, bytes);
  const client = coordinator.client();
  for (const [start, end] of [
    [0, 300_000],
    [65_530, 65_540],
    [299_999, 300_000],
    [5, 5],
  ] as const) {
    const read = await readAll(await client.readBlob(holder.id, info.blobId, { start, end }, neverAborted));
    assert.ok(read.equals(bytes.subarray(start, end)), `${start}-${end}`);
  }
});

test("readBlob: a missing or damaged blob fails immediately and is reported as lost on its holder", async () => {
  const { coordinator, holder } = await pair();
  const client = coordinator.client();
  const info = blobInfoOf(bytesOf("soon gone"));
  const read = () => client.readBlob(holder.id, info.blobId, { start: 0, end: 4 }, neverAborted);
  await assert.rejects(read(), failsWith("blob-not-found"));
  holder.holder.put(info, bytesOf("soon gone"));
  holder.holder.damagedAfterBytes = 0;
  await assert.rejects(read(), failsWith("blob-damaged"));
  assert.deepEqual(holder.lost, [
    { blobId: info.blobId, how: "gone" },
    { blobId: info.blobId, how: "damaged" },
  ]);
});

test("readBlob: damage in the middle of a blob fails the read after the valid bytes", async () => {
  const { coordinator, holder } = await pair();
  const bytes = Buffer.alloc(1_000_000, 6);
  const info = blobInfoOf(bytes);
  holder.holder.put(info, bytes);
  holder.holder.damagedAfterBytes = 300_000;
  const chunks = await coordinator
    .client()
    .readBlob(holder.id, info.blobId, { start: 0, end: bytes.length }, neverAborted);
  let received = 0;
  await assert.rejects(async () => {
    for await (const chunk of chunks) received += chunk.length;
  }, failsWith("peer-unreachable"));
  assert.ok(received < bytes.length);
  assert.deepEqual(holder.lost, [{ blobId: info.blobId, how: "damaged" }]);
});

test("readBlob: the read fails if the peer dies in the middle", async () => {
  const { coordinator, holder } = await pair();
  const bytes = Buffer.alloc(30_000_000, 6);
  const info = blobInfoOf(bytes);
  holder.holder.put(info, bytes);
  const chunks = await coordinator
    .client()
    .readBlob(holder.id, info.blobId, { start: 0, end: bytes.length }, neverAborted);
  await assert.rejects(async () => {
    for await (const chunk of chunks) {
      assert.ok(chunk.length > 0);
      await holder.close();
    }
  }, failsWith("peer-unreachable"));
});

test("readBlob: a client that takes minutes per chunk still gets the whole blob", async () => {
  const clock = new KeepAliveClock(100_000);
  const { coordinator, holder } = await pair({ clock, uploadIdleMs: 10_000 });
  const bytes = Buffer.alloc(20_000_000, 6);
  const info = blobInfoOf(bytes);
  holder.holder.put(info, bytes);
  let [received, pauses] = [0, 0];
  const whole = { start: 0, end: bytes.length };
  for await (const chunk of await coordinator.client({ clock }).readBlob(holder.id, info.blobId, whole, neverAborted)) {
    received += chunk.length;
    if (++pauses <= 3) await clock.advancePastTimeout();
  }
  assert.equal(received, bytes.length);
});

test("readBlob: a well-formed response with too few or too many bytes is rejected", async () => {
  const { cluster, coordinator, holder } = await pair();
  await startFakePeer(cluster, holder.id, ({ type, number }, connection) => {
    if (type !== frameTypes.call) return;
    connection.send(encodeFrame("piece", number, Buffer.alloc(100_000, 7)), "bulk");
    connection.send(encodeMessage("answer", number, null), "bulk");
  });
  const read = async (end: number) =>
    readAll(await coordinator.client().readBlob(holder.id, newBlobId(), { start: 0, end }, neverAborted));
  for (const end of [99_999, 100_001]) await assert.rejects(read(end), failsWith("peer-unreachable"));
  assert.ok((await read(100_000)).equals(Buffer.alloc(100_000, 7)));
});

for (const how of ["stops", "aborts"])
  test(`readBlob: a reader that ${how} has returned each piece but its last, and releases its connection`, async () => {
    const { coordinator, holder } = await pair();
    const bytes = Buffer.alloc(20_000_000, 6);
    const info = blobInfoOf(bytes);
    holder.holder.put(info, bytes);
    const reader = new AbortController();
    const whole = { start: 0, end: bytes.length };
    const sockets: Socket[] = [];
    holder.server.on("connection", (socket) => sockets.push(socket));
    const untilDisconnected = () =>
      until("the read's connection is closed", () =>
        sockets.some((each) => each.destroyed && each.bytesWritten > 65_536),
      );
    const pieces: Uint8Array[] = [];
    for await (const piece of await coordinator.client().readBlob(holder.id, info.blobId, whole, reader.signal)) {
      if (pieces.push(piece) < 3) continue;
      if (how === "stops") break;
      reader.abort(new Error("the client went away"));
      await untilDisconnected();
      break;
    }
    await untilDisconnected();
    assert.deepEqual(
      pieces.map((piece) => piece[0]),
      [undefined, undefined, 6],
    );
  });

test("readBlob: a read that finds all streams taken frees each block but its last", async () => {
  const { coordinator, holder } = await pair();
  const bytes = Buffer.alloc(3 * 65_536, 6);
  const info = blobInfoOf(bytes);
  holder.holder.put(info, bytes);
  const client = coordinator.client();
  const read = () => client.readBlob(holder.id, info.blobId, { start: 0, end: bytes.length }, neverAborted);
  const streams = await Promise.all(Array.from({ length: 16 }, read));
  const blocks = await Array.fromAsync(await read());
  await Promise.all(streams.map(readAll));
  assert.deepEqual(
    blocks.map((block) => block[0]),
    [undefined, undefined, 6],
  );
});

test("readBlob: a reader that stops early or aborts leaves both nodes healthy", async () => {
  const { coordinator, holder } = await pair();
  const bytes = Buffer.alloc(20_000_000, 6);
  const info = blobInfoOf(bytes);
  holder.holder.put(info, bytes);
  const client = coordinator.client();
  const whole = { start: 0, end: bytes.length };
  for await (const chunk of await client.readBlob(holder.id, info.blobId, whole, neverAborted)) {
    assert.ok(chunk.length > 0);
    break;
  }
  const reader = new AbortController();
  const reason = new Error("the client went away");
  await assert.rejects(async () => {
    for await (const chunk of await client.readBlob(holder.id, info.blobId, whole, reader.signal)) {
      if (chunk.length > 0) reader.abort(reason);
    }
  }, reason);
  await assert.rejects(client.readBlob(holder.id, info.blobId, whole, reader.signal), reason);
  assert.equal(
    (await readAll(await client.readBlob(holder.id, info.blobId, whole, neverAborted))).length,
    bytes.length,
  );
  assert.deepEqual(holder.lost, []);
});

/** Collects the results until the reads finish or fail. */
async function readEach(reads: AsyncIterable<BlobRead>, into: string[] = []): Promise<readonly string[]> {
  for await (const read of reads) into.push("failed" in read ? read.failed : Buffer.from(read.bytes).toString());
  return into;
}

test("readBlobs: results arrive in request order, and missing or damaged blobs fail and are reported as lost on their holder", async () => {
  const { coordinator, holder } = await pair();
  const contents = ["one", "", "three", "x".repeat(200_000), "five"];
  const wanted = contents.map((content) => blobInfoOf(bytesOf(content)));
  for (const [at, info] of wanted.entries()) if (at !== 2) holder.holder.put(info, bytesOf(contents[at] ?? ""));
  holder.holder.damagedAfterBytes = 100_000;
  const reads = await readEach(coordinator.client().readBlobs(holder.id, wanted, neverAborted));
  assert.deepEqual(reads, ["one", "", "blob-not-found", "blob-damaged", "five"]);
  assert.deepEqual(holder.lost, [
    { blobId: wanted[2]?.blobId, how: "gone" },
    { blobId: wanted[3]?.blobId, how: "damaged" },
  ]);
});

test("readBlobs: any other read error fails only that blob, which is not reported as lost", async () => {
  const { coordinator, holder } = await pair();
  const [one, longer, three] = ["one", "two", "three"].map((content) => blobInfoOf(bytesOf(content)));
  assert.ok(one && longer && three);
  for (const info of [one, longer, three]) holder.holder.put(info, bytesOf(info === three ? "three" : "one"));
  const read = holder.holder.read.bind(holder.holder);
  holder.holder.read = (blobId, range) => {
    if (blobId === longer.blobId) throw new DepositoError("range-not-satisfiable", "it has other bytes");
    return read(blobId, range);
  };
  const reads = await readEach(coordinator.client().readBlobs(holder.id, [one, longer, three], neverAborted));
  assert.deepEqual(reads, ["one", "peer-refused", "three"]);
  assert.deepEqual(holder.lost, []);
});

test("readBlobs: one call reads many blobs, but only a few MiB ahead of the consumer", async () => {
  const { coordinator, holder } = await pair();
  const wanted = Array.from({ length: 30 }, (_, at) => blobInfoOf(Buffer.alloc(100_000, at)));
  for (const [at, info] of wanted.entries()) holder.holder.put(info, Buffer.alloc(100_000, at));
  const read = holder.holder.read.bind(holder.holder);
  let readCount = 0;
  holder.holder.read = (blobId, range) => {
    readCount += 1;
    return read(blobId, range);
  };
  const countsAtArrival = new Set<number>();
  for await (const _ of coordinator.client().readBlobs(holder.id, wanted, neverAborted)) countsAtArrival.add(readCount);
  assert.deepEqual([...countsAtArrival], [20, 30]);
});

test("readBlobs: a peer with a slow disk answers with what it has read in a second", async () => {
  const clock = new ManualClock();
  const { coordinator, holder } = await pair({ clock });
  const contents = Array.from({ length: 25 }, (_, at) => `blob ${at}`);
  const wanted = contents.map((content) => blobInfoOf(bytesOf(content)));
  for (const [at, info] of wanted.entries()) holder.holder.put(info, bytesOf(`blob ${at}`));
  const read = holder.holder.read.bind(holder.holder);
  let readCount = 0;
  holder.holder.read = (blobId, range) => {
    readCount += 1;
    clock.advance(100);
    return read(blobId, range);
  };
  const countsAtArrival = new Set<number>();
  const arrived: string[] = [];
  for await (const each of coordinator.client().readBlobs(holder.id, wanted, neverAborted)) {
    countsAtArrival.add(readCount);
    if ("bytes" in each) arrived.push(Buffer.from(each.bytes).toString());
  }
  assert.deepEqual([...countsAtArrival], [10, 20, 25]);
  assert.deepEqual(arrived, contents);
});

test("readBlobs: a peer reads no further blob once the caller is gone", async () => {
  const { coordinator, holder } = await pair({ clock: new ManualClock() });
  const wanted = Array.from({ length: 30 }, (_, at) => blobInfoOf(bytesOf(`blob ${at}`)));
  for (const [at, info] of wanted.entries()) holder.holder.put(info, bytesOf(`blob ${at}`));
  const disconnected = Promise.withResolvers<void>();
  holder.server.on("connection", (socket) => socket.on("close", () => setImmediate(disconnected.resolve)));
  const client = coordinator.client();
  const read = holder.holder.read.bind(holder.holder);
  let readCount = 0;
  holder.holder.read = async (blobId, range) => {
    if (++readCount === 2) client.abortCalls(holder.id);
    if (readCount >= 2) await disconnected.promise;
    return await read(blobId, range);
  };
  await assert.rejects(readEach(client.readBlobs(holder.id, wanted, neverAborted)), failsWith("peer-unreachable"));
  await disconnected.promise;
  await new Promise(setImmediate);
  assert.equal(readCount, 9, "the first blob, and the eight that were being read");
});

test("readBlobs: a peer of 0.10.0, which sends only the first blob of a call, is asked for each", async () => {
  const { cluster, coordinator, holder } = await pair();
  const contents = ["one", "two", "three"];
  const unsent = contents.values();
  await startFakePeer(cluster, holder.id, ({ number }, connection) => {
    connection.send(encodeMessage("answer", number, null, [bytesOf(unsent.next().value ?? "")]), "urgent");
  });
  const wanted = contents.map((content) => blobInfoOf(bytesOf(content)));
  assert.deepEqual(await readEach(coordinator.client().readBlobs(holder.id, wanted, neverAborted)), contents);
});

test("readBlobs: a broken connection fails the blobs that have not arrived", async () => {
  const { cluster, coordinator, holder } = await pair();
  let readCount = 0;
  await startFakePeer(cluster, holder.id, ({ number }, connection) => {
    readCount += 1;
    if (readCount === 1) connection.send(encodeMessage("answer", number, null, [bytesOf("one")]), "urgent");
    else void connection.written().then(() => connection.close());
  });
  const wanted = ["one", "two"].map((content) => blobInfoOf(bytesOf(content)));
  const arrived: string[] = [];
  const reads = coordinator.client().readBlobs(holder.id, wanted, neverAborted);
  await assert.rejects(readEach(reads, arrived), failsWith("peer-unreachable"));
  assert.deepEqual(arrived, ["one"]);
});

test("readBlobs: the call ends when the reader stops early or aborts, or when calls to the peer are aborted", async () => {
  const { coordinator, holder } = await pair();
  const wanted = Array.from({ length: 30 }, (_, at) => blobInfoOf(Buffer.alloc(250_000, at)));
  for (const [at, info] of wanted.entries()) holder.holder.put(info, Buffer.alloc(250_000, at));
  const client = coordinator.client();
  for await (const read of client.readBlobs(holder.id, wanted, neverAborted)) {
    assert.ok("bytes" in read);
    break;
  }
  const reader = new AbortController();
  const reason = new Error("this node is closing");
  await assert.rejects(async () => {
    for await (const _ of client.readBlobs(holder.id, wanted, reader.signal)) reader.abort(reason);
  }, reason);
  const read = holder.holder.read.bind(holder.holder);
  holder.holder.read = (blobId, range) => {
    client.abortCalls(holder.id);
    holder.holder.read = read;
    return read(blobId, range);
  };
  await assert.rejects(readEach(client.readBlobs(holder.id, wanted, neverAborted)), failsWith("peer-unreachable"));
  assert.equal((await readEach(client.readBlobs(holder.id, wanted, neverAborted))).length, 30);
  assert.deepEqual([holder.lost, holder.fatal], [[], []]);
});

test("readBlob: many paused reads use few connections, and each completes when resumed", async () => {
  const { coordinator, holder } = await pair();
  const bytes = Buffer.from(Array.from({ length: 200_000 }, (_, at) => at % 251));
  const info = blobInfoOf(bytes);
  holder.holder.put(info, bytes);
  const client = coordinator.client();
  const range = { start: 5, end: bytes.length };
  const reads = await Promise.all(
    Array.from({ length: 100 }, () => client.readBlob(holder.id, info.blobId, range, neverAborted)),
  );
  const connections = await promisify(holder.server.getConnections.bind(holder.server))();
  assert.ok(connections < 50, `${connections} connections`);
  for (const read of reads) assert.ok((await readAll(read)).equals(bytes.subarray(5)));
});

test("readBlob: a read that found no free stream and fails midway can be resumed elsewhere, unless it was aborted", async () => {
  const { coordinator, holder } = await pair();
  const bytes = Buffer.alloc(200_000, 6);
  const info = blobInfoOf(bytes);
  holder.holder.put(info, bytes);
  const client = coordinator.client();
  const read = (signal = neverAborted) =>
    client.readBlob(holder.id, info.blobId, { start: 0, end: bytes.length }, signal);
  const streams = await Promise.all(Array.from({ length: 16 }, () => read()));
  const reader = new AbortController();
  const [failing, aborted] = [await read(), await read(reader.signal)];
  holder.holder.damagedAfterBytes = 0;
  await assert.rejects(readAll(failing), failsWith("peer-unreachable"));
  const reason = new Error("the client went away");
  reader.abort(reason);
  await assert.rejects(readAll(aborted), reason);
  await Promise.all(streams.map(readAll));
});
