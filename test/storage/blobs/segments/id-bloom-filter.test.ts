import assert from "node:assert/strict";
import { test } from "node:test";
import { newBlobId } from "../../../../node/base/ids.ts";
import { idBytes, readId, writeId } from "../../../../node/storage/blobs/blob-format.ts";
import { IdBloomFilter } from "../../../../node/storage/blobs/segments/id-bloom-filter.ts";

const randomIds = (count: number) =>
  Array.from({ length: count }, () => {
    const blobId = newBlobId();
    const bytes = Buffer.alloc(1 + idBytes);
    writeId(bytes, blobId, 1);
    assert.equal(readId(bytes, 1), blobId);
    return bytes;
  });

test("Bloom filter: has no false negatives, has few false positives, and matches every id until it is complete", () => {
  const filter = new IdBloomFilter();
  const added = randomIds(20_000);
  const others = randomIds(20_000);
  for (const id of added) filter.add(id);
  assert.ok(others.every((id) => filter.mayContain(id)));
  filter.isComplete = true;
  assert.ok(added.every((id) => filter.mayContain(id)));
  assert.ok(others.filter((id) => filter.mayContain(id)).length < 10);
});
