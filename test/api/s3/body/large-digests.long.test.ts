import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { checksumAlgorithms } from "../../../../node/catalog/model/types.ts";
import { type ChecksumAlgorithm, createChecksum } from "../../../../node/s3-format/object/checksums.ts";
import { countHashedBytes } from "../../../support/hashed-bytes.ts";
import { uploadIdOf } from "../support/responses.ts";
import { startS3Server } from "../support/start-server.ts";

const { s3 } = await startS3Server();
await s3.request("PUT", "/photos");
const body = randomBytes(1_500_001);
const unsigned = { "x-amz-content-sha256": "UNSIGNED-PAYLOAD" };

function digestOf(algorithm: ChecksumAlgorithm, bytes: Buffer): Buffer {
  const running = createChecksum(algorithm);
  running.update(bytes);
  return running.digest();
}

test("S3: no digest of a large object or part is computed on the event loop", async (t) => {
  const id = uploadIdOf(await s3.request("POST", "/photos/film?uploads"));
  const headers = { ...unsigned, "x-amz-checksum-sha256": digestOf("sha256", body).toString("base64") };
  const etag = `"${digestOf("md5", body).toString("hex")}"`;
  const hashedBytes = countHashedBytes(t);
  for (const path of ["/photos/large", `/photos/film?partNumber=1&uploadId=${id}`])
    assert.equal((await s3.request("PUT", path, { headers, body })).headers["etag"], etag);
  assert.ok(hashedBytes() < 20_000, `${hashedBytes()} bytes were hashed`);
});

test("S3: a large object with a wrong checksum is refused and not stored, for every algorithm", async () => {
  const fields = [
    ...checksumAlgorithms.map((each) => [`x-amz-checksum-${each}`, each] as const),
    ["content-md5", "md5"] as const,
  ];
  for (const [field, algorithm] of fields) {
    const path = `/photos/${field}`;
    const put = (hashedBody: Buffer) =>
      s3.request("PUT", path, {
        headers: { ...unsigned, [field]: digestOf(algorithm, hashedBody).toString("base64") },
        body,
      });
    const refused = await put(body.subarray(1));
    assert.equal(refused.status, 400, field);
    assert.match(refused.text, /BadDigest/);
    assert.equal((await s3.request("HEAD", path)).status, 404);
    assert.equal((await put(body)).status, 200, field);
  }
});

test("S3: the trailing checksum of a large object is verified", async () => {
  const put = (hashedBody: Buffer) => {
    const trailer = `\r\n0\r\nx-amz-checksum-crc32:${digestOf("crc32", hashedBody).toString("base64")}\r\n\r\n`;
    const headers = {
      "x-amz-content-sha256": "STREAMING-UNSIGNED-PAYLOAD-TRAILER",
      "x-amz-decoded-content-length": `${body.length}`,
      "x-amz-trailer": "x-amz-checksum-crc32",
    };
    const framed = Buffer.concat([Buffer.from(`${body.length.toString(16)}\r\n`), body, Buffer.from(trailer)]);
    return s3.request("PUT", "/photos/trailer", { headers, body: framed });
  };
  assert.deepEqual([(await put(body.subarray(1))).status, (await put(body)).status], [400, 200]);
});
