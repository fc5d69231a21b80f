import assert from "node:assert/strict";
import { test } from "node:test";
import { parseAddress } from "../../../../node/api/s3/request/address.ts";

test("S3: if one domain is a subdomain of another, the longer match determines the bucket name", () => {
  for (const domains of [
    ["s3.test", "eu.s3.test"],
    ["eu.s3.test", "s3.test"],
  ]) {
    const inHost = (host: string) => {
      const { bucket, key } = parseAddress({ path: "/a/b" }, { host }, domains);
      return { bucket, key };
    };
    assert.deepEqual(inHost("photos.eu.s3.test:4201"), { bucket: "photos", key: "a/b" });
    assert.deepEqual(inHost("photos.s3.test"), { bucket: "photos", key: "a/b" });
    assert.deepEqual(inHost("eu.s3.test"), { bucket: "a", key: "b" });
  }
});
