import assert from "node:assert/strict";
import { test } from "node:test";
import { type ClientId, newClientId, newUploadId, parseNodeId, type UploadId } from "../../../node/base/ids.ts";
import { UploadIndex } from "../../../node/service/uploads/upload-index.ts";
import type { UploadRecord } from "../../../node/storage/uploads/upload-record.ts";

const self = parseNodeId("n1");
assert.ok(self !== undefined);
const record = { touchedAt: 0, crc: 0, blobIds: [] };

function noteMany(known: UploadIndex, clientId: ClientId, end?: UploadRecord["end"]): UploadId[] {
  return Array.from({ length: 1000 }, (_, atMs) => {
    const uploadId = newUploadId(self!);
    const facts = { clientId } as UploadRecord["facts"];
    known.set(uploadId, { ...record, facts, end, keptBytes: 3 }, atMs);
    return uploadId;
  });
}

test("Upload index: a client with too many unfinished uploads is refused, and other clients are not", () => {
  const known = new UploadIndex();
  const clientId = newClientId();
  const [first] = noteMany(known, clientId);
  assert.throws(() => known.toEvict({ clientId }), { code: "too-many-requests" });
  assert.deepEqual(known.toEvict({ clientId: newClientId() }), []);
  assert.deepEqual(known.unfinished, { uploads: 1000, bytes: 3000 });
  known.remove({ clientId, uploadId: first! });
  assert.deepEqual(known.toEvict({ clientId }), []);
});

test("Upload index: the oldest finished upload is evicted for a new one", () => {
  const known = new UploadIndex();
  const clientId = newClientId();
  const [first, second] = noteMany(known, clientId, { type: "refused", code: "digest-mismatch", detail: "" });
  assert.deepEqual(known.toEvict({ clientId }), [{ clientId, uploadId: first }]);
  assert.deepEqual(
    [...known.idleSince(1)],
    [first, second].map((uploadId) => ({ clientId, uploadId })),
  );
});

test("Upload index: an upload that resumes during the expiry scan is skipped", () => {
  const known = new UploadIndex();
  const clientId = newClientId();
  const [first, second, third] = noteMany(known, clientId);
  const found: UploadId[] = [];
  for (const key of known.idleSince(2)) {
    found.push(key.uploadId);
    known.remove(key);
    const facts = { clientId } as UploadRecord["facts"];
    known.set(second!, { ...record, facts, end: undefined, keptBytes: 4 }, 5000);
  }
  assert.deepEqual(found, [first, third]);
});

test("Upload index: recorded idle time counts towards expiry, and is due to be recorded again as it grows", () => {
  const known = new UploadIndex();
  const clientId = newClientId();
  const uploadId = newUploadId(self!);
  const facts = { clientId } as UploadRecord["facts"];
  known.set(uploadId, { ...record, facts, idleMs: 700, end: undefined, keptBytes: 3 }, 1000);
  assert.deepEqual([[...known.idleSince(299)].length, [...known.idleSince(300)].length], [0, 1]);
  assert.deepEqual(
    [[...known.withUnrecordedIdle(1099, 100)].length, [...known.withUnrecordedIdle(1100, 100)].length],
    [0, 1],
  );
});
