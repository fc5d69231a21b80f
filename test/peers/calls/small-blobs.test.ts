import assert from "node:assert/strict";
import { test } from "node:test";
import { systemClock } from "../../../node/base/clock.ts";
import { hasCode } from "../../../node/base/errors.ts";
import { InvariantError } from "../../../node/base/invariant.ts";
import { CallConnection } from "../../../node/peers/rpc/connection-pool.ts";
import { SocketConnection } from "../../../node/peers/transport/connection.ts";
import { dial } from "../../../node/peers/transport/handshake.ts";
import { blobInfoOf, ok } from "../support/nodes.ts";
import { bytesOf, failsWith, handshakeOf, neverAborted, pair } from "../support/pair.ts";
import { storeOne } from "../support/store-one.ts";

test("storeSmall: returns the peer's sequence number once the blob is stored there", async () => {
  const { coordinator, holder } = await pair();
  const bytes = bytesOf("a small blob");
  const info = blobInfoOf(bytes);
  const writeSequence = await storeOne(coordinator.client(), holder.id, info, bytes);
  const kept = ok(holder.holder.blobs.get(info.blobId));
  assert.deepEqual(kept, { info, bytes, writeSequence });
});

test("storeSmall: concurrent blobs share a batch, and each gets its own result", async () => {
  const { coordinator, holder } = await pair();
  const client = coordinator.client();
  const blobs = Array.from({ length: 100 }, (_, at) => bytesOf(`blob ${at}`));
  const blobInfo = blobs.map((bytes) => blobInfoOf(bytes));
  const writeSequence = await Promise.all(
    blobs.map((bytes, at) => storeOne(client, holder.id, ok(blobInfo[at]), bytes)),
  );
  assert.deepEqual(holder.holder.batches, [100]);
  assert.deepEqual(
    writeSequence,
    blobInfo.map(({ blobId }) => holder.holder.blobs.get(blobId)?.writeSequence),
  );
});

test("storeSmall: one batch is in flight at a time, and waiting blobs form the next batch", async () => {
  const { coordinator, holder } = await pair();
  const gate = Promise.withResolvers<void>();
  holder.holder.beforeWrite = () => gate.promise;
  const client = coordinator.client();
  const stored: Promise<unknown>[] = [];
  for (let at = 0; at < 10; at += 1) {
    const bytes = bytesOf(`blob ${at}`);
    stored.push(storeOne(client, holder.id, blobInfoOf(bytes), bytes));
    await new Promise(setImmediate);
  }
  gate.resolve();
  await Promise.all(stored);
  const [first = 0, rest = 0, ...more] = holder.holder.batches;
  assert.equal(first + rest, 10);
  assert.deepEqual(more, []);
});

test("storeSmall: blobs that must spare the undo history say so, and share no call with others", async (t) => {
  const { coordinator, holder } = await pair();
  const { mock } = t.mock.method(holder.holder, "storeSmall");
  const client = coordinator.client();
  const store = (sparesUndo: boolean, at: number) => {
    const bytes = bytesOf(`blob ${at}`);
    return client.storeSmall(holder.id, [{ info: blobInfoOf(bytes), bytes, sparesUndo }]);
  };
  await Promise.all([false, true, true, false].map(store));
  const calls = mock.calls.map(({ arguments: [blobs] }) => blobs.map(({ sparesUndo }) => sparesUndo));
  assert.deepEqual(calls, [
    [false, false],
    [true, true],
  ]);
});

test("storeSmall: aborting calls to the peer fails in-flight and queued blobs, and the queued ones are not sent", async () => {
  const { coordinator, holder } = await pair();
  const gate = Promise.withResolvers<void>();
  holder.holder.beforeWrite = () => gate.promise;
  const client = coordinator.client();
  const failed: Promise<unknown>[] = [];
  for (let at = 0; at < 10; at += 1) {
    const bytes = bytesOf(`blob ${at}`);
    failed.push(assert.rejects(storeOne(client, holder.id, blobInfoOf(bytes), bytes), failsWith("peer-unreachable")));
    await new Promise(setImmediate);
  }
  client.abortCalls(holder.id);
  await Promise.all(failed);
  gate.resolve();
  const bytes = bytesOf("after it");
  await storeOne(client, holder.id, blobInfoOf(bytes), bytes);
  assert.ok(holder.holder.batches.length <= 2, `batches sent despite the abort: ${holder.holder.batches.join(", ")}`);
});

test("storeSmall: a batch is limited in bytes, and a blob above the limit is sent alone", async () => {
  const { coordinator, holder } = await pair();
  const client = coordinator.client();
  const blobs = [3, 3, 3, 8].map((mib) => Buffer.alloc(mib * 1024 * 1024, mib));
  await Promise.all(blobs.map((bytes) => storeOne(client, holder.id, blobInfoOf(bytes), bytes)));
  assert.deepEqual(
    holder.holder.batches.toSorted((one, other) => one - other),
    [1, 1, 2],
  );
});

test("storeSmall: a blob that arrives damaged does not fail the rest of its batch", async () => {
  const { coordinator, holder } = await pair();
  const client = coordinator.client();
  const good = bytesOf("good");
  const results = await Promise.allSettled([
    storeOne(client, holder.id, blobInfoOf(good), good),
    storeOne(client, holder.id, blobInfoOf(bytesOf("true")), bytesOf("fals")),
  ]);
  assert.equal(results[0].status, "fulfilled");
  assert.ok(results[1].status === "rejected" && hasCode(results[1].reason, "digest-mismatch"));
});

test("storeSmall: known checksums are sent, and the peer also serves an older coordinator that sends none", async () => {
  const { cluster, coordinator, holder } = await pair();
  const client = coordinator.client();
  const [one, other, last] = [bytesOf("one"), bytesOf("other"), bytesOf("last")];
  const stored = [[one, 0xffffffff] as const, [other, undefined] as const];
  await Promise.all(stored.map(([bytes, checksum]) => storeOne(client, holder.id, blobInfoOf(bytes), bytes, checksum)));
  const [peer] = cluster.directory(coordinator.id).peers();
  const dialed = { to: holder.id, address: ok(peer).address, purpose: "calls", signal: neverAborted } as const;
  const connection = new SocketConnection((await dial(handshakeOf(cluster.directory(coordinator.id)), dialed)).socket);
  const calls = new CallConnection({ peer: "n2", connection, kind: "own", clock: systemClock });
  const { blobId, sizeBytes, sha256 } = blobInfoOf(last);
  assert.deepEqual(
    (await calls.call("store", [[blobId, sizeBytes, sha256]], { bytes: [last] }).finalMessage).args,
    [3],
  );
  calls.close(new Error("done"));
  assert.deepEqual(holder.holder.checksums, [0xffffffff, undefined, undefined]);
});

test("storeSmall: a declared size that differs from the byte count violates an invariant", async () => {
  const { coordinator, holder } = await pair();
  const blobInfo = { ...blobInfoOf(bytesOf("four")), sizeBytes: 5 };
  await assert.rejects(storeOne(coordinator.client(), holder.id, blobInfo, bytesOf("four")), InvariantError);
});
