import assert from "node:assert/strict";
import { test } from "node:test";
import type { StoredVersion } from "../../../node/minio-import/format/types.ts";
import { checkObject } from "../../../node/minio-import/objects/check-object.ts";
import { checksumAttributes } from "../../../node/minio-import/objects/checksum.ts";
import { metadataOf } from "../../../node/minio-import/objects/metadata.ts";
import { replicaProblem } from "../../../node/minio-import/objects/replica.ts";
import { etag, marker, object, uuid, version } from "./stored-objects.ts";

const limits = { maxFileBytes: 100 };
const withHeaders = (headers: Record<string, string>) => version(1, "one", { headers });
const withChecksum = (hex: string) => ({ internal: { "x-minio-internal-crc": Buffer.from(hex, "hex") } });

test("Object check: whatever deposito would refuse is beyond its limits, with the reason", () => {
  const manyTags = Array.from({ length: 11 }, (_, at) => `t${at}=v`).join("&");
  const cases: readonly (readonly [Partial<StoredVersion>, RegExp])[] = [
    [{ sizeBytes: 101 }, /maxFileBytes/],
    [{ id: uuid(1).replace("-4", "-7") }, /UUID/],
    [{ modifiedAtMs: -1 }, /1970/],
    [{ parts: Array.from({ length: 10_001 }, (_, at) => ({ number: at + 1, sizeBytes: 0 })) }, /parts/],
    [{ headers: { "x-amz-object-lock-event-hold": "ON" } }, /event-hold/],
    [{ headers: { "x-amz-meta-a": "x".repeat(2048) } }, /metadata size/],
    [{ headers: { "x-amz-meta-a b": "c" } }, /header name/],
    [{ headers: { "x-amz-meta-a": "b\r\nc" } }, /not allowed/],
    [{ headers: { "content-type": "x".repeat(1025) } }, /1024 bytes/],
    [{ headers: { "content-disposition": "é".repeat(2049) } }, /4096 bytes/],
    [{ headers: { "x-amz-tagging": manyTags } }, /10 tags/],
    [{ headers: { "x-amz-object-lock-mode": "GOVERNANCE" } }, /must both/],
  ];
  for (const [fields, reason] of cases) {
    const [problem, ...others] = checkObject(object("b/a", version(1, "one", fields)), limits);
    assert.deepEqual([problem?.kind, others], ["object-limit", []], String(reason));
    assert.match(String(problem?.reason), reason);
  }
  for (const key of ["a/../b", "a\0", "x".repeat(1025)])
    assert.equal(checkObject(object(`b/${key}`, marker(1)), limits)[0]?.kind, "object-limit");
});

test("Object check: a storage class, an unknown header and an unreadable checksum each need their own consent", () => {
  const headers = { "x-minio-meta-a": "b", "x-amz-storage-class": "GLACIER" };
  const lost = {
    header: "the header x-minio-meta-a",
    "storage-class": "the storage class GLACIER",
    checksum: "a checksum of an unknown format",
  };
  const subject = `b/a (version ${uuid(1)})`;
  for (const hex of ["20aabbccdd", "08aabbcc", "08aabbccdd00"])
    assert.deepEqual(
      checkObject(object("b/a", version(1, "one", { headers, ...withChecksum(hex) })), limits),
      Object.entries(lost).map(([kind, what]) => ({ kind, subject, reason: `it can only be stored without ${what}` })),
    );
});

test("Object check: a version or a delete marker that came by replication shows that its bucket is a replica", () => {
  const status = (value: string) => withHeaders({ "x-amz-replication-status": value });
  const replicated = marker(2, { internal: { "x-minio-internal-replica-status": Buffer.from("REPLICA") } });
  assert.deepEqual(
    [status("REPLICA"), replicated, status("COMPLETED")].map((each) => replicaProblem(object("b/a", each))?.subject),
    ["bucket b", "bucket b", undefined],
  );
});

test("Object check: a problem names its version, and the reader's finding comes first", () => {
  const unreadable = { kind: "encrypted", reason: "sealed" } as const;
  const sealed = version(1, "one", { unreadable, headers: { "x-amz-server-side-encryption": "AES256" } });
  const nulls = [2, 3].map((number) => version(number, "two", { id: undefined }));
  assert.deepEqual(checkObject(object("b/a", sealed, ...nulls), limits), [
    { ...unreadable, subject: `b/a (version ${uuid(1)})` },
    { kind: "object-limit", subject: "b/a", reason: "an older version has the same id" },
  ]);
});

test("Object check: MinIO's bookkeeping, a removed lock and an Expires that it never sent leave no trace", () => {
  const stored = withHeaders({
    "x-amz-replication-status": "COMPLETED",
    "x-minio-internal-objectlock-retention-timestamp": "2020-01-01T00:00:00Z",
    "x-minio-multipart-checksum": "CRC32",
    "x-amz-meta-x-amz-unencrypted-content-md5": "hidden",
    "x-amz-storage-class": "REDUCED_REDUNDANCY",
    "x-amz-object-lock-mode": "",
    "x-amz-object-lock-retain-until-date": "",
    "x-amz-object-lock-legal-hold": "OFF",
    "x-amz-tagging": "",
    expires: "0",
  });
  assert.deepEqual(
    metadataOf(stored, (omitted) => assert.fail(omitted)),
    { contentType: "text/plain", attributes: { s3Tag: etag } },
  );
});

test("Object check: a checksum is of the bytes, unless it is made of the parts' checksums", () => {
  const read = (hex: string) => {
    const { checksum, partChecksums } = checksumAttributes(Buffer.from(hex, "hex")) ?? {};
    return [checksum?.algorithm, checksum?.value, checksum?.of, partChecksums];
  };
  assert.deepEqual(read("0900000001"), ["crc32", "AAAAAQ==", "bytes", ""]);
  assert.deepEqual(read("d00100000001020000000200000003"), ["crc32c", "AAAAAQ==-2", "parts", "AAAAAgAAAAM="]);
  assert.deepEqual(read("c0060000000000000001c801"), ["crc64nvme", "AAAAAAAAAAE=", "bytes", ""]);
});
