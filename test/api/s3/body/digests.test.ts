import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { uploadIdOf } from "../support/responses.ts";
import { startS3Server } from "../support/start-server.ts";

const { s3 } = await startS3Server();
await s3.request("PUT", "/photos");

const hashed = (algorithm: string, text: string) => createHash(algorithm).update(text).digest("base64");

test("S3: RFC 9530 digests are verified for objects, parts and XML documents", async () => {
  const tagging = "<Tagging><TagSet/></Tagging>";
  const id = uploadIdOf(await s3.request("POST", "/photos/film?uploads"));
  const part = `/photos/film?partNumber=1&uploadId=${id}`;
  for (const field of ["repr-digest", "content-digest"])
    for (const [path, body] of [
      ["/photos/a", "bytes"],
      [part, "bytes"],
      ["/photos?tagging", tagging],
    ] as const) {
      const put = (hashedText: string) =>
        s3.request("PUT", path, { headers: { [field]: `sha-256=:${hashed("sha256", hashedText)}:` }, body });
      assert.equal((await put("other")).status, 400, `${field} of ${path}`);
      assert.equal((await put(body)).status, 200);
    }
});

test("S3: CompleteMultipartUpload verifies every checksum, and refuses one that it cannot verify", async () => {
  const part = async (headers: Readonly<Record<string, string>>) => {
    const id = uploadIdOf(await s3.request("POST", "/photos/film?uploads"));
    const upload = `/photos/film?uploadId=${id}`;
    const { headers: partHeaders } = await s3.request("PUT", `${upload}&partNumber=1`, { headers, body: "film" });
    return async (checksum: string, whole: Readonly<Record<string, string>> = {}) => {
      const named = `<PartNumber>1</PartNumber><ETag>${partHeaders["etag"]}</ETag>${checksum}`;
      const body = `<CompleteMultipartUpload><Part>${named}</Part></CompleteMultipartUpload>`;
      return (await s3.request("POST", upload, { headers: whole, body })).status;
    };
  };
  const sha1 = (text: string) => `<ChecksumSHA1>${hashed("sha1", text)}</ChecksumSHA1>`;
  const withSha1 = await part({ "x-amz-checksum-sha1": hashed("sha1", "film") });
  assert.deepEqual(
    [
      await withSha1(sha1("other")),
      await withSha1(`<ChecksumSHA256>${hashed("sha256", "film")}</ChecksumSHA256>`),
      await withSha1(sha1("film")),
    ],
    [400, 400, 200],
  );
  const plain = await part({});
  assert.deepEqual([await plain(sha1("film")), await plain("")], [400, 200]);
  const whole = await part({});
  const sha256 = (text: string) => ({ "x-amz-checksum-sha256": hashed("sha256", text) });
  assert.deepEqual([await whole("", sha256("other")), await whole("", sha256("film"))], [400, 200]);
  const { headers } = await s3.request("HEAD", "/photos/film", { headers: { "x-amz-checksum-mode": "ENABLED" } });
  assert.equal(headers["x-amz-checksum-sha256"], hashed("sha256", "film"));
});
