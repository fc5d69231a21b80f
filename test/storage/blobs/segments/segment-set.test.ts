import assert from "node:assert/strict";
import { test } from "node:test";
import { SegmentSet } from "../../../../node/storage/blobs/segments/segment-set.ts";
import type { LevelDbStore } from "../../../../node/storage/disk/leveldb-store.ts";

test("SegmentSet: adding a segment again after a failed write syncs it", async (t) => {
  const [write, sync] = [t.mock.fn(async () => {}), t.mock.fn(async () => {})];
  const set = await SegmentSet.open({ first: async () => [], write, sync } as unknown as LevelDbStore, "m");
  write.mock.mockImplementationOnce(() => Promise.reject(new Error("the disk is full")));
  await assert.rejects(set.add(7), /full/);

  await set.add(7);
  assert.equal(sync.mock.callCount(), 1);
  await set.add(7);
  assert.equal(sync.mock.callCount(), 1, "a durable segment is not written again");
});
