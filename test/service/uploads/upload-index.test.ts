import assert from "node:assert/strict";
import { test } from "node:test";
import { type ClientId, newClientId, newUploadId, parseNodeId, type UploadId } from "../../../node/base/ids.ts";
import { UploadIndex } from "../../../node/service/uploads/upload-index.ts";
import type { UploadRecord } from "../../../node/storage/uploads/upload-record.ts";

const self = parseNodeId("n1");
assert.ok(self !== undefined);
const record = { touchedAt: 0, crc: 0, blobIds: [] };

function addUploads(index: UploadIndex, clientId: ClientId, end?: UploadRecord["end"]): UploadId[] {
  return Array.from({ length: 1000 }, (_, atMs) => {
    const uploadId = newUploadId(self!);
    const facts = { clientId } as UploadRecord["facts"];
    index.set(uploadId, { ...record, facts, end, keptBytes: 3 }, atMs);
    return uploadId;
  });
}

test("Upload index: a client with too many unfinished uploads is refused, and other clients are not", () => {
  const index = new UploadIndex();
  const clientId = newClientId();
  const [first] = addUploads(index, clientId);
  assert.throws(() => index.toEvict({ clientId }), { code: "too-many-requests" });
  assert.deepEqual(index.toEvict({ clientId: newClientId() }), []);
  assert.deepEqual(index.unfinished, { uploads: 1000, bytes: 3000 });
  index.remove({ clientId, uploadId: first! });
  assert.deepEqual(index.toEvict({ clientId }), []);
});

test("Upload index: the oldest finished upload is evicted for a new one", () => {
  const index = new UploadIndex();
  const clientId = newClientId();
  const [first, second] = addUploads(index, clientId, { type: "refused", code: "digest-mismatch", detail: "" });
  assert.deepEqual(index.toEvict({ clientId }), [{ clientId, uploadId: first }]);
  assert.deepEqual(
    [...index.idleSince(1)],
    [first, second].map((uploadId) => ({ clientId, uploadId })),
  );
});

test("Upload index: an upload that resumes during the expiry scan is skipped", () => {
  const index = new UploadIndex();
  const clientId = newClientId();
  const [first, second, third] = addUploads(index, clientId);
  const found: UploadId[] = [];
  for (const key of index.idleSince(2)) {
    found.push(key.uploadId);
    index.remove(key);
    const facts = { clientId } as UploadRecord["facts"];
    index.set(second!, { ...record, facts, end: undefined, keptBytes: 4 }, 5000);
  }
  assert.deepEqual(found, [first, third]);
});

test("Upload index: recorded idle time counts towards expiry, and is due to be recorded again as it grows", () => {
  const index = new UploadIndex();
  const clientId = newClientId();
  const uploadId = newUploadId(self!);
  const facts = { clientId } as UploadRecord["facts"];
  index.set(uploadId, { ...record, facts, idleMs: 700, end: undefined, keptBytes: 3 }, 1000);
  assert.deepEqual([[...index.idleSince(299)].length, [...index.idleSince(300)].length], [0, 1]);
  assert.deepEqual(
    [[...index.withUnrecordedIdle(1099, 100)].length, [...index.withUnrecordedIdle(1100, 100)].length],
    [0, 1],
  );
});
