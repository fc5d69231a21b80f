import assert from "node:assert/strict";
import { test } from "node:test";
import { codeOf, elements, uploadIdOf } from "../support/responses.ts";
import type { S3Response } from "../support/s3-client.ts";
import { startS3Server } from "../support/start-server.ts";

const { s3 } = await startS3Server();
for (const bucket of ["/plain", "/kept"]) await s3.request("PUT", bucket);

function copy(source: string, target: string): Promise<S3Response> {
  return s3.request("PUT", target, { headers: { "x-amz-copy-source": source } });
}

/** Returns the content of the copy, or the error code. */
async function copied(source: string): Promise<string | undefined> {
  const response = await copy(source, "/plain/copy");
  return response.status === 200 ? (await s3.request("GET", "/plain/copy")).text : codeOf(response);
}

test("CopyObject: the current version can be restored by its id, like any other version", async () => {
  await s3.request("PUT", "/kept/before", { body: "before" });
  const body = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
  await s3.request("PUT", "/kept?versioning", { body });
  const headers = { "content-type": "text/markdown", "x-amz-meta-by": "ann", "x-amz-acl": "public-read" };
  const id = (await s3.request("PUT", "/kept/notes", { body: "notes", headers })).headers["x-amz-version-id"];
  await s3.request("PUT", "/plain/notes", { body: "notes" });
  for (const [path, versionId, versions] of [
    ["/kept/notes", id, 2],
    ["/kept/before", "null", 2],
    ["/plain/notes", "null", 1],
  ] as const) {
    const [, bucket, key] = path.split("/");
    assert.equal((await copy(`${path}?versionId=${String(versionId)}`, path)).status, 200, path);
    assert.equal((await s3.request("GET", path)).text, key);
    assert.equal(elements((await s3.request("GET", `/${bucket}?versions&prefix=${key}`)).text, "Key").length, versions);
    assert.equal(codeOf(await copy(path, path)), "InvalidRequest", "without an id nothing would change");
  }
  const restored = (await s3.request("GET", "/kept/notes")).headers;
  assert.deepEqual([restored["content-type"], restored["x-amz-meta-by"]], ["text/markdown", "ann"]);
  assert.equal((await s3.send("GET", "/kept/notes")).status, 403, "an ACL is not copied");
});

test("CopyObject: + in the source is a space or a plus, whichever object exists", async () => {
  await s3.request("PUT", "/plain/a%20b", { body: "space" });
  await s3.request("PUT", "/plain/c%2B%2B", { body: "plus" });
  await s3.request("PUT", "/plain/c%2B%2B%20book", { body: "both" });
  const sources = ["a+b", "c++", "c%2B%2B+book", "c++%20book", "c++ book", "x+y", "a%2Bb"];
  const results: (string | undefined)[] = [];
  for (const source of sources) results.push(await copied(`plain/${source}`));
  assert.deepEqual(results, ["space", "plus", "both", "both", "both", "NoSuchKey", "NoSuchKey"]);
  assert.equal(await copied("plain/a+b?versionId=null"), "space");
  const uploadId = uploadIdOf(await s3.request("POST", "/plain/large?uploads"));
  assert.equal((await copy("plain/a+b", `/plain/large?partNumber=1&uploadId=${uploadId}`)).status, 200);
});

test("CopyObject: a source that matches two objects is refused, because a move could delete the wrong one", async () => {
  await s3.request("PUT", "/plain/x%201", { body: "space" });
  await s3.request("PUT", "/plain/x%2B1", { body: "plus" });
  assert.match((await copy("plain/x+1", "/plain/copy")).text, /InvalidArgument.*%20.*%2B/);
  assert.deepEqual([await copied("plain/x%201"), await copied("plain/x%2B1")], ["space", "plus"]);
});
