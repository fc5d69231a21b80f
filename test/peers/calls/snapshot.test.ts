import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, term } from "../../../node/base/ids.ts";
import { decodeSnapshotChunk, encodeSnapshotChunk } from "../../../node/peers/calls/snapshot.ts";
import { type SnapshotChunk, type SnapshotCursor } from "../../../node/peers/types.ts";
import { ok } from "../support/nodes.ts";
import { alwaysRespond, bytesOf, failsWith, pair, startFakePeer } from "../support/pair.ts";

test("snapshotChunk: cursors and rows with arbitrary bytes arrive unchanged", async () => {
  const cursors: (SnapshotCursor | undefined)[] = [];
  const chunk: SnapshotChunk = {
    session: "0123456789abcdef".repeat(2),
    applied: logIndex(2 ** 40),
    term: term(2 ** 33),
    rows: [
      { key: Buffer.from([0, 255, 10]), value: Buffer.alloc(70_000, 1) },
      { key: Buffer.from("é"), value: Buffer.alloc(0) },
    ],
    last: false,
    through: Buffer.from("é"),
    same: [0, 2 ** 31],
  };
  const { coordinator, holder } = await pair({ snapshots: { chunk: async (_peer, at) => (cursors.push(at), chunk) } });
  const client = coordinator.client();
  const first = await client.snapshotChunk(holder.id, undefined);
  const held = [{ through: Buffer.from([255, 0]), digest: "0123456789abcdef".repeat(2) }];
  const cursor = { session: first.session, after: ok(first.rows.at(-1)).key, held };
  await client.snapshotChunk(holder.id, cursor);
  assert.deepEqual(first, chunk);
  assert.deepEqual(cursors, [undefined, cursor]);
});

test("snapshotChunk: a damaged chunk fails like a broken connection, so that it is retried", async () => {
  const { cluster, coordinator, holder } = await pair();
  const bytes = encodeSnapshotChunk({
    session: "00".repeat(16),
    applied: logIndex(7),
    term: term(3),
    rows: [],
    last: true,
  });
  bytes[20] = (bytes[20] ?? 0) ^ 1;
  await startFakePeer(cluster, holder.id, alwaysRespond(null, bytes));
  await assert.rejects(coordinator.client().snapshotChunk(holder.id, undefined), failsWith("peer-unreachable"));
});

test("snapshotChunk: a chunk that is truncated or has a flipped bit is rejected", () => {
  const chunk = {
    session: "00".repeat(16),
    applied: logIndex(7),
    term: term(3),
    rows: [{ key: bytesOf("k"), value: bytesOf("value") }],
    last: true,
  };
  const bytes = encodeSnapshotChunk(chunk);
  assert.deepEqual(decodeSnapshotChunk(bytes), chunk);
  for (let bit = 0; bit < bytes.length * 8; bit += 1) {
    const flipped = Buffer.from(bytes);
    flipped[bit >> 3] = (flipped[bit >> 3] ?? 0) ^ (1 << (bit & 7));
    assert.equal(decodeSnapshotChunk(flipped), undefined, `bit ${bit}`);
  }
  for (let size = 0; size < bytes.length; size += 1)
    assert.equal(decodeSnapshotChunk(bytes.subarray(0, size)), undefined);
});

test("snapshotChunk: chunks are compatible in both directions with the first releases of this wire protocol", async () => {
  const chunk = {
    session: "00".repeat(16),
    applied: logIndex(7),
    term: term(3),
    rows: [{ key: bytesOf("k"), value: bytesOf("value") }],
    last: true,
  };
  const { cluster, coordinator, holder } = await pair();
  // Those releases accept no bytes after the rows.
  const bytes = encodeSnapshotChunk({ ...chunk, through: bytesOf("k"), same: [] });
  assert.equal(bytes.length, 4 + 1 + 16 + 8 + 8 + 4 + (4 + 4 + 1 + 5));
  await startFakePeer(cluster, holder.id, alwaysRespond(null, bytes));
  assert.deepEqual(await coordinator.client().snapshotChunk(holder.id, undefined), chunk);
});
