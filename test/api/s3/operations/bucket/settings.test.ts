import assert from "node:assert/strict";
import { test } from "node:test";
import { startS3Server } from "../../support/start-server.ts";

const { s3 } = await startS3Server();

test("S3: metadata that a client writes to a bucket's marker file does not become a bucket setting", async () => {
  for (const value of ["{", "null", '"text"', '{"<a>":true}', "[1]"]) {
    const headers = { "x-amz-meta-setting-publicaccessblock": value, "x-amz-meta-setting-ownershipcontrols": value };
    assert.equal((await s3.request("PUT", "/all-files/photos/", { headers })).status, 200);
    for (const setting of ["publicAccessBlock", "ownershipControls"])
      assert.equal((await s3.request("GET", `/photos?${setting}`)).status, 404, `${setting} ${value}`);
  }
});

test("S3: the object ownership given to CreateBucket is returned by GetBucketOwnershipControls", async () => {
  const make = async (ownership: string) =>
    (await s3.request("PUT", "/owned", { headers: { "x-amz-object-ownership": ownership } })).status;
  assert.deepEqual([await make("Nobody"), (await s3.request("HEAD", "/owned")).status], [400, 404]);
  assert.equal(await make("BucketOwnerEnforced"), 200);
  assert.match((await s3.request("GET", "/owned?ownershipControls")).text, /<ObjectOwnership>BucketOwnerEnforced</);
});
