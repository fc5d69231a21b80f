import assert from "node:assert/strict";
import { test } from "node:test";
import { newBlobId } from "../../../../node/base/ids.ts";
import { idBytes, readId, writeId } from "../../../../node/storage/blobs/blob-format.ts";
import { IdBloomFilter } from "../../../../node/storage/blobs/segments/id-bloom-filter.ts";

const someIds = (count: number) =>
  Array.from({ length: count }, () => {
    const blobId = newBlobId();
    const bytes = Buffer.alloc(1 + idBytes);
    writeId(bytes, blobId, 1);
    assert.equal(readId(bytes, 1), blobId);
    return bytes;
  });

test("Bloom filter: has no false negatives, has few false positives, and matches every id until it is complete", () => {
  const known = new IdBloomFilter();
  const noted = someIds(20_000);
  const others = someIds(20_000);
  for (const id of noted) known.add(id);
  assert.ok(others.every((id) => known.mayContain(id)));
  known.isComplete = true;
  assert.ok(noted.every((id) => known.mayContain(id)));
  assert.ok(others.filter((id) => known.mayContain(id)).length < 10);
});
