import assert from "node:assert/strict";
import { test } from "node:test";
import { uploadIdOf } from "../../support/responses.ts";
import { startS3Server } from "../../support/start-server.ts";

const { s3 } = await startS3Server();
await s3.request("PUT", "/photos");
await s3.request("PUT", "/photos/film", { body: "the whole film" });

const textOf = async (key: string) => (await s3.request("GET", `/photos/${key}`)).text;

/** Creates a multipart upload and returns its id. */
async function startUpload(key: string): Promise<string> {
  return uploadIdOf(await s3.request("POST", `/photos/${key}?uploads`));
}

test("S3: Content-Range is refused for objects and parts, so a fragment never replaces the whole", async () => {
  const headers = { "content-range": "bytes 10-13/14" };
  assert.equal((await s3.request("PUT", "/photos/film", { headers, body: "film" })).status, 400);
  assert.equal(await textOf("film"), "the whole film");
  const part = `/photos/film?partNumber=1&uploadId=${await startUpload("film")}`;
  assert.equal((await s3.request("PUT", part, { headers, body: "film" })).status, 400);
});

test("S3: CopyObject with a source range is refused instead of copying the whole object", async () => {
  const headers = { "x-amz-copy-source": "photos/film", "x-amz-copy-source-range": "bytes=0-2" };
  const copy = await s3.request("PUT", "/photos/copy", { headers });
  assert.deepEqual([copy.status, (await s3.request("HEAD", "/photos/copy")).status], [501, 404]);
});

const frames = "5\r\nhello\r\n0\r\n\r\n";
const unsigned = { "x-amz-content-sha256": "UNSIGNED-PAYLOAD" };
const framed: readonly (readonly [string, Readonly<Record<string, string>>])[] = [
  ["Content-Encoding", { "content-encoding": "aws-chunked" }],
  ["Content-Encoding, among others", { "content-encoding": "gzip, AWS-chunked" }],
  ["x-amz-decoded-content-length", { "x-amz-decoded-content-length": "5" }],
];
test("S3: chunk framing is removed even if a chunk has unknown extensions", async () => {
  const headers = { "content-encoding": "aws-chunked", ...unsigned };
  await s3.request("PUT", "/photos/extended", { headers, body: "5;of=a-proxy\r\nhello\r\n0\r\n\r\n" });
  assert.equal(await textOf("extended"), "hello");
});

for (const [field, headers] of framed)
  test(`S3: a body marked as chunked by ${field} is stored without its framing, even if the payload hash is not STREAMING`, async () => {
    assert.equal(
      (await s3.request("PUT", "/photos/a", { headers: { ...headers, ...unsigned }, body: frames })).status,
      200,
    );
    assert.equal(await textOf("a"), "hello");
    const id = await startUpload("b");
    const part = `/photos/b?partNumber=1&uploadId=${id}`;
    const { headers: partHeaders } = await s3.request("PUT", part, {
      headers: { ...headers, ...unsigned },
      body: frames,
    });
    const named = `<Part><PartNumber>1</PartNumber><ETag>${partHeaders.etag}</ETag></Part>`;
    const body = `<CompleteMultipartUpload>${named}</CompleteMultipartUpload>`;
    assert.equal((await s3.request("POST", `/photos/b?uploadId=${id}`, { body })).status, 200);
    assert.equal(await textOf("b"), "hello");
  });

test("S3: an aws-chunked body signed with its framing is refused, and one without framing is stored unchanged", async () => {
  const headers = { "content-encoding": "aws-chunked" };
  assert.equal((await s3.request("PUT", "/photos/c", { headers, body: frames })).status, 400);
  assert.equal((await s3.request("HEAD", "/photos/c")).status, 404);
  for (const body of ["hello", "1", "a\nb", ""])
    for (const signed of [{}, unsigned]) {
      assert.equal((await s3.request("PUT", "/photos/c", { headers: { ...headers, ...signed }, body })).status, 200);
      assert.equal(await textOf("c"), body);
    }
});

test("S3: parts in the wrong order cause InvalidPartOrder, even if they are also too small", async () => {
  const upload = `/photos/ordered?uploadId=${await startUpload("ordered")}`;
  const parts: string[] = [];
  for (const number of [1, 2]) {
    const { headers } = await s3.request("PUT", `${upload}&partNumber=${number}`, { body: `part ${number}` });
    parts.unshift(`<Part><PartNumber>${number}</PartNumber><ETag>${headers.etag}</ETag></Part>`);
  }
  const body = `<CompleteMultipartUpload>${parts.join("")}</CompleteMultipartUpload>`;
  assert.match((await s3.request("POST", upload, { body })).text, /<Code>InvalidPartOrder</);
});
